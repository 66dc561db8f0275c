// Generated backfills with named partitions, beside Delta Lake's replaceWhere. The catalog is a Hive metastore server.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { testSeed } from '../../../../scripts/lib/seed.mjs';
import { newDirectory, removeDirectory } from '../../../file/adapter-at.js';
import { SeededRandom } from '../../../proof/seeded-random.js';
import { Daemon } from '../../../support/daemon/daemon.js';
import { bundleJar } from '../../../support/java/bundle-jar.js';
import { StoreReader } from '../../../support/observer/index.js';
import { startS3Proxy } from '../../../support/servers/index.js';
import {
  installTableFormatJars,
  SparkRun,
  tableFormatSpark,
  type SparkStep,
} from '../../../support/spark/index.js';
import { recommended } from '../bindings.js';
import { startMetastore } from '../differential/metastore.js';
import { withHive } from '../versions.js';
import { generateBackfill, type Backfill } from './generate.js';

const top = newDirectory();
const stops: (() => unknown)[] = [() => removeDirectory(top)];
let spark: SparkRun;

beforeAll(async () => {
  const version = withHive(tableFormatSpark);
  const s3 = await startS3Proxy();
  stops.push(() => s3.stop());
  const reader = new StoreReader(s3, 'lake');
  stops.push(() => reader.close());
  await reader.createBucket();
  const credentials = { accessKeyId: s3.accessKey, secretAccessKey: s3.secretKey };
  const daemon = await Daemon.serve({
    stores: { s3: { type: 's3', endpoint: s3.endpoint, region: s3.region, credentials } },
    roots: [{ uri: 's3a://lake', store: 's3' }],
  });
  stops.push(() => daemon.stop());
  const metastore = await startMetastore('Hive 4', version, s3);
  stops.push(() => metastore.stop?.());
  spark = await SparkRun.start({
    steps: [],
    follow: true,
    master: 'local[1]',
    version,
    s3,
    bundleJar,
    jars: await installTableFormatJars(),
    conf: {
      ...recommended,
      ...metastore.conf,
      'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
      'spark.hadoop.hive.exec.dynamic.partition.mode': 'nonstrict',
      'spark.hadoop.fs.file.impl': 'io.commitbridge.it.statements.QuickDisk',
      'spark.sql.extensions': 'io.delta.sql.DeltaSparkSessionExtension',
      'spark.sql.catalog.spark_catalog': 'org.apache.spark.sql.delta.catalog.DeltaCatalog',
      'spark.databricks.delta.snapshotPartitions': '1',
      'spark.databricks.delta.stats.collect': 'false',
      'spark.sql.codegen.wholeStage': 'false',
      'spark.sql.shuffle.partitions': '1',
    },
  });
  stops.push(() => {
    spark.kill();
    return spark.result;
  });
});
afterAll(async () => {
  for (const stop of stops.reverse()) await stop();
});

async function run(step: SparkStep): Promise<string[]> {
  const { error, texts = [] } = await spark.step(step);
  expect(error, JSON.stringify(step)).toBeUndefined();
  return texts;
}

const conf = { 'spark.sql.sources.partitionOverwriteMode': 'dynamic' };
const sql = (...statements: string[]): Promise<string[]> => run({ do: 'sql', statements, conf });
const save = { do: 'save', mode: 'overwrite', partition_by: 'day,city' } as const;
const columns = 'id int, day date, city string';
/** A Hive SerDe returns the name of a null partition as a string. */
const city = "nullif(city, '__HIVE_DEFAULT_PARTITION__')";
const hinted = ({ names, query }: Backfill): string =>
  query.replace('$hint', `/*+ COMMITBRIDGE_REPLACE_PARTITIONS('${names.join("', '")}') */`);

it.each([
  ['path', undefined],
  ['insert', 'using parquet'],
  ['insert_into', 'using json'],
  ['hive', 'stored as textfile'],
])(
  '50 backfills by %s leave the rows that replaceWhere leaves',
  { timeout: 1_800_000 },
  async (t, format) => {
    const random = new SeededRandom(testSeed() + t.length + t.charCodeAt(0) * 100);
    const [path, delta, table] = [`s3a://lake/${t}`, `file://${top}/${t}`, `by_${t}`];
    await sql(
      format === undefined
        ? 'select 1'
        : `create table ${table} (${columns}) ${format} partitioned by (day, city) location '${path}'`,
    );
    const entries = new Set<string>();
    let filled = new Set<string>();
    const seen = { emptied: 0, withoutRows: 0 };

    for (let round = 0; round < 50; round++) {
      const backfill = generateBackfill(random, 100 * round);
      const { names, condition, written } = backfill;
      const query = backfill.query.replace('$hint', '');
      await run({ ...save, format: 'delta', path: delta, query, options: { replaceWhere: condition } });
      const options = { 'commitbridge.replace-partitions': names.join() };
      if (t === 'path') await run({ ...save, format: 'parquet', path, query, options, conf });
      else if (t !== 'insert_into') await sql(`insert overwrite ${table} ${hinted(backfill)}`);
      else {
        const into = { table, insert_into: true, query: hinted(backfill) };
        await run({ do: 'save', mode: 'overwrite', format: 'json', path, ...into, conf });
      }

      const view = `create temporary view ${table} (${columns}) using parquet options (path '${path}')`;
      expect(
        await sql(...(t === 'path' ? [view] : []), `select id, day, ${city} from ${table}`),
        JSON.stringify(backfill),
      ).toEqual(await sql(`select id, day, city from delta.\`${delta}\``));

      const isNamed = (directory: string): boolean =>
        names.some((name) => `${directory}/`.startsWith(`${name}/`));
      seen.emptied += [...filled].filter((old) => isNamed(old) && !written.includes(old)).length;
      seen.withoutRows += Number(written.length === 0);
      filled = new Set([...[...filled].filter((old) => !isNamed(old)), ...written]);
      for (const directory of written) entries.add(directory);
    }
    console.log(t, seen);
    expect(Math.min(seen.emptied, seen.withoutRows)).toBeGreaterThan(0);
    if (t !== 'path') expect(await sql(`show partitions ${table}`)).toHaveLength(entries.size);
  },
);

it('a Hive table refuses names that it cannot apply', async () => {
  const location = 's3a://lake/refusing';
  await sql(
    `create table refusing (id int, Day varchar(2)) stored as textfile partitioned by (Day) location '${location}'`,
    `alter table refusing add partition (day = 2) location '${location}-2'`,
    `alter table refusing add partition (day = 4) location 'file://${top}/elsewhere'`,
    'insert into refusing values (1, 1), (2, 2), (3, 3)',
  );
  const insert = (clause: string, names: string, row: string): string =>
    `insert ${clause} select /*+ COMMITBRIDGE_REPLACE_PARTITIONS('${names}') */ ${row}`;
  for (const [statement, cause, more] of [
    [insert('overwrite refusing', 'day=1,day=2', '9, 1'), 'custom location'],
    [insert('overwrite refusing', 'day=1', '9, 2'), 'OUTSIDE_DESTINATION'],
    [insert('overwrite refusing', 'day=1', '9, 4'), 'day=4, which is not named'],
    [insert('overwrite refusing partition (day = 1)', 'day=1', '9'), 'has values'],
    [insert('into refusing', 'day=1', '9, 1'), 'not a dynamic overwrite'],
    [
      insert('overwrite refusing', 'day=1', '9, 1'),
      'does not publish',
      { 'commitbridge.spark.hive-writes': 'false' },
    ],
  ] as const)
    expect((await spark.step({ do: 'sql', statements: [statement], conf: { ...more } })).error).toContain(
      cause,
    );
  const query = "select /*+ COMMITBRIDGE_REPLACE_PARTITIONS('day=1') */ 9 id, 1 day";
  const saved = { do: 'save', mode: 'overwrite', format: 'hive', path: location, table: 'refusing' } as const;
  expect((await spark.step({ ...saved, query })).error).toContain('saveAsTable');
  expect(await sql(insert('overwrite refusing', 'day=1,day=3', '9, 1'), 'select id from refusing')).toEqual([
    '[2]',
    '[9]',
  ]);
});
