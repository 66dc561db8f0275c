import { expect, it } from 'vitest';
import type { SparkVersion } from '../../support/spark/index.js';
import { consistentReads } from './bindings.js';
import { uri, type Stage } from './stage.js';

const old = 'select id from range(0, 10, 1, 2)';
const failing = `select if(id = 25, raise_error('on purpose'), id) id from range(10, 30, 1, 2)`;

/** Tests of what remains of a table if the write that replaces it fails. */
export function replacedTables(stage: () => Stage, { spark }: SparkVersion): void {
  const save = { do: 'save', format: 'parquet', path: '', mode: 'overwrite' } as const;
  /** From Spark 4.1, `saveAsTable` is a single command, so Commitbridge can run it without dropping the table first. */
  const keepsTables = !/^(3\.|4\.0\.)/.test(spark);

  const createManaged = async (): Promise<unknown> =>
    stage().sql(
      `create database if not exists managed location '${uri('managed')}'`,
      'drop table if exists managed.t',
      `create table managed.t using parquet as ${old}`,
    );

  it('INSERT OVERWRITE keeps a managed table’s old rows until the job commits', async () => {
    await createManaged();
    const insert = `insert overwrite managed.t ${failing}`;
    expect(await stage().fails({ do: 'sql', statements: [insert] })).toContain('on purpose');
    expect(await stage().sql('select count(*) from managed.t')).toEqual(['[10]']);
  });

  if (keepsTables)
    it('an overwrite with saveAsTable keeps the managed table and its old rows until the job commits', async () => {
      await createManaged();
      expect(await stage().fails({ ...save, table: 'managed.t', query: failing })).toContain('on purpose');
      expect(await stage().sql('show tables in managed')).toEqual(['[managed,t,false]']);
      expect(await stage().sql('select count(*) from managed.t')).toEqual(['[10]']);

      // Overwrite the table from its own rows, with other columns, partitions and buckets, in dynamic overwrite mode.
      const query = 'select id * 2 as twice, id % 2 as p from managed.t';
      const layout = { partition_by: 'p', buckets: 2, bucket_by: 'twice' };
      const conf = { 'spark.sql.sources.partitionOverwriteMode': 'dynamic' };
      await stage().run({ ...save, ...layout, table: 'managed.t', query, conf });
      const rows = Array.from({ length: 10 }, (_, id) => `[${id * 2},${id % 2}]`).sort();
      expect(await stage().sql('select * from managed.t')).toEqual(rows);
      expect(await stage().sql('select * from managed.t where p = 1')).toHaveLength(5);
      await stage().run({ ...save, ...layout, table: 'managed.t', query: 'select 1L twice, 7L p', conf });
      expect(await stage().sql('select * from managed.t')).toEqual(['[1,7]']);
      expect(await stage().sql('show partitions managed.t')).toEqual(['[p=7]']);
      expect(await stage().sql('show tables in managed')).toEqual(['[managed,t,false]']);
      // The one warning is for the rewrite that changes the definition, which cannot be checked for lost updates.
      const warnings = stage().spark.log.match(/WARN .*saveAsTable drops.*/g);
      expect(warnings).toEqual([expect.stringContaining('It is not checked')]);

      // The table must still be managed, so dropping it deletes its files.
      await stage().sql('drop table managed.t');
      expect(await stage().files('managed/t')).toEqual([]);
    });
  else
    it('the driver warns once if saveAsTable drops a managed table before writing the new data', async () => {
      await createManaged();
      expect(await stage().fails({ ...save, table: 'managed.t', query: failing })).toContain('on purpose');
      expect(await stage().sql('show tables in managed')).toEqual([]);
      expect(await stage().files('managed/t')).toEqual([]);

      for (let times = 0; times < 2; times++) await stage().run({ ...save, table: 'managed.t', query: old });
      const { log } = stage().spark;
      const warnings = log.split('\n').filter((line) => line.includes('saveAsTable drops'));
      expect(warnings).toEqual([expect.stringContaining('INSERT OVERWRITE') as string]);
    });

  it.each([
    ['filtered', 'cache table part as select * from filtered where p = 1', {}],
    ['consistent', 'cache table consistent', consistentReads],
    ['unruled', 'cache table unruled', { ...consistentReads, 'commitbridge.spark.save-as-table': 'false' }],
  ])(
    'saveAsTable adds a column to a partitioned table whose %s read is cached',
    async (table, cache, conf) => {
      const write = { ...save, table, path: uri(`cached-${table}`), partition_by: 'p', conf };
      await stage().run({ ...write, query: 'select 1 id, 1 p' });
      const caching = { do: 'sql' as const, statements: [cache], conf };
      if (spark.startsWith('3.3.') && table !== 'filtered') {
        // This version's file index does not keep the options that a consistent read needs.
        expect(await stage().fails(caching)).toContain('consistent-reads does not support this version');
        return;
      }
      await stage().run(caching);
      await stage().run({ ...write, query: 'select 2 id, 3 added, 1 p' });
      expect(await stage().sql(`select * from ${table} where p = 1`)).toEqual(['[2,3,1]']);
    },
  );

  it('a failed saveAsTable to an explicit path keeps the old rows, and on Spark 4.1 or later also the catalog entry', async () => {
    const external = { ...save, path: uri('external'), table: 'external' };
    await stage().run({ ...external, query: old });
    expect(await stage().fails({ ...external, query: failing })).toContain('on purpose');
    expect(await stage().sql("show tables like 'external'")).toHaveLength(keepsTables ? 1 : 0);
    expect(await stage().parquetIds('external')).toHaveLength(10);
  });
}
