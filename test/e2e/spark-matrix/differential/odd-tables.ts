import { expect, it } from 'vitest';
import type { StatementResult } from '../../../support/spark/index.js';
import { unpublishable, type Lab } from './lab.js';
import type { MetastoreKind } from './metastore.js';
import { conf, errorsOf, failing, save, withSetting } from './overwritten-tables.js';
import type { Statement } from './program.js';

const purging = { ...conf, 'fs.s3a.directory.operations.purge.uploads': 'true' };
const rowsOf = (result: StatementResult | undefined): string[] | undefined =>
  result?.state?.filter((fact) => fact.startsWith('t row'));

/** Tests of overwrites whose catalog or settings make the drop do something unusual. */
export function oddTables(lab: () => Lab, metastore: MetastoreKind): void {
  async function rowsAsInStock(statements: Statement[]): Promise<string[]> {
    const { difference, state } = await lab().compare({ store: 's3', conf, statements });
    expect(difference).toBeUndefined();
    return state.filter((fact) => fact.startsWith('t row'));
  }

  it('saveAsTable keeps its files if the metastore has another location than Spark reads', async () => {
    const rows = await rowsAsInStock([
      { sql: 'create table $db.t (id long, p long) using parquet' },
      { sql: "alter table $db.t set location '$here/former'" },
      { sql: 'insert into $db.t values (0, 0)' },
      { metastore: { location: '$here/db/t' } },
      save({}, 'range(10, 11)'),
    ]);
    expect(rows).toEqual(['t row [10,1]']);
  });

  it('saveAsTable redefines a managed table that has the property EXTERNAL=FALSE', async () => {
    const rows = await rowsAsInStock([
      save({}, 'range(1)'),
      { metastore: { key: 'EXTERNAL', value: 'FALSE' } },
      save({ query: 'id renamed' }, 'range(10, 11)'),
    ]);
    expect(rows).toEqual(['t row [10]']);
  });

  it('only the metastore decides whether external.table.purge deletes the other partitions', async () => {
    const table = { path: '$here/t', partition_by: 'p', options: { partitionOverwriteMode: 'dynamic' } };
    const rows = await rowsAsInStock([
      save(table, 'range(0, 2, 1, 1)'),
      { sql: "alter table $db.t set tblproperties ('external.table.purge' = 'true')" },
      save(table, 'range(10, 11)'),
    ]);
    expect(rows).toEqual([...(metastore === 'built-in' ? ['t row [0,0]'] : []), 't row [10,1]']);
  });

  it('a failed task keeps a Hive table whose events must list the moved files', async () => {
    const hive = { format: 'hive', partition_by: 'p' } as const;
    const statements = [save(hive, 'range(1)'), save(hive, failing), save(hive, 'range(10, 11)')];
    const withEvents = { ...conf, 'hive.metastore.dml.events': 'true' };
    const results = await lab().run({ store: 's3', conf: withEvents, statements });
    expect(errorsOf(results)).toEqual([expect.stringContaining('on purpose')]);
    expect(results.map(rowsOf)).toEqual([['t row [0,0]'], ['t row [0,0]'], ['t row [10,1]']]);
  });

  it('a Hive append keeps the files of a partition that it names and the catalog lacks', async () => {
    const results = await lab().run({
      store: 's3',
      conf,
      statements: [
        { sql: "create table $db.t (id int) partitioned by (p int) stored as textfile location '$here/t'" },
        { put: { path: '$here/t/p=1/other', text: '1\n' } },
        { sql: 'insert into $db.t partition (p = 1) select 2' },
      ],
    });
    expect(errorsOf(results)).toEqual([expect.stringContaining('partition p=1 is not in the catalog')]);
    expect(results.at(-1)?.state?.filter((fact) => fact.startsWith('file '))).toEqual([
      'file $here/t/p=1/other',
    ]);
  });

  it('saveAsTable drops the table before its tasks if that drop would abort their uploads', async () => {
    const statements = [save({}, 'range(1)'), save({ query: 'id renamed' }, 'range(10, 11)')];
    const [, write] = await lab().run({ store: 's3', conf: purging, statements });
    expect(write?.log).toContainEqual(expect.stringMatching(/^WARN saveAsTable drops .*purge\.uploads/));
    expect(rowsOf(write)).toEqual(['t row [10]']);
  });

  it('such an early drop is refused if it would delete the files that the query reads', async () => {
    const statements = [save({}, 'range(1)'), save({ query: 'id renamed' }, 'parquet.`$here/db/t`')];
    const [created, refused] = await lab().run({ store: 's3', conf: purging, statements });
    expect(refused?.error).toContain('which the drop of the old table would delete');
    expect(refused?.state).toEqual(created?.state);
  });

  it('such an early drop also clears a partition that has files but no entry', async () => {
    const statements = [
      save({ partition_by: 'p' }, 'range(1)'),
      { put: { path: '$here/db/t/p=1/other', text: '1\n' }, isUnobserved: true },
      save({ partition_by: 'p' }, 'range(10, 11)'),
    ];
    const results = await lab().run({ store: 's3', conf: purging, statements });
    expect(errorsOf(results)).toEqual([]);
    expect(rowsOf(results.at(-1))).toEqual(['t row [10,1]']);
  });

  it('a failed commit keeps a Hive table whose partition column has a capital letter', async () => {
    const table = { format: 'hive', partition_by: 'Day', query: 'id, 1 Day' } as const;
    const failed = withSetting('commitbridge.job.token', `${unpublishable}-$db`, save(table, 'range(5, 6)'));
    const results = await lab().run({
      store: 'faulty',
      conf,
      statements: [save(table, 'range(1)'), ...failed],
    });
    expect(errorsOf(results)).toEqual([expect.stringContaining('refused by the test')]);
    expect(rowsOf(results[2])).toEqual(['t row [0,1]']);
  });

  it.each([
    ['a managed table', {}],
    ['an external Hive table', { format: 'hive', path: '$here/t' } as const],
  ])('a commit that fails after the drop loses %s, and the rerun succeeds', async (_name, table) => {
    const write = save({ ...table, partition_by: 'p', query: 'id renamed, id % 3 p' }, 'range(10, 11)');
    const statements = [
      save({ ...table, partition_by: 'p' }, 'range(1, 2)'),
      ...withSetting('commitbridge.job.token', `${unpublishable}-$db`, write),
      write,
    ];
    const results = await lab().run({ store: 'faulty', conf, statements });
    expect(errorsOf(results)).toEqual([expect.stringContaining('refused by the test')]);
    expect(results[2]?.state?.filter((fact) => fact.startsWith('t '))).toEqual([]);
    expect(rowsOf(results.at(-1))).toEqual(['t row [10,1]']);
  });
}
