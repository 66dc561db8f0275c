import { testSeed } from '../../../../scripts/lib/seed.mjs';
import type { SparkVersion } from '../../../support/spark/index.js';
import { versions, withHive } from '../versions.js';
import type { MetastoreKind } from './metastore.js';

export interface Setup {
  name: string;
  version: SparkVersion;
  metastore: MetastoreKind;
  seeds: number[];
}

/** Programs up to this number run on Spark's built-in metastore, and later ones on Hive 4's. */
const lastOnBuiltIn = 350;

/**
 * Returns the applications that run the programs of COMMITBRIDGE_TEST_PROGRAMS, such as 7,20-30. The default is six
 * programs, which the seed chooses.
 */
export function setups(): Setup[] {
  const first = 1 + (testSeed() % (lastOnBuiltIn - 5));
  const all = (process.env['COMMITBRIDGE_TEST_PROGRAMS'] ?? `${first}-${first + 5}`)
    .split(',')
    .flatMap(range);
  const byMetastore: [MetastoreKind, number[]][] = [
    ['built-in', all.filter((seed) => seed <= lastOnBuiltIn)],
    ['Hive 4', all.filter((seed) => seed > lastOnBuiltIn)],
  ];
  return versions().flatMap(([name, spark]) =>
    byMetastore
      .filter(([, seeds]) => seeds.length > 0)
      .map(([metastore, seeds]) => ({ name, version: withHive(spark), metastore, seeds })),
  );
}

function range(text: string): number[] {
  const match = /^(\d+)(?:-(\d+))?$/.exec(text.trim());
  if (match === null)
    throw new Error(`COMMITBRIDGE_TEST_PROGRAMS: "${text}" is not a number or a range such as 20-30.`);
  const [first, last] = [Number(match[1]), Number(match[2] ?? match[1])];
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}
