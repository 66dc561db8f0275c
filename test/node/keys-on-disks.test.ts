import { renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runJob } from '../../src/index.js';
import { runInProcess } from '../support/daemon/command.js';
import { startServed } from '../support/daemon/served-daemon.js';
import { filesIn } from '../support/files-in.js';
import { Disk, mainFile, start, startCommand, type Result } from './lakes.js';

const disk = new Disk();
const run = (...args: string[]): Promise<Result> => runInProcess(args, disk.env);

function publish(name: string, where: readonly string[], key = 'monday'): Promise<Result> {
  return run('publish', disk.directoryWith({ [name]: 'row' }), ...where, `--idempotency-key=${key}`);
}

it.each(["day 2's $load", '-2', 'https://example.com/export?day=2'])(
  'the printed command frees the key %s in a shell, and writes an audit line',
  async (key) => {
    const table = disk.directoryWith({ 'day=1/a': 'row' }, disk.newTable());
    const where = [table, '--staging', disk.directoryWith({})];
    await publish('day=2/bad', where, key);
    rmSync(join(table, 'day=2'), { recursive: true });
    const refused = await publish('day=2/good', where, key);
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('day=2 has no data') });

    const [, command] = /`commitbridge (.+)`/.exec(refused.stderr)!;
    const freed = await start('sh', ['-c', `"$0" "$1" ${command}`, process.execPath, mainFile], disk.env)
      .result;
    expect(freed).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Forgot/) });
    expect(freed.stderr).toContain(`"idempotency_key":"${key}"`);
    await publish('day=2/good', where, key);
    expect(await disk.read(table)).toEqual({ 'day=1/a': 'row', 'day=2/good': 'row', _SUCCESS: '' });
  },
);

it('`jobs forget-key` says that a key is unused, and rejects missing arguments', async () => {
  const table = disk.newTable();
  expect(await run('jobs', 'forget-key', 'monday', table)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^Nothing was changed/),
  });
  for (const words of [[], [table], ['', table], ['day', '2', table]])
    expect(await run('jobs', 'forget-key', ...words)).toMatchObject({ code: 2 });
});

it('a rerun with --staging finds the key in the private staging root', async () => {
  const table = disk.newTable();
  await publish('a', [table]);
  expect((await publish('b', [table, '--staging', disk.directoryWith({})])).stdout).toMatch(/^Already/);
});

describe('a keyed rerun with another home directory', () => {
  const publishFrom = (home: string, name: string, table: string, key = 'monday'): Promise<Result> =>
    runInProcess(['publish', disk.directoryWith({ [name]: 'row' }), table, `--idempotency-key=${key}`], {
      XDG_STATE_HOME: home,
    });

  it('publishes once, and its new keys are found from the first one', async () => {
    const [table, first, second] = [disk.newTable(), disk.directoryWith({}), disk.directoryWith({})];
    await publishFrom(first, 'a', table);
    expect((await publishFrom(second, 'again', table)).stdout).toMatch(/^Already/);
    await publishFrom(second, 'b', table, 'tuesday');
    expect((await publishFrom(first, 'again', table, 'tuesday')).stdout).toMatch(/^Already/);
    expect(await disk.read(table)).toEqual({ a: 'row', b: 'row', _SUCCESS: '' });
  });

  it('publishes once if both runs start at the same time', async () => {
    const table = disk.newTable();
    await Promise.all(['a', 'b'].map((name) => publishFrom(disk.directoryWith({}), name, table)));
    expect(Object.values(await disk.read(table)).sort()).toEqual(['', 'row']);
  });

  it('runs if the first home is gone, as in a new container', async () => {
    const [table, first] = [disk.newTable(), disk.directoryWith({})];
    await publishFrom(first, 'a', table);
    rmSync(first, { recursive: true });
    expect((await publishFrom(disk.directoryWith({}), 'b', table, 'tuesday')).stdout).toMatch(/^Published/);
  });
});

it('a key is found and freed wherever its volume is mounted', async () => {
  let volume = disk.directoryWith({});
  const mountAt = (name: string): string[] => {
    renameSync(volume, join(disk.home, name));
    volume = join(disk.home, name);
    return [join(volume, 'orders'), '--staging', join(volume, 'state')];
  };
  await publish('a', mountAt('container'));
  expect((await publish('b', mountAt('host'))).stdout).toMatch(/^Already/);
  await run('jobs', 'forget-key', 'monday', ...mountAt('host'));
  expect((await publish('c', mountAt('container'))).stdout).toMatch(/^Published/);
});

it('a rerun at another mount point ends although the first run died in its commit', async () => {
  const volume = disk.directoryWith({});
  const at = (mount: string): string[] => [join(mount, 'orders'), '--staging', join(mount, 'state')];
  const source = disk.directoryWith({ 'day=1/a': 'row', 'day=1/b': 'row' });
  const preload = new URL('reruns/kill-at-write.mjs', import.meta.url).href;
  const env = { ...disk.env, NODE_OPTIONS: `--import ${preload}`, KILL_AT_WRITE: '6', KILL_DAEMON: 'true' };
  await startCommand(['publish', source, ...at(volume), '--idempotency-key=monday'], env).result;
  expect(filesIn(volume).filter((file) => file.endsWith('.ticket'))).toHaveLength(1);
  renameSync(volume, `${volume}-moved`);
  const rerun = await run('publish', source, ...at(`${volume}-moved`), '--idempotency-key=monday');
  expect(rerun).toMatchObject({ code: 0 });
  expect(await disk.read(`${volume}-moved/orders`)).toEqual({
    'day=1/a': 'row',
    'day=1/b': 'row',
    _SUCCESS: '',
  });
});

it('of two simultaneous runs at different mount points, one publishes', async () => {
  const volume = disk.directoryWith({});
  const mounts = await Promise.all(
    ['left', 'right'].map(async (name) => {
      symlinkSync(volume, join(disk.home, name));
      const uri = `file://${disk.home}/${name}`;
      const settings = {
        COMMITBRIDGE_STORES_MAIN_TYPE: 'file',
        COMMITBRIDGE_ROOTS: JSON.stringify([{ uri, store: 'main' }]),
      };
      const daemon = await startServed(settings);
      onTestFinished(() => daemon.stop());
      return { name, table: `${uri}/orders`, daemon: daemon.address, settings };
    }),
  );
  const written = new Set<string>();
  const results = await Promise.all(
    mounts.map(({ name, table, daemon }) =>
      runJob(table, { daemon, idempotencyKey: 'monday' }, async (job) => {
        for (let part = 0; part < 20; part++) await job.writeFile(`${name}-${part}`, 'row');
        written.add(name);
        await expect.poll(() => written.size, { interval: 1 }).toBe(2);
      }),
    ),
  );
  expect(results.map(({ files }) => files).sort((a, b) => a - b)).toEqual([0, 20]);
  const { table, settings } = mounts[0]!;
  expect((await runInProcess(['jobs', 'forget-key', 'monday', table], settings)).stdout).toMatch(/^Forgot/);
});
