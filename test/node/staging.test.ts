import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { intentKey } from '../../src/core/queue/layout.js';
import { intentFor } from '../../src/core/queue/rules.js';
import { parseToken } from '../../src/core/ids.js';
import { parseUri } from '../../src/core/uri.js';
import { runJob, runTask } from '../../src/index.js';
import { prefixPolicy, Refusal, S3Double } from '../support/s3-double/index.js';
import { repoRoot } from '../support/servers/index.js';
import { digests, Disk, mainFile, serve, start, startCommand, type Result, type Variables } from './lakes.js';

const disk = new Disk();
const files = { small: 'a', medium: randomBytes(40_000) };
const source = disk.directoryWith(files);

async function succeeded(running: Promise<Result>): Promise<Result> {
  const result = await running;
  expect(result.code, result.stderr + result.stdout).toBe(0);
  return result;
}

/** Leaves a job with a committed task and an open upload, and returns its token. */
async function abandonJob(table: string, env: Variables): Promise<string> {
  const program = `
    import { writeSync } from 'node:fs';
    import { runJob, runTask } from ${JSON.stringify(join(repoRoot, 'dist/index.js'))};
    await runJob(process.argv[1], async (job) => {
      await runTask(job.task(0), (task) => task.writeFile('lost', Buffer.alloc(40_000)));
      writeSync(1, job.token);
      process.kill(process.pid, 'SIGKILL');
    });`;
  const { stdout, stderr } = await start(process.execPath, ['--input-type=module', '-e', program, table], env)
    .result;
  // The first writer with rights on one prefix is warned of the staging root that it creates.
  expect(stderr).toMatch(/^$|^.*CommitbridgeWarning.*\n.*Created the staging root.*\n(\(Use .*\n)?$/);
  return stdout;
}

describe('writers with rights on one prefix of a bucket', () => {
  const table = 's3://lake/team/db/t';
  const policy = prefixPolicy('lake', 'team/');
  let s3: S3Double;
  let env: Variables;
  const run = (...args: string[]): Promise<Result> => startCommand(args, env).result;
  const keys = (): string[] => s3.memory.objects('lake').map(({ key }) => key);
  const published = (): string[] => keys().flatMap((key) => /^team\/db\/t\/([^.].*)/.exec(key)?.[1] ?? []);
  const stagingOfEachJob = (): string[] =>
    keys().flatMap((key) => /^(.*)\/[^/]+\/0\/job\.json$/.exec(key)?.[1] ?? []);

  beforeEach(async () => {
    s3 = await S3Double.start({ buckets: ['lake'], policy });
    env = {
      AWS_ENDPOINT_URL: s3.endpoint,
      AWS_REGION: s3.region,
      AWS_ACCESS_KEY_ID: s3.accessKey,
      AWS_SECRET_ACCESS_KEY: s3.secretKey,
      AWS_EC2_METADATA_DISABLED: 'true',
    };
  });
  afterEach(() => s3.stop());

  it('publish and the other commands need no configuration, and a writer with all rights joins their queue', async () => {
    await succeeded(run('publish', source, table, '--dry-run'));
    expect(keys()).toEqual([]);
    await succeeded(run('publish', disk.directoryWith({ old: 'a' }), table));
    await succeeded(run('publish', source, table, '--mode', 'overwrite'));
    expect(published()).toEqual(['_SUCCESS', 'medium', 'small']);
    expect((await succeeded(run('jobs', 'list', table))).stdout).toContain(table);
    await succeeded(run('check', table));
    s3.options.policy = undefined;
    await succeeded(run('publish', source, table));
    expect(stagingOfEachJob()).toEqual(Array(3).fill('team/.commitbridge/jobs'));
  });

  it.each([
    [undefined, 'team/.commitbridge/jobs'],
    ['s3://lake/team/.state', 'team/.state'],
  ])(
    'a Node job with the staging option %s keeps its state in %s, where its tasks find it',
    async (staging, expected) => {
      const credentials = { accessKeyId: s3.accessKey, secretAccessKey: s3.secretKey };
      const store = { endpoint: s3.endpoint, region: s3.region, credentials };
      await runJob(table, { store, staging }, async (job) => {
        job.add(await runTask(job.task(0), { store }, (task) => task.writeFile('medium', files.medium)));
      });
      expect([published(), stagingOfEachJob()]).toEqual([['_SUCCESS', 'medium'], [expected]]);
    },
  );

  it('a job at the top of the bucket is still found after a nearer staging root has appeared', async () => {
    s3.options.policy = undefined;
    const token = await abandonJob(table, env);
    s3.options.policy = [
      ...policy,
      { Action: 's3:ListBucket', Resource: '*' },
      { Action: 's3:GetObject', Resource: '*' },
    ];
    await succeeded(run('publish', source, table));
    expect(stagingOfEachJob()).toEqual(['.commitbridge/jobs', 'team/.commitbridge/jobs']);
    expect(s3.memory.uploads('lake')).toHaveLength(1);
    s3.options.policy = undefined;
    await succeeded(run('jobs', 'abort', token, table));
    expect(s3.memory.uploads('lake')).toEqual([]);
    const apart = await succeeded(run('publish', source, table, '--staging', 's3://lake/.commitbridge/jobs'));
    expect(apart.stderr).toContain('other writers there may use s3://lake/team/.commitbridge/jobs');
  });

  it('tools for the whole bucket neither abort the uploads of a team nor overwrite outside its queue', async () => {
    await abandonJob(table, env);
    s3.options.policy = undefined;
    const { stdout } = await succeeded(run('uploads', 'list', 's3://lake', '--json'));
    expect(stdout).toContain('"isOfRunningJob":true');
    const daemon = await serve('s3://lake', env);
    try {
      const overwrite = (uri: string): Promise<unknown> =>
        runJob(uri, { daemon: daemon.address, conflictMode: 'replace' }, (job) => job.writeFile('a', 'a'));
      await expect(overwrite(table)).rejects.toThrow(
        'use the staging root s3://lake/team/.commitbridge/jobs',
      );
      await overwrite('s3://lake/other/t');
    } finally {
      await daemon.stop();
    }
  });

  it('a writer warns of a commit to its table in a staging root that it can only list', async () => {
    const intent = intentFor(parseUri(table, 'table'), false);
    const key = intentKey('.commitbridge/jobs', { token: parseToken('dead'), jobAttempt: 0 }, intent, 'a');
    await s3.memory.put({ bucket: 'lake', key }, new Uint8Array(), {});
    s3.options.policy = [...policy, { Action: 's3:ListBucket', Resource: '*' }];
    expect((await succeeded(run('publish', source, table))).stderr).toContain(
      'Job dead has an unfinished commit',
    );
  });

  it('with rights on the table only, an overwrite keeps the state inside it and warns', async () => {
    s3.options.policy = prefixPolicy('lake', 'team/db/t/');
    const { stderr } = await succeeded(run('publish', source, table, '--mode', 'overwrite'));
    expect(stderr).toContain('Job state is kept inside the destination');
    expect(stagingOfEachJob()).toEqual(['team/db/t/.commitbridge/jobs']);
  });

  it('a denial names the denied key and the staging option', async () => {
    const { code, stderr } = await run('publish', source, 's3://lake/other/t');
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/denied: lake\/\.commitbridge\/jobs\/.*--staging/),
    ]);
  });

  it.each([
    ['before', 'list'],
    ['before', 'put'],
    ['after', 'put'],
  ] as const)('the search does not guess if the store fails %s a %s', async (when, failing) => {
    s3.options[when] = ({ kind, key, query }) => {
      if (kind === failing && (query.get('prefix') ?? key).startsWith('team/.'))
        throw new Refusal(503, 'SlowDown');
    };
    const { stderr } = await run('publish', source, table, '--set', 'retry.attempts=1');
    expect(stderr).toContain('STORE_UNAVAILABLE');
    expect(keys().filter((key) => key !== 'team/.commitbridge/jobs/.staging-root')).toEqual([]);
  });
});

describe('writers on a disk', () => {
  let lake: string;
  let staging: string;
  let table: string;
  const run = (...args: string[]): Promise<Result> => succeeded(startCommand(args, disk.env).result);
  const jobsIn = (directory: string): string[] =>
    existsSync(directory) ? readdirSync(directory).filter((name) => !/^[.~]/.test(name)) : [];

  function configWith(...roots: object[]): string {
    const file = join(disk.directoryWith({}), 'config.json');
    writeFileSync(
      file,
      JSON.stringify({
        stores: { main: { type: 'file' } },
        roots: roots.map((root) => ({ store: 'main', ...root })),
      }),
    );
    return file;
  }

  beforeEach(() => {
    lake = disk.directoryWith({});
    staging = join(lake, '.commitbridge/jobs');
    table = disk.directoryWith({}, join(lake, 'db/t'));
  });

  it('nested configured roots and a default publish share one staging root, and earlier jobs are still ended', async () => {
    const token = await abandonJob(table, disk.env);
    await run(
      'publish',
      source,
      table,
      '--config',
      configWith({ uri: `file://${lake}` }, { uri: `file://${lake}/db` }),
    );
    await run('publish', source, table, '--mode', 'overwrite');
    expect(jobsIn(staging)).toHaveLength(2);
    expect(await disk.openUploads(table)).toBe(1);
    expect((await run('gc', table, '--older-than', '0s', '--yes')).stdout).toContain(token);
    expect(await disk.openUploads(table)).toBe(0);
    expect(await disk.read(table)).toEqual(digests({ ...files, _SUCCESS: '' }));
  });

  it('an inner root keeps the staging root that it has, and check warns of the two queues', async () => {
    mkdirSync(join(lake, 'db/.commitbridge/jobs'), { recursive: true });
    const { stdout } = await run(
      'check',
      '--config',
      configWith({ uri: `file://${lake}` }, { uri: `file://${lake}/db` }),
    );
    expect(stdout).toMatch(/^warn .*other writers: .*db\/\.commitbridge\/jobs/m);
    expect(stdout).toMatch(/G6: weaker .*another staging root/);
  });

  it('users of a team directory share a staging root, unless their umask would lock the others out', async () => {
    chmodSync(lake, 0o2775);
    const publishAs = (user: string, umask: string): Promise<Result> => {
      // Two simultaneous appends of the same names may refuse each other. Overwrites wait for each other.
      const command = [process.execPath, mainFile, 'publish', source, table, '--mode', 'overwrite'];
      const env = { XDG_STATE_HOME: join(disk.home, user) };
      return succeeded(start('sh', ['-c', `umask ${umask}; exec "$@"`, 'sh', ...command], env).result);
    };
    await Promise.all([publishAs('alice', '002'), publishAs('bob', '007')]);
    expect((await publishAs('carol', '022')).stderr).toContain(`may use file://${staging}`);
    expect(jobsIn(staging)).toHaveLength(2);
  });

  it('a staging root behind a symbolic link is not trusted', async () => {
    symlinkSync(disk.directoryWith({ 'jobs/.keep': '' }), join(lake, '.commitbridge'));
    await run('publish', source, table);
    expect(jobsIn(staging)).toEqual([]);
  });
});
