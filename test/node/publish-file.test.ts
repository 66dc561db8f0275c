import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runInProcess } from '../support/daemon/command.js';
import { Disk, type Result } from './lakes.js';

const disk = new Disk();
const publish = (...args: string[]): Promise<Result> => runInProcess(['publish', ...args], disk.env);

it('`publish` takes a single file, and ignores the other files of its directory', async () => {
  const table = disk.newTable();
  const source = disk.directoryWith({ 'a.csv': 'a', 'b.csv': 'b' });
  expect((await publish(join(source, 'a.csv'), table)).stdout).toMatch(/^Published 1 file /);
  expect(await disk.read(table)).toEqual({ 'a.csv': 'a', _SUCCESS: '' });

  const overwrite = [join(source, 'b.csv'), table, '--mode', 'overwrite'];
  expect((await publish(...overwrite, '--dry-run')).stdout).toMatch(/^upload b.csv\ndelete a.csv\nWould/);
  await publish(...overwrite);
  expect(await disk.read(table)).toEqual({ 'b.csv': 'b', _SUCCESS: '' });

  const ontoItself = await publish(join(table, 'b.csv'), table);
  expect([ontoItself.code, ontoItself.stderr]).toEqual([2, expect.stringMatching(/inside the destination/)]);
});

it('a destination that looks like a file is refused, unless it ends with a slash', async () => {
  const table = disk.newTable();
  const file = join(disk.directoryWith({ 'a.csv': 'a' }), 'a.csv');
  const { code, stderr } = await publish(file, `${table}/b.csv`);
  expect([code, stderr]).toEqual([2, expect.stringMatching(/looks like a file/)]);
  await publish(file, `${table}/b.csv/`, '--no-success-marker');
  expect(await disk.read(table)).toEqual({ 'b.csv/a.csv': 'a' });
});
