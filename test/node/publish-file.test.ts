import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { runInProcess } from '../support/daemon/command.js';
import { Disk, type Result } from './lakes.js';

const disk = new Disk();
const publish = (...args: string[]): Promise<Result> => runInProcess(['publish', ...args], disk.env);

it('`publish` takes a single file, and ignores the other files of its directory', async () => {
  const table = disk.newTable();
  const source = disk.directoryWith({ 'a.csv': 'a', 'b.csv': 'b' });
  expect((await publish(join(source, 'a.csv'), table)).stdout).toMatch(/^Published 1 file /);
  expect(await disk.read(table)).toEqual({ 'a.csv': 'a', _SUCCESS: '' });

  const overwrite = [join(source, 'b.csv'), table, '--mode', 'overwrite', '--force'];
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

describe('an overwrite with a single file', () => {
  const before = { 'feb.csv': 'feb', 'mar.csv': 'old' };
  const after = { 'mar.csv': 'new', _SUCCESS: '' };

  function overwriteOf(files: Record<string, string>): { table: string; args: string[] } {
    const table = disk.directoryWith(files, disk.newTable());
    const file = join(disk.directoryWith({ 'mar.csv': 'new' }), 'mar.csv');
    return { table, args: ['publish', file, table, '--mode', 'overwrite'] };
  }

  it.each([[[]], [['--dry-run']]])('is refused in a script if other files exist, with %j', async (more) => {
    const { table, args } = overwriteOf(before);
    const { code, stderr } = await runInProcess([...args, ...more], disk.env);
    expect([code, stderr]).toEqual([3, expect.stringMatching(/feb\.csv.*leave out --mode.*--force/)]);
    expect(await disk.read(table)).toEqual(before);
  });

  it('replaces the only file of a directory in a script', async () => {
    const { table, args } = overwriteOf({ 'mar.csv': 'old' });
    expect([(await runInProcess(args, disk.env)).code, await disk.read(table)]).toEqual([0, after]);
  });

  it.each([
    { name: 'stops if the user declines', files: before, more: [], agrees: false, asks: true, code: 3 },
    { name: 'continues if the user agrees', files: before, more: [], agrees: true, asks: true, code: 0 },
    {
      name: 'does not ask with --force',
      files: before,
      more: ['--force'],
      agrees: false,
      asks: false,
      code: 0,
    },
    {
      name: 'does not ask if no other file exists',
      files: after,
      more: [],
      agrees: false,
      asks: false,
      code: 0,
    },
  ])('$name at a terminal', async ({ files, more, agrees, asks, code }) => {
    const { table, args } = overwriteOf(files);
    const questions: string[] = [];
    const result = await runInProcess([...args, ...more], disk.env, undefined, async (question) => {
      questions.push(question);
      return agrees;
    });
    expect(questions).toEqual(asks ? [expect.stringMatching(/feb\.csv.*leave out --mode/)] : []);
    expect([result.code, await disk.read(table)]).toEqual([code, code === 0 ? after : before]);
  });
});
