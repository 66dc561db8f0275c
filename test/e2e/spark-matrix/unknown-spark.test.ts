import { execFile } from 'node:child_process';
import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { consistentReadsKey } from './bindings.js';
import { isUncheckedWarning } from './differential/documented-reasons.js';
import { Lab } from './differential/lab.js';
import type { Statement } from './differential/program.js';
import { newest, withHive } from './versions.js';

/** One of Spark's methods per rule, with the class that names it. The first two are called after the commit. */
const absent = {
  alterTableStats: 'tables/CatalogEntry',
  loadPartition: 'hive/HiveTable',
  checkTableColumns: 'internals/SparkMethod',
  dynamicPartitionOverwrite: 'buckets/WriteRule',
  staticPartitions: 'modes/SaveModes',
  filterPartitions: 'internals/SparkMethod',
};

/** Copies the jar and misspells those methods in it. To the copy, Spark looks as if it had removed them. */
async function misspelledJar(cwd: string): Promise<string> {
  const jar = join(cwd, 'commitbridge.jar');
  const fileOf = (name: string): string => `io/commitbridge/internal/spark/${name}.class`;
  const files = [...new Set(Object.values(absent).map(fileOf))];
  await copyFile(bundleJar, jar);
  await promisify(execFile)('jar', ['xf', jar, ...files], { cwd });
  for (const [method, name] of Object.entries(absent)) {
    const code = await readFile(join(cwd, fileOf(name)), 'latin1');
    expect(code).toContain(method);
    await writeFile(join(cwd, fileOf(name)), code.replaceAll(method, method.toUpperCase()), 'latin1');
  }
  await promisify(execFile)('jar', ['uf', jar, ...files], { cwd });
  return jar;
}

const overwrites = (create: string, target = '$db.t'): Statement[] => [
  { sql: `create table $db.t ${create} location '$here/t'` },
  ...[1, 2].map((id) => ({ sql: `insert overwrite ${target} select ${id}, 7` })),
];
const saveAsTable = (id: number): Statement => ({
  save: { query: `select ${id} id, 7 p`, format: 'json', path: '', table: '$db.t', mode: 'overwrite' },
});

describe(`Spark ${newest.spark} with methods that look absent`, () => {
  let directory: string;
  let lab: Lab;
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'commitbridge-unknown-spark-'));
    lab = await Lab.start(withHive(newest), 'built-in', false, await misspelledJar(directory));
  });
  afterAll(async () => {
    await lab.stop();
    await rm(directory, { recursive: true });
  });

  /** Runs a program with only one rule switched on. Checks its rows, and returns each write's warnings. */
  async function warnings(rule: string, statements: Statement[]): Promise<string[][]> {
    const switches = [
      'consistent-reads',
      'hive-writes',
      'lost-update-check',
      'other-buckets',
      'save-as-table',
      'save-modes',
    ].map((name) => [`commitbridge.spark.${name}`, String(name === rule)] as const);
    const conf = { 'hive.exec.dynamic.partition.mode': 'nonstrict', ...Object.fromEntries(switches) };
    const results = await lab.run({ store: 'disk', conf, statements });
    expect(results.flatMap(({ error }) => error ?? [])).toEqual([]);
    expect(results.at(-1)?.state?.filter((fact) => fact.includes(' row '))).toEqual(['t row [2,7]']);
    return results
      .slice(-2)
      .map(({ log }) => log.filter((line) => line.startsWith('WARN ') && !isUncheckedWarning(line)));
  }

  it.each([
    [
      'other-buckets',
      'dynamicPartitionOverwrite',
      overwrites('(id int, p int) using json partitioned by (p)'),
    ],
    ['save-modes', 'staticPartitions', overwrites('(id int, p int) using json')],
  ])('the rule %s falls back without %s, and warns once', async (rule, method, statements) => {
    expect(await warnings(rule, statements)).toEqual([[expect.stringContaining(method.toUpperCase())], []]);
  });

  it('the rule save-as-table lets Spark drop the table with a warning, but only if the daemon takes the write', async () => {
    expect(await warnings('save-as-table', [saveAsTable(1), saveAsTable(2)])).toEqual([
      [],
      [expect.stringMatching(/saveAsTable drops.*ALTERTABLESTATS/)],
    ]);
    const outside = { save: { ...saveAsTable(2).save!, path: 's3a://outside/$db' } };
    const [created, refused] = await lab.run({
      store: 'disk',
      // That rule warns once per JVM, which the next test needs.
      conf: { [consistentReadsKey]: 'false' },
      statements: [saveAsTable(1), outside],
    });
    expect(refused?.error).toContain('OUTSIDE_ROOTS');
    expect(refused?.state).toEqual(created?.state);
  });

  it('the rule consistent-reads warns once that queries may see part of a job', async () => {
    const statements = [`set \`${consistentReadsKey}\`=true`, 'explain select 1', 'explain select 2'];
    const results = await lab.run({
      store: 'disk',
      conf: {},
      statements: statements.map((sql) => ({ sql })),
    });
    expect(results.flatMap(({ error, log }) => error ?? log)).toEqual([
      expect.stringMatching(/^WARN Queries may see part of a job.*FILTERPARTITIONS/),
    ]);
  });

  it.each([
    ['table', overwrites('(id int) partitioned by (p int) stored as textfile')],
    ['directory', overwrites('(id int, p int) stored as textfile', "directory '$here/t' stored as textfile")],
  ])('each overwrite of a Hive %s is left to Hive with one warning', async (_name, statements) => {
    const one: unknown[] = [expect.stringContaining('hive-writes does not support this version of Spark')];
    expect(await warnings('hive-writes', statements)).toEqual([one, one]);
  });
});
