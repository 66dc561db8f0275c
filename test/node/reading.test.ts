import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { files, runJob } from '../../src/index.js';
import { prefixPolicy, S3Double } from '../support/s3-double/index.js';
import { Bucket, Disk, mainFile, serve, start, startCommand, type Result, type Variables } from './lakes.js';

const disk = new Disk();
const ls = (env: Variables, ...args: string[]): Promise<Result> => startCommand(['ls', ...args], env).result;

describe('in a bucket', () => {
  const bucket = new Bucket();

  it('files() and ls show the old files until an overwrite is published, with or without a daemon', async () => {
    const { store, env, observer } = bucket;
    const table = bucket.newTable();
    await runJob(table, { store }, (job) => job.writeFile('p=1/old', 'old'));
    const daemon = await serve('s3://lake', env);
    onTestFinished(async () => {
      await daemon.stop();
    });
    let release = (): void => undefined;
    const released = new Promise<undefined>((resolve) => (release = () => resolve(undefined)));
    observer.on({ kind: 'put', key: /outcome\.json$/ }, () => released);
    const overwrite = runJob(table, { store, conflictMode: 'replace' }, (job) =>
      job.writeFile('p=2/new', 'new'),
    );

    await expect.poll(async () => Object.keys(await bucket.read(table))).toEqual(['p=1/old', 'p=2/new']);
    expect(await files(table, { store })).toEqual([`${table}/p=1/old`]);
    expect(await files(`${table}/`, { daemon: daemon.address })).toEqual([`${table}/p=1/old`]);
    const direct = await ls(env, table, '--json');
    expect(direct.stderr).toMatch(/^The list omits job node-/);
    expect(JSON.parse(direct.stdout)).toMatchObject({ uri: `${table}/p=1/old`, size: 3 });
    expect(await ls({}, table, '--json', '--daemon', daemon.address)).toEqual(direct);
    await expect(files('s3://other/t', { daemon: daemon.address })).rejects.toMatchObject({
      reason: 'OUTSIDE_ROOTS',
    });

    release();
    await overwrite;
    expect(await files(table, { store })).toEqual([`${table}/p=2/new`]);
  });

  it('credentials that can only read one prefix are enough, and ls warns if they miss the staging root', async () => {
    const s3 = await S3Double.start({ buckets: ['lake'], policy: prefixPolicy('lake', 'team/') });
    onTestFinished(() => s3.stop());
    const env = {
      ...bucket.env,
      AWS_ENDPOINT_URL: s3.endpoint,
      AWS_REGION: s3.region,
      AWS_ACCESS_KEY_ID: s3.accessKey,
      AWS_SECRET_ACCESS_KEY: s3.secretKey,
    };
    const table = 's3://lake/team/t';
    const allowReading = (prefix: string): void => {
      s3.options.policy = prefixPolicy('lake', prefix).map((statement) => ({
        ...statement,
        Action: ['s3:GetObject', 's3:ListBucket'],
      }));
    };
    await startCommand(['publish', disk.directoryWith({ a: 'a' }), table], env).result;
    allowReading('team/');
    expect(await ls(env, table)).toEqual({ code: 0, stdout: `${table}/a\n`, stderr: '' });
    expect((await ls(env, table, '--staging', 's3://lake/team/.commitbridge')).stderr).toContain(
      'No job state',
    );
    allowReading('team/t/');
    expect((await ls(env, table)).stderr).toContain('the list may include part of a job');
    allowReading('other/');
    expect(await ls(env, table)).toMatchObject({ code: 1, stdout: '' });
  });
});

describe('on a disk', () => {
  it.each(['private', 'shared'])('ls finds a %s staging root, and prints plain paths', async (kind) => {
    const table = join(disk.home, kind, 't');
    if (kind === 'shared') mkdirSync(join(table, '../.commitbridge/jobs'), { recursive: true });
    const env = { XDG_STATE_HOME: join(disk.home, `${kind}-state`) };
    await startCommand(['publish', disk.directoryWith({ 'p=a%20b/x': 'x' }), table], env).result;
    expect(await ls(env, `file://${table}`)).toEqual({ code: 0, stdout: `${table}/p=a%20b/x\n`, stderr: '' });
  });

  it('ls creates nothing', async () => {
    const directory = disk.directoryWith({});
    expect(await ls(disk.env, join(directory, 'missing'))).toMatchObject({ code: 0, stdout: '' });
    expect([readdirSync(directory), existsSync(disk.env.XDG_STATE_HOME)]).toEqual([[], false]);
  });

  it('ls warns about a staging root that it cannot use', async () => {
    const lake = disk.directoryWith({ 't/a': 'a', '.commitbridge/jobs/.staging-root': '' });
    const state = join(lake, '.commitbridge');
    chmodSync(lake, 0o777);
    // Only root can give a directory away, and only other users can be locked out.
    if (process.getuid?.() === 0) chownSync(state, 1234, 1234);
    else chmodSync(state, 0);
    onTestFinished(() => chmodSync(state, 0o700));
    expect((await ls(disk.env, join(lake, 't'))).stderr).toContain(`${state}/jobs was ignored`);
  });

  it('a program gets exact names from ls, or an error if a name has a line break', async () => {
    const table = disk.directoryWith({ 'p=1/a\u200fb': '', 'p=2/a\nb': '' });
    expect((await ls(disk.env, `${table}/p=1`)).stdout).toBe(`${table}/p=1/a\u200fb\n`);
    expect(await ls(disk.env, table)).toMatchObject({ code: 1, stdout: '' });
  });

  it('files() refuses a file and an option of jobs, and lists an empty directory', async () => {
    const table = disk.directoryWith({ a: 'data' });
    await expect(files(`${table}/a`)).rejects.toThrow(/is a file/);
    await expect(files(table, { signal: undefined } as object)).rejects.toThrow(/not an option of files/);
    expect(await files(disk.directoryWith({}))).toEqual([]);
  });

  it('a symbolic link is refused, because its size is not that of the data', async () => {
    const table = disk.directoryWith({ a: 'data' });
    symlinkSync('a', join(table, 'b'));
    await expect(files(table)).rejects.toMatchObject({ reason: 'UNSUPPORTED' });
  });

  it('a slow reader of the output of ls gets every file', async () => {
    const names = Array.from({ length: 500 }, (_, index) => [String(index).padStart(250, 'x'), ''] as const);
    const table = disk.directoryWith(Object.fromEntries(names));
    const script = '"$@" | { read first; sleep 2.5; wc -l; }';
    const { stdout } = await start(
      'sh',
      ['-c', script, 'sh', process.execPath, mainFile, 'ls', table],
      disk.env,
    ).result;
    expect(Number(stdout)).toBe(499);
  });
});
