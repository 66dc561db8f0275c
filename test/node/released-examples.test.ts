import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repoRoot } from '../support/servers/index.js';
import { Bucket, Disk, mainFile, start } from './lakes.js';

const [disk, bucket] = [new Disk(), new Bucket()];

function example(name: string, table: string): string {
  return readFileSync(join(repoRoot, 'test/golden/examples', name), 'utf8').replaceAll(
    /s3:\/\/[\w-]+\/\w+/g,
    table,
  );
}

type Command = readonly [program: string, ...args: string[]];

const node = (program: string): Command => [process.execPath, '--input-type=module', '-e', program];

function shell(script: string, home = disk.home): Command {
  const prelude = `cd '${home}'; commitbridge() { '${process.execPath}' '${mainFile}' "$@"; }`;
  return ['sh', '-ec', `${prelude}\n${script}`];
}

/** Returns the output of a command that must succeed. */
async function run([program, ...args]: Command): Promise<string> {
  const { code, stdout, stderr } = await start(program, args, { ...disk.env, ...bucket.env }).result;
  expect(code, stderr).toBe(0);
  return stdout.trim();
}

const runTwice = async (command: Command): Promise<string[]> => [await run(command), await run(command)];

it('the released example of the Node library runs twice in a row', async () => {
  const table = bucket.newTable();
  const program = `const rows = ['2,Grace'];\n${example('293e3c4/node-job.txt', table)}`;
  await runTwice(node(program));
  expect(Object.keys(await bucket.read(table))).toEqual([
    '_SUCCESS',
    'day=1/part-0.csv',
    'day=2/part-0.csv.gz',
  ]);
});

it('the released examples of `publish` run twice in a row', async () => {
  const [table, home] = [bucket.newTable(), disk.directoryWith({ 'out/a': 'a' })];
  await runTwice(shell(example('293e3c4/publish.sh', table), home));
  expect(await bucket.read(table)).toEqual({ a: 'a', _SUCCESS: '' });
  expect(await disk.read(join(home, 'lake/events'))).toEqual({ a: 'a', _SUCCESS: '' });
});

it('the released examples of `ls` and files() list the data files of a table', async () => {
  const table = bucket.newTable();
  const program = `import { files, runJob } from 'commitbridge';
    await runJob('${table}', {}, (job) => job.writeFile('a', 'a'));
    console.log(JSON.stringify(${example('502ea4e/node-files.txt', table)}));`;
  expect(JSON.parse(await run(node(program)))).toEqual([`${table}/a`]);
  expect(await run(shell(example('502ea4e/ls.sh', table)))).toBe(`${table}/a`);
});

it('the released examples of `jobs list` and `jobs repair` end a killed job', async () => {
  const table = bucket.newTable();
  const [program, ...args] = node(`import { runJob } from 'commitbridge';
    await runJob('${table}', {}, () => process.kill(process.pid, 'SIGKILL'));`);
  await start(program, args, { ...disk.env, ...bucket.env }).result;
  const [list, repair] = example('502ea4e/repair.sh', table).split('\n') as [string, string];
  const row = (await run(shell(list))).split('\n').find((line) => line.includes(table));
  expect(row).toContain('undecided');
  await run(shell(repair.replace('TOKEN', row!.split(' ')[0]!)));
  expect(await run(shell(list))).not.toContain('undecided');
});

it.each(['86516a3/publish.sh', '86516a3/cron.sh'])(
  'the released script %s publishes only in its first run',
  async (name) => {
    const [table, home] = [bucket.newTable(), disk.directoryWith({ 'out/a': 'a' })];
    const fakes = 'export_orders() { printf a; }; date() { echo 2026-03-01; }';
    expect(await runTwice(shell(`${fakes}\n${example(name, table)}`, home))).toEqual([
      expect.stringMatching(/^Published/),
      expect.stringMatching(/^Already committed/),
    ]);
    expect(Object.values(await bucket.read(table))).toEqual(['', 'a']);
  },
);

it('the released Node example with an idempotency key publishes only in its first run', async () => {
  const table = bucket.newTable();
  const program = `import { runJob } from 'commitbridge';
    const [uri, key] = ['${table}', 'orders/2026-03-01'];
    const work = (job) => job.writeFile('part-' + process.pid, 'a');
    const { alreadyCommitted } = await ${example('86516a3/node-key.txt', table)};
    console.log(alreadyCommitted === true);`;
  expect(await runTwice(node(program))).toEqual(['false', 'true']);
  expect(Object.values(await bucket.read(table))).toEqual(['', 'a']);
});
