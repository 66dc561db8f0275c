import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { compileJar, installMavenJars } from '../java/index.js';
import { cacheDir, installOnce, repoRoot, runTool } from '../servers/index.js';

/** A Spark version to test with. `hadoop` must be the version that this Spark was built with. */
export interface SparkVersion {
  spark: string;
  scala: string;
  hadoop: string;
  /** If set, adds Hive support with this version of spark-hive. */
  hive?: string;
  /** If set, Spark runs on this JDK instead of the machine's. */
  jdk?: number;
}

export const defaultSpark: SparkVersion = { spark: '4.2.0', scala: '2.13', hadoop: '3.5.0' };

const pom = join(repoRoot, 'java-shim/it/spark-jars/pom.xml');
const hivePom = join(repoRoot, 'java-shim/it/hive-jars/pom.xml');
const ossPom = join(repoRoot, 'java-shim/it/oss-jars/pom.xml');
const sources = join(repoRoot, 'java-shim/it/src/main/java');
/** Sources that need Commitbridge's jar to compile. */
const bridgeSources = join('io', 'commitbridge', 'it', 'bridge');

/**
 * Fetches the jars of stock Spark and hadoop-aws once. Returns their directory, which is named `jars` as Spark
 * requires.
 */
export async function installSparkJars(version: SparkVersion = defaultSpark): Promise<string> {
  return installMavenJars({
    name: sparkName(version),
    pom: version.hive === undefined ? pom : hivePom,
    properties: {
      'spark.version': version.spark,
      'scala.binary.version': version.scala,
      'hadoop.version': version.hadoop,
      ...(version.hive === undefined ? {} : { 'spark.hive.version': version.hive }),
    },
    purpose: 'a stock Spark from Maven',
  });
}

/** Fetches hadoop-aliyun and what it needs besides Spark's own jars, and returns their directory. */
export async function installOssJars(version: Pick<SparkVersion, 'hadoop'> = defaultSpark): Promise<string> {
  return installMavenJars({
    name: `oss-jars-${version.hadoop}`,
    pom: ossPom,
    properties: { 'hadoop.version': version.hadoop },
    purpose: 'hadoop-aliyun from Maven',
  });
}

/**
 * Fetches spark-hadoop-cloud, whose `PathOutputCommitProtocol` binds S3A's committers. No Spark distribution includes
 * this jar. Its other dependencies come with hadoop-aws.
 */
export async function installHadoopCloudJar({ spark, scala }: SparkVersion): Promise<string> {
  // Maven has none for 4.2.0.
  return installJar('org.apache.spark', `spark-hadoop-cloud_${scala}`, spark === '4.2.0' ? '4.2.1' : spark);
}

/** Fetches the Hadoop connector with which Spark reads `abfs://`. */
export async function installAzureConnector(): Promise<string[]> {
  return [
    await installJar('org.apache.hadoop', 'hadoop-azure', defaultSpark.hadoop),
    await installJar('org.apache.httpcomponents', 'httpclient', '4.5.14'),
    await installJar('org.apache.httpcomponents', 'httpcore', '4.4.16'),
  ];
}

/** Fetches the Hadoop connector with which Spark reads `gs://`. */
export async function installGcsConnector(): Promise<string> {
  return installJar('com.google.cloud.bigdataoss', 'gcs-connector', '4.0.4', 'shaded');
}

/** Fetches the Spark Connect server for Spark 3. Maven does not have it for every Spark 3 version. */
export async function installConnectJar(scala: string, version: string): Promise<string> {
  return installJar('org.apache.spark', `spark-connect_${scala}`, version);
}

/** Fetches parquet-avro and its dependencies that Spark lacks, in the same version as Spark's Parquet. */
export async function installParquetAvroJars(version: SparkVersion): Promise<string[]> {
  const jars = (await readdir(await installSparkJars(version))).join('\n');
  const parquet = /^parquet-hadoop-(.+)\.jar$/m.exec(jars)?.[1];
  if (parquet === undefined) throw new Error(`Spark ${version.spark} has no parquet-hadoop.`);
  const artifacts = ['parquet-avro', ...(/^1\.1[0-5]\./.test(parquet) ? [] : ['parquet-variant'])];
  return Promise.all(artifacts.map((artifact) => installJar('org.apache.parquet', artifact, parquet)));
}

/** The Spark that the jars of {@link installTableFormatJars} are built for. */
export const tableFormatSpark: SparkVersion = { spark: '3.5.8', scala: '2.12', hadoop: '3.3.4' };

/** Fetches Delta Lake and Iceberg. */
export async function installTableFormatJars(): Promise<string[]> {
  return [
    await installJar('io.delta', 'delta-spark_2.12', '3.3.2'),
    await installJar('io.delta', 'delta-storage', '3.3.2'),
    await installJar('org.apache.iceberg', 'iceberg-spark-runtime-3.5_2.12', '1.10.1'),
  ];
}

/** Fetches one jar, without its dependencies. */
export async function installJar(
  group: string,
  artifact: string,
  version: string,
  classifier?: string,
): Promise<string> {
  const name = [artifact, version, classifier ?? []].flat().join('-');
  const home = await installOnce(join(cacheDir, name), '1', async (workDir) => {
    const goal = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy';
    const what = `-Dartifact=${group}:${artifact}:${version}${classifier === undefined ? '' : `:jar:${classifier}`}`;
    const args = ['-B', '-q', goal, what, `-DoutputDirectory=${workDir}`];
    await runTool('mvn', args, { purpose: `${artifact} from Maven` });
  });
  return join(home, `${name}.jar`);
}

export function sparkName(version: SparkVersion): string {
  const scala = version.scala === defaultSpark.scala ? '' : `-${version.scala}`;
  return `spark-${version.spark}${scala}${version.hive === undefined ? '' : '-hive'}`;
}

/**
 * Compiles the jobs in `java-shim/it` against one Spark version and returns the jar. Jobs that extend Commitbridge's
 * classes are included only if `bundleJar` is given.
 */
export async function buildSparkJobs(
  version: SparkVersion = defaultSpark,
  bundleJar?: string,
): Promise<string> {
  return compileJar({
    name: `${sparkName(version)}-jobs${version.jdk ?? ''}${bundleJar === undefined ? '' : '-bridge'}`,
    directory: sources,
    only: (name) => bundleJar !== undefined || !name.startsWith(bridgeSources),
    jars: await installSparkJars(version),
    bundleJar,
    release: version.jdk === undefined ? undefined : 8,
    version,
    purpose: 'the Spark jobs of the tests',
  });
}
