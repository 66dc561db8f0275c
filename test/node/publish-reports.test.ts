import { describe, expect, it } from 'vitest';
import { Bucket, Disk, startCommand, type Result } from './lakes.js';

const disk = new Disk();

describe.each([
  ['a disk', disk],
  ['S3', new Bucket()],
])('publish to %s', (_name, lake) => {
  const run = (...args: string[]): Promise<Result> => startCommand(args, lake.env).result;
  const overwrite = (table: string, names: readonly string[], ...options: string[]): Promise<Result> => {
    const source = disk.directoryWith(Object.fromEntries(names.map((name) => [name, 'x'])));
    return run('publish', source, table, '--mode', 'overwrite', ...options);
  };

  it('reports added, replaced and deleted files as text, as JSON, in its log and in `jobs show`', async () => {
    const table = lake.newTable();
    await overwrite(table, ['a', ...Array.from({ length: 37 }, (_, n) => `day=${n % 3}/${n}`)]);
    expect((await overwrite(table, ['a', 'b', 'c'])).stderr).toBe(
      'Files: 2 added, 1 replaced, 37 deleted.\n',
    );

    const { stdout, stderr } = await overwrite(table, ['a'], '--json', '--log-level', 'info');
    const result = JSON.parse(stdout) as { token: string };
    const counts = { files: 1, added: 0, replaced: 1, deleted: 2 };
    expect(result).toMatchObject(counts);
    expect(stderr).toMatch(/job ended.*files_deleted\W+2/);
    expect(JSON.parse((await run('jobs', 'show', result.token, table, '--json')).stdout)).toMatchObject(
      counts,
    );
  });

  it('says that an overwrite of a Zarr store kept the hidden files of a dropped variable', async () => {
    const table = lake.newTable();
    const variable = (name: string): string[] => [`${name}/.zarray`, `${name}/.zattrs`, `${name}/0`];
    await overwrite(table, ['.zgroup', ...variable('rain'), ...variable('wind')]);
    const { stderr } = await overwrite(table, ['.zgroup', ...variable('rain')]);
    expect(stderr).toMatch(/kept 2 hidden files, such as \S+wind\/\.zarray/);
  });
});
