import { defaultSpark, type PipSparkVersion, type SparkVersion } from '../../support/spark/index.js';
import { defaultPipSpark } from '../../support/spark/pip-spark.js';

interface Row extends SparkVersion {
  /** Whether spark-hadoop-cloud is available from Maven for this version. */
  hadoopCloud?: boolean;
}

export const oldest: Row = { spark: '3.5.8', scala: '2.12', hadoop: '3.3.4', hadoopCloud: true };
export const newest: Row = { spark: '4.3.0', scala: '2.13', hadoop: '3.5.0' };

const all: Row[] = [
  oldest,
  { spark: '3.5.8', scala: '2.13', hadoop: '3.3.4' },
  { spark: '4.0.2', scala: '2.13', hadoop: '3.4.1', hadoopCloud: true },
  { spark: '4.1.2', scala: '2.13', hadoop: '3.4.2', hadoopCloud: true },
  defaultSpark,
  newest,
];

export const allVersionNames = all.map(nameOf);

/** The versions that other-jdks.test.ts runs a shorter suite on. */
export const otherJdks: (SparkVersion & { jdk: number })[] = [
  { spark: '3.3.4', scala: '2.12', hadoop: '3.3.2', hive: '3.3.4', jdk: 8 },
  { spark: '3.4.4', scala: '2.12', hadoop: '3.3.4', hive: '3.4.4', jdk: 11 },
  { ...newest, hive: newest.spark, jdk: 21 },
];

function nameOf({ spark, scala }: SparkVersion): string {
  return `${spark}-${scala}`;
}

/**
 * Returns the Spark versions to test, with their names. These are the newest, or a list such as
 * COMMITBRIDGE_TEST_SPARK=3.5.8-2.12,4.2.0-2.13.
 */
export function versions(): [name: string, version: SparkVersion][] {
  return named(chosen());
}

/** Returns the selected versions that have spark-hadoop-cloud, which S3A's committers need. */
export function hadoopCloudVersions(): [name: string, version: SparkVersion][] {
  return named(chosen().filter(({ hadoopCloud }) => hadoopCloud === true));
}

/** The spark-hive version to use if Maven has none for the exact Spark version. */
const olderHive: Record<string, string> = {
  '3.5.8-2.12': '3.5.7',
  '3.5.8-2.13': '3.5.6',
  '4.1.2-2.13': '4.1.1',
};

/** Like `versions`, with Hive support. */
export function hiveVersions(): [name: string, version: SparkVersion][] {
  return versions().map(([name, version]) => [name, withHive(version)]);
}

export function withHive(version: SparkVersion): SparkVersion {
  return { ...version, hive: olderHive[nameOf(version)] ?? version.spark };
}

/** Returns the selected versions that are also tested as pip packages. */
export function pipVersions(): [name: string, version: PipSparkVersion][] {
  return chosen()
    .flatMap((version): PipSparkVersion[] => {
      if (version === defaultSpark) return [defaultPipSpark];
      const requirements = 'test/e2e/spark-matrix/requirements-pyspark-3.txt';
      return version === oldest ? [{ ...version, venv: 'pyspark-3', requirements, connect: '3.5.7' }] : [];
    })
    .map((version) => [version.spark, version]);
}

function named(rows: Row[]): [name: string, version: SparkVersion][] {
  return rows.map((version) => [nameOf(version), version]);
}

function chosen(): Row[] {
  const names = process.env['COMMITBRIDGE_TEST_SPARK']?.split(',') ?? [nameOf(newest)];
  const unknown = names.filter((name) => !all.some((version) => nameOf(version) === name));
  if (unknown.length > 0) throw new Error(`COMMITBRIDGE_TEST_SPARK: unknown version ${unknown.join(', ')}`);
  return all.filter((version) => names.includes(nameOf(version)));
}
