import { expect, it } from 'vitest';
import type { SparkVersion } from '../../support/spark/index.js';
import { bindings, both, consistentReads } from './bindings.js';
import { uri, type Stage } from './stage.js';

const old = 'select id from range(0, 10, 1, 2)';
const failing = `select if(id = 25, raise_error('on purpose'), id) id from range(10, 30, 1, 2)`;

/** Tests of what remains of a table if the write that replaces it fails. */
export function replacedTables(stage: () => Stage, { spark }: SparkVersion): void {
  const save = { do: 'save', format: 'parquet', path: '', mode: 'overwrite' } as const;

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

  it.each(both)(
    '%s: saveAsTable keeps a managed table and its old rows until the job commits',
    async (binding) => {
      await createManaged();
      const write = { ...save, table: 'managed.t', conf: bindings[binding] };
      expect(await stage().fails({ ...write, query: failing })).toContain('on purpose');
      expect(await stage().sql('select count(*) from managed.t')).toEqual(['[10]']);

      const ofItself = { ...write, query: 'select id * 2 as twice from managed.t' };
      expect(await stage().fails(ofItself)).toMatch(/being read from/);

      const layout = { partition_by: 'p', buckets: 2, bucket_by: 'twice' };
      await stage().run({ ...write, ...layout, query: `select id * 2 as twice, id % 2 as p from range(10)` });
      const rows = Array.from({ length: 10 }, (_, id) => `[${id * 2},${id % 2}]`).sort();
      expect(await stage().sql('select * from managed.t')).toEqual(rows);
      expect(await stage().sql('select * from managed.t where p = 1')).toHaveLength(5);

      // The drop in stock Spark deletes every partition, even in dynamic mode.
      const conf = { ...write.conf, 'spark.sql.sources.partitionOverwriteMode': 'dynamic' };
      await stage().run({ ...write, ...layout, query: 'select 1L twice, 7L p', conf });
      expect(await stage().sql('select * from managed.t')).toEqual(['[1,7]']);
      expect(await stage().sql('show partitions managed.t')).toEqual(['[p=7]']);
      expect(await stage().sql('show tables in managed')).toEqual(['[managed,t,false]']);
      expect(stage().spark.log).not.toContain('saveAsTable drops');

      // The table must still be managed, so dropping it deletes its files.
      await stage().sql('drop table managed.t');
      expect(await stage().files('managed/t')).toEqual([]);
    },
  );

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

  it('a failed saveAsTable to an explicit path keeps the table and its rows', async () => {
    const external = { ...save, path: uri('external'), table: 'external' };
    await stage().run({ ...external, query: old });
    expect(await stage().fails({ ...external, query: failing })).toContain('on purpose');
    expect(await stage().sql("show tables like 'external'")).toHaveLength(1);
    expect(await stage().parquetIds('external')).toHaveLength(10);
  });
}
