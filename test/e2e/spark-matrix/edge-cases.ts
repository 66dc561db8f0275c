import { expect, it } from 'vitest';
import type { StatementResult, StepConf } from '../../support/spark/index.js';
import type { Lab } from './differential/lab.js';
import type { Program, Statement } from './differential/program.js';

const hiveTable = "create table $db.t (id bigint) stored as textfile location '$here/t'";
const meanwhile = (method: string, ...args: string[]): string =>
  `java_method('io.commitbridge.it.matrix.Meanwhile', '${method}', "${args.join('", "')}")`;

/** A query that returns the id 2. While the query runs, another job publishes the id 1 in the directory. */
function racing(directory: string): string {
  const rival = meanwhile('write', `$here/${directory}/rival.csv`, '1');
  return `select 2 + length(${rival}) + id id from range(0, 1, 1, 1)`;
}

function save(query: string, more: Partial<NonNullable<Statement['save']>>): Statement {
  return { save: { query, format: 'csv', path: '$here/t', ...more } };
}

function program(statements: (string | Statement)[], conf: StepConf = {}): Program {
  return {
    store: 'disk',
    conf: { 'hive.exec.dynamic.partition.mode': 'nonstrict', ...conf },
    statements: statements.map((sql) => (typeof sql === 'string' ? { sql } : sql)),
  };
}

const rows = (state: string[] = []): string[] => state.filter((fact) => / row | cannot be read/.test(fact));

/** Returns the files of a state, with each task's file name shortened to `part`. */
const files = (state: string[] = []): string[] =>
  state.flatMap((fact) => /^file \$here\/(.*?(?:part|$))/.exec(fact)?.[1] ?? []);

/** Layouts, spellings and races that the generator of the differential test does not produce. */
export function edgeCases(lab: () => Lab): void {
  async function last(...given: Parameters<typeof program>): Promise<Partial<StatementResult>> {
    const results = await lab().run(program(...given));
    expect(results.slice(0, -1).flatMap(({ error }) => error ?? [])).toEqual([]);
    return results.at(-1) ?? {};
  }

  it('an overwrite of a Hive table deletes its subdirectories', async () => {
    const { log, state } = await last([
      hiveTable,
      "insert overwrite directory '$here/t/HIVE_UNION_SUBDIR_1' using csv select 1",
      'insert overwrite $db.t select 2',
    ]);
    expect(rows(state)).toEqual(['t row [2]']);
    expect(log).toEqual([expect.stringMatching(/^WARN .* has subdirectories/)]);
  });

  it('saveAsTable in overwrite mode replaces every partition of a managed table, however the mode name is spelled', async () => {
    // With more than four entries, Scala's maps lose the order in which the entries were added.
    const options = { PartitionOverwriteMode: 'dynamic', a: '1', b: '2', c: '3', d: '4' };
    const table = { table: '$db.t', path: '', mode: 'overwrite', partition_by: 'p', options } as const;
    const { state } = await last([save("select 1 id, 'a' p", table), save("select 2 id, 'b' p", table)]);
    expect(rows(state)).toEqual(['t row [2,b]']);
  });

  it('a write is rejected if two of its Hive partitions share the same custom location', async () => {
    const { error, state } = await last([
      'create table $db.t (id bigint) partitioned by (p bigint) stored as textfile',
      "alter table $db.t add partition (p = 0) location '$here/x' partition (p = 1) location '$here/x'",
      'insert into $db.t select id, id from range(0, 2, 1, 1)',
    ]);
    expect(error).toContain('two of its partitions have the directory $here/x');
    expect(files(state)).toEqual([]);
  });

  it('an insert into a Hive table is rejected if a second session changes the table’s location during the write', async () => {
    const move = meanwhile('sql', "alter table $db.t set location '$here/moved'");
    const { error, state } = await last([
      hiveTable,
      `insert into $db.t select length(${move}) from range(0, 1, 1, 1)`,
    ]);
    expect(error).toContain("the table's location changed");
    expect(files(state)).toEqual([]);
  });

  it('a dynamic insert is rejected if a second session moves a partition that a task has written', async () => {
    const move = meanwhile('sql', "alter table $db.t partition (p = 7) set location '$here/moved'");
    const { error, state } = await last([
      'create table $db.t (id bigint) partitioned by (p bigint) stored as textfile',
      'alter table $db.t add partition (p = 7)',
      `insert into $db.t select if(id = 0, 0, length(${move})), 7 from range(0, 2, 1, 2)`,
    ]);
    expect(error).toContain('the location of partition p=7 changed');
    expect(files(state)).toEqual([]);
  });

  it('a dynamic overwrite is rejected if one of its partitions contains the others', async () => {
    const { error, state } = await last([
      "create table $db.t (id bigint) partitioned by (p bigint) stored as textfile location '$here/t'",
      "alter table $db.t add partition (p = 0) location '$here/t'",
      'insert overwrite $db.t select id, id from range(0, 2, 1, 1)',
    ]);
    expect(error).toContain('would delete the other written partitions');
    expect(files(state)).toEqual([]);
  });

  it('with save-modes=false, an overwrite of a new path keeps the files of a concurrent job', async () => {
    const write = save(racing('t'), { mode: 'overwrite' });
    const { state } = await last([write], { 'commitbridge.spark.save-modes': 'false' });
    expect(files(state)).toEqual(['t/part', 't/rival.csv']);
  });

  it('with save-as-table=false, a failed saveAsTable loses the table as in stock Spark', async () => {
    const table = { table: '$db.t', path: '', mode: 'overwrite' } as const;
    const failing = "select if(id = 0, raise_error('on purpose'), id) id from range(1)";
    const conf = { 'commitbridge.spark.save-as-table': 'false' };
    const { error, state } = await last([save('select 1L id', table), save(failing, table)], conf);
    expect(error).toContain('on purpose');
    expect(state).toEqual([]);
  });

  it.each([
    ['a path', save(racing('t'), { mode: 'overwrite' })],
    ['a directory', `insert overwrite directory '$here/t' using csv ${racing('t')}`],
    [
      "a directory in Hive's format",
      `insert overwrite directory '$here/t' stored as textfile ${racing('t')}`,
    ],
  ])(
    'an overwrite of %s that did not exist yet replaces files that a concurrent job published there',
    async (_name, write) => {
      const { error, state } = await last([write]);
      expect(error).toBeUndefined();
      expect(files(state)).toEqual(['t/part']);
    },
  );

  it('an overwrite of a partition that did not exist yet leaves all other partitions unchanged', async () => {
    const { state } = await last([
      "create table $db.t (id bigint, p string) using csv partitioned by (p) location '$here/t'",
      "insert into $db.t select 0, 'a'",
      `insert overwrite $db.t partition (P = 'b/c') ${racing('t/p=b%2Fc')}`,
    ]);
    expect(rows(state)).toEqual(['t row [0,a]', 't row [2,b/c]']);
  });

  it.each([
    ['a write in mode errorifexists', save(racing('t'), { mode: 'errorifexists' })],
    ['an append that creates its table', save(racing('t'), { mode: 'append', table: '$db.t' })],
  ])('%s is rejected if a concurrent job publishes to the destination first', async (_name, write) => {
    const { error, state } = await last([write]);
    expect(error).toContain('DESTINATION_EXISTS');
    expect(files(state)).toEqual(['t/rival.csv']);
  });

  it('with conflict-mode=fail, an overwrite of a new path fails if a concurrent job publishes there first', async () => {
    const write = save(racing('t'), { mode: 'overwrite' });
    const { error, state } = await last([write], { 'commitbridge.conflict-mode': 'fail' });
    expect(error).toContain('DESTINATION_EXISTS');
    expect(files(state)).toEqual(['t/rival.csv']);
  });
}
