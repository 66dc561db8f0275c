import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { Daemon } from '../../support/daemon/daemon.js';
import { newDirectory, removeDirectory } from '../../file/adapter-at.js';
import { committedDirectories, committedPaths, StoreReader } from '../../support/observer/index.js';
import { startS3Proxy } from '../../support/servers/index.js';
import {
  installTableFormatJars,
  SparkRun,
  tableFormatSpark,
  type SaveStep,
  type SparkStep,
  type StepConf,
} from '../../support/spark/index.js';
import { bindings, factory, recommended } from './bindings.js';

/** Delta Lake and Iceberg commit on their own. Each program runs in a Spark without the jar and in one with it. */

const bucket = 'lake';
const top = newDirectory();
const stores = { s3: `s3a://${bucket}`, disk: `file://${top}` };
const sides = ['stock', 'bridged'] as const;
type Side = (typeof sides)[number];

const sparks = new Map<Side, SparkRun>();
let reader: StoreReader;
const stops: (() => unknown)[] = [() => removeDirectory(top)];

function confOf(side: Side, endpoint: string): Record<string, string> {
  const catalogs = Object.entries(stores).flatMap(([store, uri]): [string, string][] => [
    [`spark.sql.catalog.${store}`, 'org.apache.iceberg.spark.SparkCatalog'],
    [`spark.sql.catalog.${store}.type`, 'hadoop'],
    [`spark.sql.catalog.${store}.warehouse`, `${uri}/${side}/iceberg`],
  ]);
  const hadoop = {
    ...factory,
    'mapred.output.committer.class': 'io.commitbridge.mapred.BridgeOutputCommitter',
    'commitbridge.endpoints': endpoint,
    'commitbridge.schemes': 's3a,file',
  };
  const bridged = Object.entries(hadoop).map(([key, value]): [string, string] => [
    `spark.hadoop.${key}`,
    value,
  ]);
  return {
    'spark.sql.extensions':
      'io.delta.sql.DeltaSparkSessionExtension,org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions',
    'spark.sql.catalog.spark_catalog': 'org.apache.spark.sql.delta.catalog.DeltaCatalog',
    'spark.databricks.delta.snapshotPartitions': '1',
    // The programs are short, and should still write and read checkpoints.
    'spark.databricks.delta.properties.defaults.checkpointInterval': '3',
    ...Object.fromEntries(catalogs),
    ...(side === 'bridged' && { ...recommended, ...Object.fromEntries(bridged) }),
  };
}

beforeAll(async () => {
  const jars = await installTableFormatJars();
  const s3 = await startS3Proxy();
  stops.push(() => s3.stop());
  reader = new StoreReader(s3, bucket);
  stops.push(() => reader.close());
  await reader.createBucket();
  const credentials = { accessKeyId: s3.accessKey, secretAccessKey: s3.secretKey };
  const daemon = await Daemon.serve({
    stores: {
      s3: { type: 's3', endpoint: s3.endpoint, region: s3.region, credentials },
      disk: { type: 'file' },
    },
    roots: Object.entries(stores).map(([store, uri]) => ({ uri, store })),
  });
  stops.push(() => daemon.stop());
  for (const side of sides) {
    const spark = await SparkRun.start({
      steps: [],
      follow: true,
      master: 'local[1]',
      version: tableFormatSpark,
      s3,
      jars,
      ...(side === 'bridged' && { bundleJar }),
      conf: confOf(side, daemon.endpoint),
    });
    sparks.set(side, spark);
    stops.push(() => {
      spark.kill();
      return spark.result;
    });
  }
});
afterAll(async () => {
  for (const stop of stops.reverse()) await stop();
});

/** Runs the steps on both sides, which must succeed, and returns the rows of the last one if they are the same. */
async function compare(steps: (side: Side) => SparkStep[], bridgedConf: StepConf = {}): Promise<string[]> {
  const [stock = [], bridged] = await Promise.all(
    [...sparks].map(async ([side, spark]) => {
      let rows: string[] = [];
      for (const step of steps(side)) {
        const conf = { ...(side === 'bridged' && bridgedConf), ...('conf' in step && step.conf) };
        const result = await spark.step({ ...step, conf } as SparkStep);
        expect(result.error, `${side}: ${JSON.stringify(step)}`).toBeUndefined();
        rows = result.texts ?? [];
      }
      return rows;
    }),
  );
  expect(bridged).toEqual(stock);
  return stock;
}

const sql = (...statements: string[]): SparkStep => ({ do: 'sql', statements });
const values = (...rows: string[]) => `select * from values ${rows.join(', ')} as v(id, p)`;

describe.each([
  ['s3', 'protocol'],
  ['s3', 'committers'],
  ['disk', 'protocol'],
] as const)('on %s with the binding "%s"', (store, binding) => {
  it.each(['delta', 'iceberg'] as const)(
    'a %s table has the same rows with Commitbridge as with stock Spark',
    async (format) => {
      const table = format === 'delta' ? `${store}_${binding}` : `${store}.db.${binding}`;
      const after = (statement: (side: Side) => string, conf: StepConf = {}) =>
        compare(
          (side) => [{ do: 'sql', statements: [statement(side), `select id, p from ${table}`], conf }],
          bindings[binding],
        );
      const location = (side: Side) =>
        format === 'delta' ? `location '${stores[store]}/${side}/${table}'` : '';

      const create = (side: Side) =>
        `create table ${table} using ${format} partitioned by (p) ${location(side)} as ${values('(1, 1)')}`;
      expect(await after(create)).toEqual(['[1,1]']);
      expect(await after(() => `insert into ${table} ${values('(2, 2)')}`)).toEqual(['[1,1]', '[2,2]']);
      expect(await after(() => `insert overwrite ${table} ${values('(3, 2)', '(4, 3)')}`)).toEqual([
        '[3,2]',
        '[4,3]',
      ]);
      const dynamic = { 'spark.sql.sources.partitionOverwriteMode': 'dynamic' };
      expect(await after(() => `insert overwrite ${table} ${values('(5, 3)', '(6, 3)')}`, dynamic)).toEqual([
        '[3,2]',
        '[5,3]',
        '[6,3]',
      ]);
      expect(await after(() => `delete from ${table} where id = 5`)).toEqual(['[3,2]', '[6,3]']);
      const merge = `merge into ${table} t using (${values('(6, 4)', '(7, 2)')}) s on t.id = s.id
      when matched then update set * when not matched then insert *`;
      expect(await after(() => merge)).toEqual(['[3,2]', '[6,4]', '[7,2]']);

      // Iceberg's snapshot IDs are random, so each side looks up its own second snapshot.
      const versions = new Map<Side, string>();
      for (const [side, spark] of format === 'iceberg' ? sparks : []) {
        const second = `select snapshot_id from ${table}.snapshots order by committed_at limit 1 offset 1`;
        versions.set(side, (await spark.step(sql(second))).texts?.[0]?.slice(1, -1) ?? 'none');
      }
      const past = (side: Side) => [
        sql(`select id, p from ${table} version as of ${versions.get(side) ?? 1}`),
      ];
      expect(await compare(past, bindings[binding])).toEqual(['[1,1]', '[2,2]']);
    },
  );

  it('a Delta table that is overwritten with plain Parquet files can be converted to a new Delta table', async () => {
    const directory = `converted-${binding}`;
    for (const id of [1, 2]) {
      const rows = await compare((side) => {
        const path = `${stores[store]}/${side}/${directory}`;
        return [
          { do: 'save', query: values(`(${id}, 0)`), format: 'parquet', mode: 'overwrite', path },
          sql(`convert to delta parquet.\`${path}\``, `select id, p from delta.\`${path}\``),
        ];
      }, bindings[binding]);
      expect(rows).toEqual([`[${id},0]`]);
      const committed = await (store === 's3' ? committedDirectories(reader) : committedPaths(top));
      expect(committed.filter((path) => path.endsWith(`bridged/${directory}`))).toHaveLength(id);
    }
  });
});

it("beside Delta's catalog, a failed saveAsTable keeps a Parquet table, and Delta's tables are replaced as in stock", async () => {
  const save = (side: Side, format: SaveStep['format'], query: string): SaveStep => {
    const path = `${stores.s3}/${side}/saved-${format}`;
    return { do: 'save', table: 'saved', mode: 'overwrite', format, query, path };
  };
  const replace = (format: SaveStep['format'], query: string) =>
    compare((side) => [save(side, format, query), sql('select * from saved')]);
  expect(await replace('parquet', 'select 1 id')).toEqual(['[1]']);

  const bridged = sparks.get('bridged')!;
  const failing = save('bridged', 'parquet', "select id, int(raise_error('on purpose')) added from range(1)");
  expect((await bridged.step(failing)).error).toContain('on purpose');
  expect((await bridged.step(sql('select * from saved'))).texts).toEqual(['[1]']);

  expect(await replace('parquet', 'select 2 id, 3 added')).toEqual(['[2,3]']);
  expect(await replace('delta', 'select 4 id')).toEqual(['[4]']);
  // This Delta cannot overwrite its own table with saveAsTable on this Spark.
  for (const [side, spark] of sparks)
    expect((await spark.step(save(side, 'delta', 'select 5 id'))).error).toContain(
      'does not support truncate',
    );
  const outside = { ...save('bridged', 'json', 'select 0 id'), path: 's3a://outside/saved' };
  expect((await bridged.step(outside)).error).toContain('OUTSIDE_ROOTS');
  expect((await bridged.step(sql('select * from saved'))).texts).toEqual(['[4]']);
  expect(await replace('json', 'select 6 id')).toEqual(['[6]']);
});
