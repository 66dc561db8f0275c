// The differential test gets made-up results of products that are useless. It must fail each of them.
import { expect, it } from 'vitest';
import { generate } from '../e2e/spark-matrix/differential/generate.js';
import { judge } from '../e2e/spark-matrix/differential/judge.js';
import { isWrite, type Program } from '../e2e/spark-matrix/differential/program.js';
import { Tally } from '../e2e/spark-matrix/differential/tally.js';
import type { StatementResult } from '../support/spark/index.js';

const programs = Array.from({ length: 500 }, (_, index) => generate(index + 1)).map((program) => ({
  ...program,
  statements: program.statements.filter(({ isFaulty }) => isFaulty !== true),
}));

/** Each write gets this result, and adds a row and a file unless the product is idle. */
type Product = StatementResult & { isIdle?: boolean };

function run({ statements }: Program, { isIdle = false, ...result }: Product): StatementResult[] {
  let state: string[] = [];
  return statements.map((statement, index) => {
    if (!isWrite(statement)) return { log: [], state };
    if (!isIdle) state = [...state, `t row [${index}]`, `file $here/t/part-${index}`];
    return { ...result, state };
  });
}

function trial(product: Product, stock: Product = { log: [] }) {
  const tally = new Tally();
  let passed = 0;
  for (const program of programs) {
    const verdict = judge(program, run(program, stock), run(program, product));
    tally.add(program, verdict);
    if (verdict.difference === undefined) passed++;
  }
  return { passed, hasEnoughCommits: tally.hasEnoughCommits };
}

const committed = ['INFO Job committed', 'INFO Job committed'];
const refusing = (why: string): Product => ({
  log: [],
  error: `CommitbridgeException: The insert was not committed: ${why}`,
  isIdle: true,
});
const leaving = (why: string): Product => ({ log: [`WARN This insert is left to Hive, because ${why}`] });
const unregistered = refusing('partition p=a is not in the catalog, but $here/t/p=a has files.');
const elsewhere = leaving('partition p=a at $away/a is not on the filesystem of the table');

it('the differential test passes a product that commits every write', () => {
  expect(trial({ log: committed })).toEqual({ passed: 500, hasEnoughCommits: true });
});

it.each([
  ['insert overwrite $db.t select 1', 'INFO Job committed', undefined],
  ['insert into $db.t select 1', 'INFO Job committed', 'a warning of an unchecked overwrite is not true'],
  [
    'insert overwrite $db.t select 1',
    'INFO Job committed: checked=1',
    'a warning of an unchecked overwrite is not true',
  ],
])('if "%s" warns that it is not checked and logs "%s", the difference is: %s', (sql, commit, kind) => {
  const program: Program = { store: 'disk', conf: {}, statements: [{ sql }] };
  const log = ['WARN The overwrite of t may delete rows. It is not checked, because of a test', commit];
  expect(judge(program, run(program, { log: [] }), run(program, { log })).difference?.kind).toBe(kind);
});

it.each([
  ['refuses every write', refusing('no')],
  ['refuses every write with a documented message', unregistered],
  ['skips the daemon with some warning', { log: ['WARN no'] }],
  ['skips the daemon with a documented warning', elsewhere],
  ['skips the daemon silently', { log: [] }],
  ['shows other commands to extensions', { log: committed, inspected: ['rule Other'] }],
  ['reports commits but does nothing', { log: committed, isIdle: true }],
])('every differential program fails a product that %s', (_name, product) => {
  expect(trial(product)).toEqual({ passed: 0, hasEnoughCommits: false });
});

it('the floor fails a product that also breaks the writes of the stock run', () => {
  expect(trial(refusing('no'), refusing('no'))).toEqual({ passed: 500, hasEnoughCommits: false });
});

const hive = ['t type EXTERNAL Some(hive)', 't location Some($here/t)', 'file $here/t/p=a/old'];
const at = (location: string) => [...hive, `t partition p -> a location Some(${location})`];

it.each([
  ['accepts a refused append over unregistered files', hive, "into $db.t select 'a'", unregistered, true],
  ['rejects that refusal for an overwrite', hive, "overwrite $db.t select 'a'", unregistered, false],
  ['rejects it for a known partition', at('$here/t/p=a'), "into $db.t select 'a'", unregistered, false],
  ['rejects it for a file source table', hive.slice(1), "into $db.t select 'a'", unregistered, false],
  ['accepts a warning of a remote partition', at('$away/a'), "into $db.t select 'a'", elsewhere, true],
  ['rejects that warning for another partition', at('$away/a'), "into $db.t select 'b'", elsewhere, false],
])('the differential test %s', (_name, state, insert, result, passes) => {
  const program: Program = {
    store: 'disk',
    conf: {},
    statements: [{ sql: 'create' }, { sql: `insert ${insert}` }],
  };
  const same = { log: [], state };
  const { difference } = judge(program, [same, same], [same, { ...result, state }]);
  expect(difference === undefined).toBe(passes);
});

it.each([
  [[], ['t row [1]', 't row [2]'], 'a write bypasses the daemon'],
  [committed, ['t cannot be read'], 'written rows are missing'],
  [
    committed,
    ['t cannot be read', ...[1, 2].map((id) => `t cannot be read, but has row [${id}]`)],
    undefined,
  ],
  [committed, ['t row [1]'], 'written rows are missing'],
  [committed, ['t row [1]', 't row [2]'], undefined],
])('if stock cannot reach a partition, the log %j and the state %j give: %s', (log, state, kind) => {
  const statements = [{ sql: 'insert into $db.t select id from range(1, 3)' }];
  const stock = [{ log: [], error: 'Wrong FS' }];
  expect(judge({ store: 'disk', conf: {}, statements }, stock, [{ log, state }]).difference?.kind).toBe(kind);
});

it.each([
  [{ log: committed }, 'a denied write succeeds'],
  [{ log: [], error: 'denied', state: ['file $here/t/new'] }, 'a failed write changes the state'],
  [{ log: [], error: 'denied' }, undefined],
])('if a rule denies a write, the result %j gives: %s', (result, kind) => {
  const statements = [{ sql: 'insert into $db.t select 1', isFaulty: true, denies: 'InsertInto' }];
  expect(judge({ store: 'disk', conf: {}, statements }, [], [result]).difference?.kind).toBe(kind);
});

const unreadable = 't cannot be read';
const withoutDirectory = hive.slice(0, 2);

it.each([
  ['may give a Hive table an empty directory', withoutDirectory, [], true],
  ['must not give it a file', withoutDirectory, ['file $here/t/new'], false],
  ['must not give it a row', withoutDirectory, ['t row [1]'], false],
  ['must not give it a subdirectory', withoutDirectory, ['directory $here/t/p=a'], false],
  ['must not make a table with files readable', hive, [], false],
  [
    'must not make a partition readable',
    [...withoutDirectory, 't partition p -> a statistics None'],
    [],
    false,
  ],
  ['must not create the directory of a file source table', hive.slice(1, 2), [], false],
])('a failed insert %s', (_name, table, added, passes) => {
  const statements = [{ sql: 'create' }, { sql: 'insert into $db.t select 1', isFaulty: true }];
  const created = { log: [], state: [...table, unreadable] };
  const failed = { log: [], error: 'on purpose', state: [...table, ...added] };
  const { difference } = judge({ store: 'disk', conf: {}, statements }, [created], [created, failed]);
  expect(difference === undefined).toBe(passes);
});
