import { expect, it } from 'vitest';
import type { StepConf } from '../../../support/spark/index.js';
import { stock } from '../bindings.js';
import type { Lab } from './lab.js';
import type { MetastoreKind } from './metastore.js';
import type { Program, Statement } from './program.js';

const text = "row format delimited fields terminated by '|' stored as textfile";
const partitioned = `create table $db.t (id int, v string) partitioned by (p string) ${text} location '$here/t'`;
const archived = [
  partitioned,
  "insert into $db.t partition (p = 'current') select 1, 'x'",
  "alter table $db.t partition (p = 'current') rename to partition (p = 'archive')",
  "alter table $db.t add partition (p = 'current') location '$here/new'",
];
const failing = "select if(id = 1, raise_error('on purpose'), id) id from range(2)";

function program(
  statements: (string | Statement)[],
  conf: StepConf = {},
  store: Program['store'] = 'disk',
): Program {
  return {
    store,
    conf: { 'hive.exec.dynamic.partition.mode': 'nonstrict', ...conf },
    statements: statements.map((sql) => (typeof sql === 'string' ? { sql } : sql)),
  };
}

function saveAsTable(query: string, more: Partial<NonNullable<Statement['save']>> = {}): Statement {
  return { save: { query, format: 'json', path: '', table: '$db.t', mode: 'overwrite', ...more } };
}

/**
 * Regression tests: programs that once gave wrong data. Each is compared with stock Spark and with an explicit result.
 */
export function knownFaults(lab: () => Lab, metastore: MetastoreKind): void {
  /**
   * Compares a program with stock Spark, and returns the lines of its final state that match a pattern. The daemon must
   * commit every write.
   */
  async function asStock(tried: Program, facts = / row /, warnings: string[] = []): Promise<string[]> {
    const { difference, outcomes, state } = await lab().compare(tried);
    expect(difference, difference?.details.join('\n')).toBeUndefined();
    expect(outcomes.filter((outcome) => !/^(committed|failed task)/.test(outcome))).toEqual(warnings);
    return state.filter((fact) => facts.test(fact));
  }

  it.each([
    ['the same columns', 'id'],
    ['other columns', 'id as other'],
  ])('saveAsTable overwrites a managed table with %s', async (_name, columns) => {
    const writes = [
      saveAsTable('select id from range(3)'),
      saveAsTable(`select ${columns} from range(10, 12)`),
    ];
    expect(await asStock(program(writes, {}, 's3'))).toEqual(['t row [10]', 't row [11]']);
  });

  it('saveAsTable overwrites a table that the metastore refuses to rename', async () => {
    const writes = ['1 id', '2 id', '3 other'].map((row) =>
      saveAsTable(`select ${row}`, { table: '$db.unrenamable' }),
    );
    expect(await asStock(program(writes))).toEqual(['unrenamable row [3]']);
  });

  it('saveAsTable overwrites a table that was created with CREATE TABLE', async () => {
    const writes = ['create table $db.t (id int) using json', saveAsTable('select 1 id')];
    expect(await asStock(program(writes))).toEqual(['t row [1]']);
  });

  it('DROP TABLE deletes the files of a managed table that saveAsTable overwrote', async () => {
    const writes = [saveAsTable('select 1 id'), saveAsTable('select 2 id'), 'drop table $db.t'];
    const again = 'create table $db.t (id int) using json';
    expect(await asStock(program([...writes, again]), /^file | type /)).toEqual([
      expect.stringMatching(/^t type /),
    ]);
  });

  it('a multi-table INSERT ignores a conflict-mode option that is stored in the table definition', async () => {
    const options = { 'commitbridge.conflict-mode': 'replace' };
    const rows = await asStock(
      program([
        saveAsTable('select 1 id', { options }),
        'create table $db.u (id int) using json',
        'from (select 2 id) insert into $db.t select id insert into $db.u select id',
      ]),
    );
    expect(rows).toEqual(['t row [1]', 't row [2]', 'u row [2]']);
  });

  it('overwriting a Hive partition spares a renamed partition that still uses the same directory', async () => {
    const rows = await asStock(
      program([...archived, "insert overwrite $db.t partition (p = 'current') select 2, 'y'"]),
    );
    expect(rows).toEqual(['t row [1,x,archive]', 't row [2,y,current]']);
  });

  it('a dynamic overwrite spares a renamed partition that still uses the same directory, unlike stock Spark', async () => {
    const results = await lab().run(
      program([...archived, "insert overwrite $db.t select 2, 'y', 'current'"]),
    );
    const rows = results.at(-1)?.state?.filter((fact) => fact.includes(' row '));
    expect(rows).toEqual(['t row [1,x,archive]', 't row [2,y,current]']);
  });

  it("an overwritten Hive partition gets the table's current SerDe", async () => {
    const writes = [
      partitioned,
      "insert into $db.t values (1, 'x', 'a'), (1, 'x', 'b')",
      "alter table $db.t set serdeproperties ('field.delim' = ',', 'serialization.format' = ',')",
      "insert overwrite $db.t partition (p = 'a') select 2, 'y'",
    ];
    expect(await asStock(program(writes))).toEqual(['t row [1,x,b]', 't row [2,y,a]']);
    // Hive 4 keeps a dynamic partition's old SerDe, so stock Spark reads nulls and is no oracle here.
    const results = await lab().run(program([...writes, "insert overwrite $db.t select 3, 'z', 'b'"]));
    const rows = results.at(-1)?.state?.filter((fact) => fact.includes(' row '));
    expect(rows).toEqual(['t row [2,y,a]', 't row [3,z,b]']);
  });

  it('a Hive partition can be overwritten after the table’s location has changed', async () => {
    const rows = await asStock(
      program([
        partitioned,
        "insert into $db.t partition (p = 'a') select 1, 'x'",
        "alter table $db.t set location '$here/moved'",
        "insert overwrite $db.t partition (p = 'a') select 2, 'y'",
      ]),
    );
    expect(rows).toEqual(['t row [2,y,a]']);
  });

  it.each(['disk', 's3'] as const)(
    'a failed insert leaves an empty directory for a Hive table that had none, as in stock: %s',
    async (store) => {
      const moved = [
        `create table $db.t (id bigint) ${text}`,
        "alter table $db.t set location '$here/moved'",
      ];
      const given = program([...moved, `insert into $db.t ${failing}`], {}, store);
      const [ours, theirs] = [await lab().run(given), await lab().run(given, stock)];
      expect(ours.at(-2)?.state).toContain('t cannot be read');
      expect(ours.at(-1)?.error).toContain('on purpose');
      expect(ours.at(-1)?.state?.filter((fact) => /^file | row | cannot be read/.test(fact))).toEqual([]);
      expect(ours.at(-1)?.state).toEqual(theirs.at(-1)?.state);
    },
  );

  it('a Hive partition that is overwritten with no rows is empty and readable', async () => {
    const facts = await asStock(
      program([
        partitioned,
        "insert into $db.t values (1, 'x', 'a'), (2, 'y', 'b')",
        "insert overwrite $db.t partition (p = 'a') select 3, 'z' where false",
      ]),
      / row | cannot be read| p -> a location/,
    );
    expect(facts).toEqual(['t partition p -> a location Some($here/t/p=a)', 't row [2,y,b]']);
  });

  it('a Hive overwrite deletes hidden files in a partition directory, but keeps them in an unpartitioned table', async () => {
    const hide = (directory: string): string =>
      `insert overwrite directory '$here/${directory}/_x' using json select 0`;
    const files = await asStock(
      program([
        partitioned,
        `create table $db.u (id int) ${text} location '$here/u'`,
        "insert into $db.t select 1, 'x', 'a'",
        hide('t/p=a'),
        hide('u'),
        "insert overwrite $db.t select 2, 'y', 'a'",
        'insert overwrite $db.u select 2',
      ]),
      /\/_x\//,
      ['warned: an overwrite keeps a hidden file'],
    );
    expect(files).toEqual([expect.stringContaining('$here/u/_x/')]);
  });

  it('the metastore records the same size for a Hive table as it does with stock Spark', async () => {
    const writes = [
      'create table $db.t (id bigint) stored as textfile',
      'insert into $db.t select id from range(1000)',
    ];
    // Hive 4 records no size for stock Spark either.
    const size = metastore === 'Hive 4' ? 'None' : '(3890,';
    expect(await asStock(program(writes), /statistics/)).toEqual([expect.stringContaining(size)]);
  });

  it('a failed overwrite keeps the old rows even if commitbridge.schemes is set only in the Spark session', async () => {
    const location = 's3://here/$db/t';
    // Hadoop caches the FileSystem with the configuration of its first user, which here lacks the session's setting.
    await lab().run(program([`create table $db.t (id bigint) using json location '${location}'`], {}, 's3'));
    const statements = [
      `create table $db.t using json location '${location}' as select 1L id`,
      `insert overwrite $db.t ${failing}`,
    ];
    const [, overwrite] = await lab().run(program(statements, { 'commitbridge.schemes': 's3' }, 's3'));
    expect(overwrite?.error).toContain('on purpose');
    expect(overwrite?.state).toContain('t row [1]');
  });

  it('the driver warns if the user has configured a custom Parquet committer, and names the class', async () => {
    const committer = 'org.apache.hadoop.mapreduce.lib.output.FileOutputCommitter';
    const conf = { 'spark.sql.parquet.output.committer.class': committer };
    const [write] = await lab().run(program([saveAsTable('select 1 id', { format: 'parquet' })], conf));
    expect(write?.log.filter((line) => line.startsWith('WARN '))).toEqual([
      expect.stringMatching(new RegExp(`${committer}.*BridgeCommitProtocol`)),
    ]);
  });

  it('a write is rejected if two of its partitions share one directory', async () => {
    const [, , insert] = await lab().run(
      program([
        partitioned,
        "alter table $db.t add partition (p = 'b') location '$here/t/p=a'",
        "insert into $db.t select 1, 'x', if(id = 0, 'a', 'b') from range(0, 2, 1, 1)",
      ]),
    );
    expect(insert?.error).toContain('two of its partitions have the directory $here/t/p=a');
    expect(insert?.state?.filter((fact) => fact.startsWith('file '))).toEqual([]);
  });

  it('an append is rejected if a new dynamic partition’s directory already holds files of a dropped partition', async () => {
    const { difference, outcomes, state } = await lab().compare(
      program([
        partitioned,
        "insert into $db.t select 1, 'x', 'a'",
        "alter table $db.t drop partition (p = 'a')",
        "insert into $db.t select 2, 'y', 'a'",
      ]),
    );
    expect(difference).toBeUndefined();
    expect(outcomes).toEqual(['committed', expect.stringMatching(/^refused: .* is not in the catalog/)]);
    expect(state.filter((fact) => fact.startsWith('file '))).toHaveLength(1);
  });
}
