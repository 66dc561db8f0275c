import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repoRoot } from '../support/servers/index.js';
import { Bucket, Disk, mainFile, start } from './lakes.js';

const [disk, bucket] = [new Disk(), new Bucket()];

function example(name: string, table: string): string {
  return readFileSync(join(repoRoot, 'test/golden/examples', name), 'utf8').replace(
    's3://my-bucket/events',
    table,
  );
}

async function runTwice(program: string, args: string[]): Promise<void> {
  for (let run = 0; run < 2; run++)
    expect(await start(program, args, { ...disk.env, ...bucket.env }).result).toMatchObject({ code: 0 });
}

it('the released example of the Node library runs twice in a row', async () => {
  const table = bucket.newTable();
  const program = `const rows = ['2,Grace'];\n${example('293e3c4/node-job.txt', table)}`;
  await runTwice(process.execPath, ['--input-type=module', '-e', program]);
  expect(Object.keys(await bucket.read(table))).toEqual([
    '_SUCCESS',
    'day=1/part-0.csv',
    'day=2/part-0.csv.gz',
  ]);
});

it('the released examples of `publish` run twice in a row', async () => {
  const [table, home] = [bucket.newTable(), disk.directoryWith({ 'out/a': 'a' })];
  const prelude = `cd '${home}'; commitbridge() { '${process.execPath}' '${mainFile}' "$@"; }`;
  await runTwice('sh', ['-ec', `${prelude}\n${example('293e3c4/publish.sh', table)}`]);
  expect(await bucket.read(table)).toEqual({ a: 'a', _SUCCESS: '' });
  expect(await disk.read(join(home, 'lake/events'))).toEqual({ a: 'a', _SUCCESS: '' });
});
