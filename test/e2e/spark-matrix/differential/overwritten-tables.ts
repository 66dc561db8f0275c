import { expect, it } from 'vitest';
import type { StatementResult } from '../../../support/spark/index.js';
import { bindings, stock } from '../bindings.js';
import { unpublishable, type Lab } from './lab.js';
import type { Statement } from './program.js';

export type Definition = Partial<NonNullable<Statement['save']>>;

const external = { path: '$here/t' };
const byP = { partition_by: 'p' };
const hive = { format: 'hive' } as const;
const hiveParquet = { ...hive, options: { fileFormat: 'parquet' } };
const dynamic = { options: { partitionOverwriteMode: 'dynamic' } };
const wider = { query: 'id, id % 2 p, 7 added' };

/** An old and a new definition, with statements that run between their writes. A query is only its columns. */
export const pairs: Record<string, [old: Definition, next: Definition, ...between: string[]]> = {
  'a managed table stays as it is': [{}, {}, 'analyze table $db.t compute statistics'],
  'a managed table gets a column': [{}, wider],
  'a managed table gets partitions and another format': [{}, { ...byP, format: 'json' }],
  'a managed table loses its partitions': [byP, { format: 'orc' }],
  'a managed table keeps its partitioning, in dynamic mode': [
    { ...byP, ...dynamic },
    { ...byP, ...dynamic },
  ],
  'a managed table gets another partition column': [byP, { ...wider, partition_by: 'added' }],
  'a managed table gets buckets': [{}, { buckets: 2, bucket_by: 'id' }],
  'a managed table has a partition elsewhere': [
    byP,
    byP,
    "alter table $db.t add partition (p = 9) location '$here/p9'",
    'insert into $db.t values (9, 9)',
  ],
  'a managed table becomes external in its directory': [byP, { ...byP, path: '$here/db/t' }],
  'a managed table becomes external elsewhere': [byP, external],
  'an external table keeps its partitioning, in dynamic mode': [
    { ...external, ...byP, ...dynamic },
    { ...external, ...byP, ...dynamic },
  ],
  'an external table gets a column and another format': [external, { ...external, ...wider, format: 'csv' }],
  'an external table moves': [external, { path: '$here/moved' }],
  'an external table becomes managed': [external, {}],
  'a Hive table stays as it is': [hive, hive],
  'a Hive table keeps its partitioning': [
    { ...hive, ...byP },
    { ...hive, ...byP },
  ],
  'a partitioned Hive table gets a column': [
    { ...hive, ...byP },
    { ...hive, ...byP, ...wider },
  ],
  'a partitioned Hive table becomes an unpartitioned one': [{ ...hive, ...byP }, hive],
  'a partitioned Hive table becomes an unpartitioned one in Parquet': [
    { ...hive, ...byP },
    { ...hiveParquet, query: 'id' },
  ],
  'a Hive table in Parquet stays as it is': [hiveParquet, hiveParquet],
  'a file source table becomes a Hive table': [{}, { ...hiveParquet, ...byP }],
  'a Hive table becomes a file source table': [hive, byP],
  'an external Hive table stays as it is': [
    { ...hive, ...external },
    { ...hive, ...external },
  ],
  'an external Hive table keeps its partitioning': [
    { ...hive, ...external, ...byP },
    { ...hive, ...external, ...byP },
  ],
};

export function save({ query, ...definition }: Definition, rows: string): Statement {
  const table = { format: 'parquet', path: '', table: '$db.t', mode: 'overwrite' } as const;
  return { save: { ...table, ...definition, query: `select ${query ?? 'id, id % 3 p'} from ${rows}` } };
}

export function withSetting(key: string, value: string, write: Statement): Statement[] {
  return [
    { sql: `set \`${key}\`=${value}`, isUnobserved: true },
    write,
    { sql: `reset \`${key}\``, isUnobserved: true },
  ];
}

export const conf = {
  'hive.exec.dynamic.partition.mode': 'nonstrict',
  // The test itself reads the table just after a rollback, which would fail the next write.
  'commitbridge.spark.stale-read-check': 'false',
};
export const failing = "range(10, 12, 1, 2) where id = 10 or raise_error('on purpose')";
export const errorsOf = (results: StatementResult[]): string[] => results.flatMap(({ error }) => error ?? []);

/** Tests that a failed `saveAsTable` changes nothing, and that the next one gives stock Spark's table. */
export function overwrittenTables(lab: () => Lab, names: string[]): void {
  it('under the committer classes, a failed overwrite keeps the table, and the next ones are as in stock', async () => {
    const filled = [
      { sql: "create table $db.t (id long, p long) using parquet partitioned by (p) location '$here/t'" },
      { sql: "alter table $db.t add partition (p = 1) location '$here/p1'", isUnobserved: true },
      { sql: 'insert into $db.t values (0, 0), (1, 1), (2, 2)' },
    ];
    const failures = [
      { sql: `insert overwrite $db.t select id, 1 from ${failing}` },
      save({ ...external, format: 'csv' }, failing),
    ];
    const overwrites = [
      { sql: 'insert overwrite $db.t partition (p = 2) select 3' },
      { sql: 'insert overwrite $db.t values (4, 1), (5, 5)' },
      save({ ...external, format: 'csv' }, 'range(6, 7)'),
    ];
    const statements = [...filled, ...failures, ...overwrites];
    const ours = await lab().run({ store: 's3', conf, statements }, bindings.committers);
    const theirs = await lab().run({ store: 's3', conf, statements: [...filled, ...overwrites] }, stock);

    expect(errorsOf(ours)).toEqual(failures.map((): unknown => expect.stringContaining('on purpose')));
    const states = ours.map(({ state }) => state);
    expect(states.slice(3, 5)).toEqual([states[2], states[2]]);
    expect(states.slice(5)).toEqual(theirs.slice(3).map(({ state }) => state));
    expect(
      ours
        .slice(5)
        .flatMap(({ log }) => log)
        .filter((line) => line.includes('Job committed')),
    ).toHaveLength(3);
  });

  it.each(names)(
    'a failed saveAsTable keeps the table, and the next one is as in stock: %s',
    async (name) => {
      const [old, next, ...between] = pairs[name]!;
      const before = [save(old, 'range(0, 3, 1, 1)'), ...between.map((sql) => ({ sql }))];
      const write = save(next, 'range(10, 12, 1, 2)');
      // A commit that fails after the drop loses the table, as in stock.
      const keepsEntry = /^(?!an external Hive table keeps).*(stays as it is|keeps its partitioning)/.test(
        name,
      );
      const failures = [
        save(next, failing),
        ...(keepsEntry ? withSetting('commitbridge.job.token', `${unpublishable}-$db`, write) : []),
        ...withSetting('commitbridge.task-records', 'nowhere', write),
      ];
      const ours = await lab().run({ store: 'faulty', conf, statements: [...before, ...failures, write] });
      const theirs = await lab().run({ store: 'faulty', conf, statements: [...before, write] }, stock);

      expect(errorsOf(theirs)).toEqual([]);
      expect(errorsOf(ours)).toEqual(
        ['on purpose', ...(keepsEntry ? ['refused by the test'] : []), "is 'nowhere'"].map((text): unknown =>
          expect.stringContaining(text),
        ),
      );
      const oldState = ours[before.length - 1]?.state;
      expect(oldState).toContain('t row [0,0]');
      for (const { state, error } of ours) if (error !== undefined) expect(state, error).toEqual(oldState);
      expect(ours.at(-1)?.state).toEqual(theirs.at(-1)?.state);
      expect(ours.at(-1)?.inspected).toEqual(theirs.at(-1)?.inspected);
      expect(ours.at(-1)?.log.filter((line) => line.startsWith('WARN '))).toEqual([]);
    },
  );

  it.each(['true', 'false'])(
    'a saveAsTable outside the roots changes nothing if its option save-as-table is %s',
    async (value) => {
      const outside = { path: 's3a://outside/$db', options: { 'commitbridge.spark.save-as-table': value } };
      const statements = [save({}, 'range(1)'), save(outside, 'range(1)')];
      const [created, refused] = await lab().run({ store: 's3', conf, statements });
      expect(refused?.error).toContain('OUTSIDE_ROOTS');
      expect(refused?.state).toEqual(created?.state);
    },
  );

  it('a saveAsTable keeps the table if the catalog rejects the name of a column', async () => {
    const statements = [save({}, 'range(1)'), save({ query: 'round(id, 2)' }, 'range(1)')];
    const [created, ours] = await lab().run({ store: 'disk', conf, statements });
    const [, theirs] = await lab().run({ store: 'disk', conf, statements }, stock);
    // Only Spark 3 rejects a comma.
    expect(ours?.error).toEqual(theirs?.error);
    expect(ours?.state).toEqual(theirs?.error === undefined ? theirs?.state : created?.state);
  });

  it('a saveAsTable keeps the table if it names its files outside the daemon', async () => {
    const options = { 'commitbridge.schemes': 'gs', 'commitbridge.file-name': 'x' };
    const statements = [save({}, 'range(1)'), save({ options }, 'range(1)')];
    const [created, refused] = await lab().run({ store: 'disk', conf, statements });
    expect(refused?.error).toContain('file-name is set');
    expect(refused?.state).toEqual(created?.state);
  });

  // These programs build the states that a driver of release 0.5.0, or of stock Spark, can leave.
  const committed: Statement = {
    save: { query: 'select 4L id, 4L added', format: 'parquet', mode: 'overwrite', path: '$here/db/t' },
  };
  const rerun = save(wider, 'range(5, 6)');

  it('a rerun succeeds if the new files are under the old definition', async () => {
    const results = await lab().run({
      store: 's3',
      conf,
      statements: [save({}, 'range(1)'), committed, rerun],
    });
    expect(errorsOf(results)).toEqual([]);
    expect(results.at(-1)?.state?.filter((fact) => fact.startsWith('t row'))).toEqual(['t row [5,1,7]']);
  });

  it.each([
    ['external', [{ sql: "create table $db.t (id long) using parquet location '$here/db/t'" }]],
    ['dropped', []],
  ])(
    'a rerun fails as in stock and keeps the new files if the old table is already %s',
    async (_name, entry) => {
      const results = await lab().run({ store: 's3', conf, statements: [committed, ...entry, rerun] });
      expect(errorsOf(results)).toEqual([expect.stringContaining('LOCATION_ALREADY_EXISTS')]);
      expect(results.at(-1)?.state).toEqual(results.at(-2)?.state);
    },
  );
}
