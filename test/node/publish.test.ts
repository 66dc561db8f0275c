import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { runInProcess } from '../support/daemon/command.js';
import {
  Bucket,
  digests,
  Disk,
  mainFile,
  serve,
  start,
  startCommand,
  type Files,
  type Result,
} from './lakes.js';

const disk = new Disk();
const bucket = new Bucket();
afterEach(() => bucket.observer.clearRules());

const run = (...args: string[]): Promise<Result> => runInProcess(args, disk.env);
const linesOf = ({ stdout }: Result): unknown[] =>
  stdout
    .trim()
    .split('\n')
    .map((line): unknown => JSON.parse(line));

function runOnS3(...args: string[]): Promise<Result> {
  const { endpoint, ...store } = bucket.store;
  return run(...args, '--endpoint-url', endpoint, '--set', `stores.main=${JSON.stringify(store)}`);
}

describe.each([
  ['a disk', disk, run],
  ['S3', bucket, runOnS3],
])('publish to %s', (_name, lake, command) => {
  it('`publish` can append, preview an overwrite without changing anything, and overwrite', async () => {
    const table = lake.newTable();
    const first = { 'day=1/a b+%41&é?#.csv': 'a', 'day=2/b': randomBytes(50_000), '.hidden': 'h', empty: '' };
    const appended = await command('publish', disk.directoryWith(first), table, '--json');
    expect([appended.code, appended.stderr]).toEqual([0, '']);
    expect(linesOf(appended)).toMatchObject([{ dryRun: false, files: 4, bytes: 50_002, skipped: 0 }]);

    const second = { 'day=1/c': 'c' };
    const overwrite = ['publish', disk.directoryWith(second), table, '--mode', 'overwrite'];
    expect(
      linesOf(await command(...overwrite, '--scope', 'partitions', '--dry-run', '--json')),
    ).toMatchObject([
      { action: 'upload', path: 'day=1/c', bytes: 1 },
      { action: 'delete', path: 'day=1/a b+%41&é?#.csv' },
      { dryRun: true, files: 1, deleted: 1 },
    ]);
    expect(await lake.read(table)).toEqual(digests({ ...first, _SUCCESS: '' }));

    expect((await command(...overwrite)).stdout).toMatch(/^Published 1 file \(1 B\) to \S+\n$/);
    expect(await lake.read(table)).toEqual({ ...second, '.hidden': 'h', _SUCCESS: '' });
  });

  it('`publish --partition` replaces exactly those partitions, and its dry run agrees', async () => {
    const table = lake.newTable();
    await command(
      'publish',
      disk.directoryWith({ 'day=1/a': 'a', 'day=2/h=1/b': 'b', 'day=3/c': 'c' }),
      table,
    );
    const backfill = (files: Files, ...flags: string[]) =>
      command(
        'publish',
        disk.directoryWith(files),
        table,
        '--partition=day=1',
        '--partition=day=2',
        ...flags,
      );
    expect(linesOf(await backfill({ 'day=1/n': 'n' }, '--dry-run', '--json'))).toMatchObject([
      { action: 'upload', path: 'day=1/n' },
      { action: 'delete', path: 'day=1/a' },
      { action: 'delete', path: 'day=2/h=1/b' },
      { deleted: 2 },
    ]);
    for (const flags of [['--dry-run'], []])
      expect((await backfill({ 'day=3/n': 'n' }, ...flags)).stderr).toContain(
        'their directory to --partition,',
      );
    expect((await backfill({ 'day=1/n': 'n' }, '--mode=append')).stderr).toContain('but --mode is append');
    await backfill({ 'day=1/n': 'n' });
    expect(await lake.read(table)).toEqual({ 'day=1/n': 'n', 'day=3/c': 'c', _SUCCESS: '' });
  });

  it.each(['append', 'overwrite', 'fail'])(
    'a repeated `publish` with a key changes nothing in mode %s',
    async (mode) => {
      const table = lake.newTable();
      const publish = (name: string, ...flags: string[]) =>
        command(
          'publish',
          disk.directoryWith({ [name]: name }),
          table,
          '--mode',
          mode,
          '--idempotency-key',
          'day 1',
          ...flags,
        );
      const first = JSON.parse((await publish('a', '--json')).stdout) as { token: string };
      expect(first).toMatchObject({ files: 1, alreadyCommitted: false });
      expect(await publish('b')).toEqual({
        code: 0,
        stdout: expect.stringContaining(`Already committed: job ${first.token}`),
        stderr: '',
      });
      expect(linesOf(await publish('b', '--dry-run', '--json'))).toMatchObject([
        { files: 0, alreadyCommitted: true, committedBy: first.token },
      ]);
      expect(await lake.read(table)).toEqual({ a: 'a', _SUCCESS: '' });
    },
  );

  it('`publish` in conflict mode "fail" exits with code 3 if data exists, and keeps the old _SUCCESS', async () => {
    const table = lake.newTable();
    const publish = (name: string) =>
      command('publish', disk.directoryWith({ [name]: name }), table, '--mode', 'fail');
    expect([(await publish('a')).code, (await publish('b')).code]).toEqual([0, 3]);
    expect(await lake.read(table)).toEqual({ a: 'a', _SUCCESS: '' });
  });

  it('`publish` in mode "fail" keeps the old _SUCCESS if one of its partitions holds data', async () => {
    const table = lake.newTable();
    const publish = async (path: string) => {
      const source = disk.directoryWith({ [path]: 'x' });
      return (await command('publish', source, table, '--mode', 'fail', '--scope', 'partitions')).code;
    };
    expect([await publish('d=1/a'), await publish('d=2/a'), await publish('d=1/b')]).toEqual([0, 0, 3]);
    expect(await lake.read(table)).toEqual({ 'd=1/a': 'x', 'd=2/a': 'x', _SUCCESS: '' });
  });
});

it('`publish` in mode "fail" lists files only in the partitions that it writes', async () => {
  const table = bucket.newTable();
  const since = bucket.observer.lastSeq;
  const source = disk.directoryWith({ 'd=1/a': 'a' });
  expect((await runOnS3('publish', source, table, '--mode', 'fail', '--scope', 'partitions')).code).toBe(0);
  const listed = bucket.observer.select({ kind: 'list', key: /^table-\d+\/(?!\.commitbridge)/ }, since);
  // The search for other spellings of `d=1` reads only the names of the partitions.
  expect(listed.filter(({ prefix }) => !prefix?.includes('/d=1/'))).toMatchObject([
    { target: expect.stringContaining('delimiter=%2F') },
  ]);
  expect(listed.length).toBeGreaterThan(1);
});

it('the rerun of an empty overwrite, and its dry run, keep what was appended since', async () => {
  const table = disk.newTable();
  const empty = [disk.directoryWith({}), table, '--mode=overwrite', '--allow-empty', '--idempotency-key=k'];
  expect(await run('publish', ...empty)).toMatchObject({ code: 0 });
  await run('publish', disk.directoryWith({ a: 'a' }), table);
  for (const more of [['--dry-run'], []])
    expect((await run('publish', ...empty, ...more)).stdout).toContain('Already committed');
  expect(await disk.read(table)).toMatchObject({ a: 'a' });
});

it.each([[['']], [[' ']], [[]], [['--json']], [['', '--dry-run']], [['k'.repeat(1_025)]]])(
  '`publish` rejects a missing, empty or oversized key (%#)',
  async (rest) => {
    const table = disk.newTable();
    const { code, stderr } = await run(
      'publish',
      disk.directoryWith({ a: 'a' }),
      table,
      '--idempotency-key',
      ...rest,
    );
    expect([code, stderr, existsSync(table)]).toEqual([2, expect.stringMatching(/idempotency.key/), false]);
  },
);

it('`publish` warns if only this user’s reruns can find its key', async () => {
  const publish = (...flags: string[]) =>
    startCommand(
      ['publish', disk.directoryWith({ a: 'a' }), disk.newTable(), '--idempotency-key=k', ...flags],
      disk.env,
    ).result;
  expect(await publish()).toMatchObject({ code: 0, stderr: expect.stringContaining('private staging root') });
  expect(await publish('--staging', disk.directoryWith({}))).toMatchObject({ code: 0, stderr: '' });
});

it('a dry run names each deleted file once, also in nested partitions', async () => {
  const table = disk.directoryWith({ top: '', 'a/old': '', 'a/b/old': '', 'kept/old': '' }, disk.newTable());
  const source = disk.directoryWith({ new: '', 'a/new': '', 'a/b/new': '' });
  const { stdout } = await run(
    'publish',
    source,
    table,
    '--mode=overwrite',
    '--scope=partitions',
    '--dry-run',
  );
  expect(stdout.match(/(?<=^delete ).*/gm)?.toSorted()).toEqual(['a/b/old', 'a/old', 'top']);
});

it('Ctrl-C during the cleanup of a published job does not change the exit code', async () => {
  const cleanup = bucket.observer.holdBefore({
    kind: ['delete', 'delete_many'],
    key: /^$|\/publish-[^/]+\//,
  });
  const { child, result } = start(
    process.execPath,
    [mainFile, 'publish', disk.directoryWith({ a: 'a' }), bucket.newTable()],
    bucket.env,
  );
  await Promise.all([cleanup.held, once(child.stdout!, 'data')]);
  child.kill('SIGINT');
  await Promise.race([once(child.stderr!, 'data'), result]);
  cleanup.release();
  expect(await result).toMatchObject({ code: 0, stderr: expect.stringContaining('The job has ended') });
});

describe('an overwrite of partitions', () => {
  const old = { top: 'old', 'y=1/m=1/a': 'old', 'y=1/m=2/a': 'old', 'y=2/m=1/a': 'old' };
  const overwrite = (files: Files, table: string): Promise<Result> =>
    run('publish', disk.directoryWith(files), table, '--mode', 'overwrite', '--scope', 'partitions');

  it.each(['y=1/.DS_Store', 'y=2/_SUCCESS', '.gitignore', 'y=1/_metadata', 'y=1/README'])(
    '`publish` does not empty a directory that gets only the side file %s',
    async (hidden) => {
      const table = disk.directoryWith(old, disk.newTable());
      const files = { 'y=1/m=2/b': 'new', [hidden]: '' };
      const options = ['--mode', 'overwrite', '--scope', 'partitions', '--dry-run'];
      const { stdout } = await run('publish', disk.directoryWith(files), table, ...options);
      expect(stdout.match(/^delete .*/gm)).toEqual(['delete y=1/m=2/a']);
      expect((await overwrite(files, table)).code).toBe(0);
      expect(await disk.read(table)).toEqual({ ...old, 'y=1/m=2/a': undefined, ...files, _SUCCESS: '' });
    },
  );

  it('`publish` accepts hidden files next to data files and in hidden directories', async () => {
    const table = disk.directoryWith(old, disk.newTable());
    const files = { 'y=1/m=2/b': 'new', 'y=1/m=2/_SUCCESS': '', '_logs/.keep': '' };
    await overwrite(files, table);
    expect(await disk.read(table)).toEqual({ ...old, 'y=1/m=2/a': undefined, ...files, _SUCCESS: '' });
  });
});

describe('a job that its setup rejects', () => {
  it.each([
    ['a header on a disk', run, '', ['--content-type', 'text/csv'], /does not support object headers/],
    [
      'an append with a manifest on a disk',
      run,
      '',
      ['--manifest'],
      /--manifest works only if --mode is replace/,
    ],
    ['an append to a file', run, '/old', [], /it is a file/],
    ['a comma in a tag on S3', runOnS3, '', ['--tag', 'a=b,c'], /does not allow ","/],
  ])('a dry run fails like the real run for %s', async (_name, command, suffix, options, message) => {
    const table = command === run ? disk.directoryWith({ old: 'old' }, disk.newTable()) : bucket.newTable();
    const publish = ['publish', disk.directoryWith({ a: 'a' }), table + suffix, ...options];
    const real = await command(...publish);
    expect(real.stderr).toMatch(message);
    expect(await command(...publish, '--dry-run')).toEqual(real);
  });
});

describe('a wrong destination', () => {
  it('`publish` refuses to overwrite a whole bucket', async () => {
    const [source, table] = [disk.directoryWith({ a: 'a' }), bucket.newTable()];
    await runOnS3('publish', source, table);
    const { code, stderr } = await runOnS3('publish', source, 's3://lake/', '--mode', 'overwrite');
    expect([code, stderr]).toEqual([2, expect.stringMatching(/--force/)]);
    expect(await bucket.read(table)).toEqual({ a: 'a', _SUCCESS: '' });
  });

  it('`publish` overwrites the home directory only with --force', async () => {
    const home = disk.directoryWith({ old: 'old' }, disk.newTable());
    const overwrite = ['publish', disk.directoryWith({ a: 'a' }), home, '--mode', 'overwrite'];
    const env = { ...disk.env, HOME: home };
    expect([(await runInProcess(overwrite, env)).code, await disk.read(home)]).toEqual([2, { old: 'old' }]);
    await runInProcess([...overwrite, '--force'], env);
    expect(await disk.read(home)).toEqual({ a: 'a', _SUCCESS: '' });
  });

  it('`publish` rejects a destination whose real path is not UTF-8', async () => {
    const parent = disk.directoryWith({});
    const latin1 = Buffer.from(`${parent}/caf\xe9`, 'latin1');
    mkdirSync(latin1);
    symlinkSync(latin1, join(parent, 'link'));
    const { code, stderr } = await run('publish', disk.directoryWith({ a: 'a' }), join(parent, 'link/t'));
    expect([code, stderr, readdirSync(parent).length]).toEqual([2, expect.stringMatching(/not UTF-8/), 2]);
  });

  it('a dry run of `publish` fails if the destination bucket does not exist', async () => {
    const { code, stderr } = await runOnS3(
      'publish',
      disk.directoryWith({ a: 'a' }),
      's3://missing/t',
      '--dry-run',
    );
    expect([code, stderr]).toEqual([1, expect.stringMatching(/BUCKET_NOT_FOUND/)]);
  });
});

describe('the source directory', () => {
  const problems: [string, RegExp, (source: string, table: string) => void][] = [
    ['a dangling link', /target does not exist/, (source) => symlinkSync('nowhere', join(source, 'x'))],
    ['a link cycle', /directory that contains it/, (source) => symlinkSync('.', join(source, 'x'))],
    [
      'a link into the destination',
      /inside the destination/,
      (source, table) => symlinkSync(table, join(source, 'x')),
    ],
    ['a named pipe', /not a regular file/, (source) => void execFileSync('mkfifo', [join(source, 'x')])],
    [
      'a name that is not UTF-8',
      /not UTF-8/,
      (source) => writeFileSync(Buffer.from(`${source}/caf\xe9`, 'latin1'), ''),
    ],
    [
      'a control character',
      /\\u001b\[2J\\u009b".*control character/,
      (source) => writeFileSync(join(source, '\x1b[2J\u009b'), ''),
    ],
  ];

  it.each(problems)(
    '`publish` rejects a source directory with %s before it touches the destination',
    async (_name, message, spoil) => {
      const old = { old: 'old', _SUCCESS: '' };
      const [source, table] = [disk.directoryWith({ a: 'a' }), disk.directoryWith(old, disk.newTable())];
      spoil(source, table);
      const { code, stderr } = await run('publish', source, table, '--mode', 'overwrite');
      expect([code, stderr]).toEqual([2, expect.stringMatching(message)]);
      expect(await disk.read(table)).toEqual(old);
    },
  );

  it('`publish` rejects a source directory that contains the destination or is inside it', async () => {
    const outer = disk.directoryWith({ 'inner/a': 'a' });
    expect((await run('publish', outer, join(outer, 'new'))).stderr).toMatch(/contains the destination/);
    expect((await run('publish', join(outer, 'inner'), outer)).stderr).toMatch(/inside the destination/);
  });

  it('a source directory without data files empties the destination only with --allow-empty', async () => {
    const table = disk.directoryWith({ old: 'old' }, disk.newTable());
    const overwrite = ['publish', disk.directoryWith({ '.DS_Store': '' }), table, '--mode', 'overwrite'];
    expect([(await run(...overwrite)).code, await disk.read(table)]).toEqual([3, { old: 'old' }]);
    await run(...overwrite, '--allow-empty', '--skip-hidden');
    expect(await disk.read(table)).toEqual({ _SUCCESS: '' });
  });

  it('`publish` follows symlinks in the source, and skips _SUCCESS and checksum files', async () => {
    const [source, table] = [
      disk.directoryWith({ a: 'a', '.a.crc': 'crc', _SUCCESS: 'old' }),
      disk.newTable(),
    ];
    symlinkSync(disk.directoryWith({ b: 'b' }), join(source, 'linked'));
    const { stderr } = await run('publish', source, table);
    expect(stderr).toMatch(/^Skipping (?=.*"_SUCCESS")(?=.*"\.a\.crc")/);
    expect(await disk.read(table)).toEqual({ a: 'a', 'linked/b': 'b', _SUCCESS: '' });
  });

  it.each([
    ['a file grows while it is read', /\/file$/, 'file', /file" changed during the upload/],
    ['a file appears after the scan', /job\.json$/, 'new', /source-\d+" changed during the upload/],
  ])('`publish` publishes nothing if %s', async (_name, key, changed, message) => {
    const [source, table] = [disk.directoryWith({ file: randomBytes(50_000) }), bucket.newTable()];
    bucket.observer.on({ key, times: 1 }, () => {
      appendFileSync(join(source, changed), 'more');
    });
    const { code, stderr } = await runOnS3('publish', source, table);
    expect([code, stderr]).toEqual([1, expect.stringMatching(message)]);
    expect([await bucket.read(table), await bucket.openUploads(table)]).toEqual([{}, 0]);
  });

  it('`publish` escapes Unicode bidirectional overrides when it prints file names', async () => {
    const { stdout } = await run(
      'publish',
      disk.directoryWith({ 'a\u202eb': '' }),
      disk.newTable(),
      '--dry-run',
    );
    expect(stdout).toMatch(/^upload a\\u202eb\n/);
  });
});

describe('a root in place of a configuration file', () => {
  it('given only a directory, `serve`, `publish` and `jobs` share job state that is stored outside that directory', async () => {
    const lake = join(disk.home, 'served');
    const source = disk.directoryWith({ a: 'a' });
    const daemon = await serve(lake, disk.env);
    try {
      expect((await run('publish', source, `${lake}/one`, '--daemon', daemon.address)).code).toBe(0);
      expect((await run('publish', source, disk.newTable(), '--daemon', daemon.address)).stderr).toMatch(
        /OUTSIDE_ROOTS/,
      );
    } finally {
      await daemon.stop();
    }
    await run('publish', source, `${lake}/two`);
    expect(linesOf(await run('jobs', 'list', lake, '--json'))).toMatchObject([
      { destination: `file://${lake}/two`, state: 'done' },
      { destination: `file://${lake}/one`, state: 'done' },
    ]);
    expect(Object.keys(await disk.read(lake)).sort()).toEqual([
      'one/_SUCCESS',
      'one/a',
      'two/_SUCCESS',
      'two/a',
    ]);
  });

  it('`check` and `uploads` accept an S3 URI instead of a config file', async () => {
    expect((await runOnS3('check', 's3://lake/checked')).stdout).toMatch(/^ok .*: jobs: /m);
    expect((await runOnS3('uploads', 'list', 's3://lake')).code).toBe(0);
  });

  it('`gc` with an S3 URI does not abort a job that writes elsewhere in the bucket', async () => {
    const table = bucket.newTable();
    const hold = bucket.observer.holdBefore({ kind: 'part', key: /\/file$/ });
    const publishing = runOnS3('publish', disk.directoryWith({ file: randomBytes(50_000) }), table);
    await hold.held;
    expect((await runOnS3('gc', bucket.newTable(), '--older-than', '0s', '--yes')).code).toBe(0);
    hold.release();
    expect(await publishing).toMatchObject({ code: 0 });
  });

  it('a URI with a single slash (s3:/…) is rejected and creates no local directory', async () => {
    const { code, stderr } = await run('publish', disk.directoryWith({ a: 'a' }), 's3:/lake/table');
    expect([code, stderr, existsSync('s3:')]).toEqual([2, expect.stringMatching(/two slashes/), false]);
  });
});

describe('at a terminal', () => {
  async function atTerminal(...args: string[]): Promise<string> {
    const program = 'import pty, sys; pty.spawn(sys.argv[1:])';
    return (await start('python3', ['-c', program, process.execPath, mainFile, ...args], disk.env).result)
      .stdout;
  }

  it('`serve` without arguments prints an example on a terminal', async () => {
    expect(await atTerminal('serve')).toMatch(/^No root was given[^{]*commitbridge serve s3:\/\/my-bucket/);
  });

  it('on a terminal, `publish` shows a progress bar and logs are plain text', async () => {
    const output = await atTerminal(
      'publish',
      disk.directoryWith({ a: 'a' }),
      disk.newTable(),
      '--log-level',
      'debug',
    );
    expect(output).toContain('100% | 1/1 files');
    expect(output).toMatch(/\d\d:\d\d:\d\d info +job committed job=publish-/);
  });
});
