import type { SparkVersion } from '../../../support/spark/index.js';
import { newest, oldest, versions, withHive } from '../versions.js';
import type { MetastoreKind } from './metastore.js';

export interface Setup {
  name: string;
  version: SparkVersion;
  metastore: MetastoreKind;
  seeds: number[];
}

/**
 * The oldest and the newest Spark, each with the seeds of its programs. CI runs twelve programs in two
 * applications. COMMITBRIDGE_TEST_ALL=1 runs 500 per Spark version, on both metastores. COMMITBRIDGE_TEST_SEEDS=7,20-30
 * runs those seeds on both.
 */
export function setups(): Setup[] {
  const given = process.env['COMMITBRIDGE_TEST_SEEDS']?.split(',').flatMap(range);
  const isAll = process.env['COMMITBRIDGE_TEST_ALL'] === '1';
  return versions()
    .filter(([, version]) => version === oldest || version === newest)
    .flatMap(([name, spark]) => {
      const setup = (metastore: MetastoreKind, seeds: string): Setup => ({
        name,
        metastore,
        version: withHive(spark),
        seeds: given ?? range(seeds),
      });
      if (isAll || given !== undefined) return [setup('built-in', '1-350'), setup('Hive 4', '351-500')];
      return [name.startsWith('3.') ? setup('built-in', '1-6') : setup('Hive 4', '351-356')];
    });
}

function range(text: string): number[] {
  const match = /^(\d+)(?:-(\d+))?$/.exec(text.trim());
  if (match === null)
    throw new Error(`COMMITBRIDGE_TEST_SEEDS: "${text}" is not a seed or a range such as 20-30.`);
  const [first, last] = [Number(match[1]), Number(match[2] ?? match[1])];
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}
