import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { Readable, type Writable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import {
  CommitbridgeError,
  runJob,
  runTask,
  type FileOptions,
  type FileWriter,
  type Job,
  type JobOptions,
  type JobWork,
} from '../../src/index.js';
import { errorBody } from '../support/observer/index.js';
import { Bucket, digests, Disk, serve, type Lake } from './lakes.js';

const disk = new Disk();
const bucket = new Bucket();
vi.stubEnv('XDG_STATE_HOME', disk.env.XDG_STATE_HOME);

/** Too large to go inline. */
const medium = randomBytes(40_000);
/** Two parts. */
const large = randomBytes(9 * 1024 * 1024);
const viaJson = <T>(value: T): T => JSON.parse(JSON.stringify(value)) as T;

let daemons: Awaited<ReturnType<typeof serve>>[];
beforeAll(async () => {
  daemons = await Promise.all([serve(`${disk.home}/lake`, disk.env), serve('s3://lake', bucket.env)]);
});
afterAll(async () => {
  await Promise.all(daemons.map(({ stop }) => stop()));
});
afterEach(() => bucket.observer.clearRules());

const onS3: [string, Lake, () => JobOptions][] = [
  ['S3 without a daemon', bucket, () => ({ store: bucket.store })],
  ['S3 through a daemon', bucket, () => ({ daemon: daemons[1]!.address })],
];
const setups: typeof onS3 = [
  ['a disk without a daemon', disk, () => ({})],
  ['a disk through a daemon', disk, () => ({ daemon: daemons[0]!.address })],
  ...onS3,
];

describe.each(setups)('runJob on %s', (_name, lake, options) => {
  it('replacePartitions replaces exactly those, and is never taken for unset', async () => {
    const table = lake.newTable();
    const write = (more: object, ...names: string[]): ReturnType<typeof runJob> =>
      runJob(table, { ...options(), ...more }, (job) =>
        Promise.all(names.map((name) => job.writeFile(name, 'x'))),
      );
    await write({}, 'day=1/a', 'day=2/b', 'day=3/c');
    for (const replacePartitions of [[], undefined, 'day=1']) {
      await expect(write({ conflictMode: 'overwrite', replacePartitions })).rejects.toMatchObject({
        reason: 'INVALID_FIELD',
      });
    }
    await write({ replacePartitions: ['day=1', 'day=2'] }, 'day=1/n');
    expect(await lake.read(table)).toEqual({ 'day=1/n': 'x', 'day=3/c': 'x', _SUCCESS: '' });
  });

  it('runJob reports its changes and paths, and keeps the shape of its result', async () => {
    const table = lake.newTable();
    const write = (...names: string[]): ReturnType<typeof runJob> =>
      runJob(table, { ...options(), conflictMode: 'replace' }, (job) =>
        Promise.all(names.map((name) => job.writeFile(name, 'x'))),
      );
    await write('a', 'b', 'p=1/c', 'p=1/d');
    const result = await write('z', 'p=é 2/y', 'a');
    expect(result.changes).toEqual({ added: 2, replaced: 1, deleted: 3 });
    expect(result.paths).toEqual(['a', 'p=é 2/y', 'z'].map((name) => `${table}/${name}`));
    expect(result.partitions).toEqual([{ directory: `${table}/p=é 2`, values: { p: 'é 2' } }]);
    expect(Object.keys(result)).toEqual(['token', 'destination', 'files', 'bytes']);
  });

  it('runJob publishes one of several runs with the same idempotency key', async () => {
    const table = lake.newTable();
    const keyed = { ...options(), conflictMode: 'replace', idempotencyKey: 'day 1' } as const;
    let committedBy = '';
    const overtaken = await runJob(table, keyed, async (job) => {
      await job.writeFile('slow', medium);
      ({ token: committedBy } = await runJob(table, keyed, (fast) => fast.writeFile('fast', 'f')));
    });
    const later = await runJob(table, keyed, () => expect.unreachable());
    for (const result of [overtaken, later])
      expect(result).toMatchObject({ files: 0, alreadyCommitted: true, committedBy });
    expect(await lake.read(table)).toEqual({ fast: 'f', _SUCCESS: '' });
  });

  it.each(['', undefined, null])('runJob rejects the idempotency key %j', async (key) => {
    const running = runJob(lake.newTable(), { ...options(), idempotencyKey: key! }, () => undefined);
    await expect(running).rejects.toMatchObject({ reason: 'INVALID_FIELD' });
  });

  it('runJob publishes files of all sizes only at commit, and only from task attempts passed to job.add()', async () => {
    const table = lake.newTable();
    const files = { empty: '', 'day=1/a b+%41é.csv': 'small', medium, large, task: 'second' };
    const published = await runJob(table, options(), async (job) => {
      const { large, task: _, ...others } = files;
      for (const [path, data] of Object.entries(others)) await job.writeFile(path, data);
      await pipeline(Readable.from([large.subarray(0, 10), large.subarray(10)]), job.open('large'));
      const task = viaJson(job.task(0));
      const taskOptions = { store: options().store };
      expect(JSON.stringify(task)).not.toContain(bucket.store.credentials.secretAccessKey);
      await runTask(task, taskOptions, (attempt) => attempt.writeFile('loser', medium));
      job.add(viaJson(await runTask(task, taskOptions, (attempt) => attempt.writeFile('task', 'second'))));
      expect(await lake.read(table)).toEqual({});
    });
    expect(published).toMatchObject({ files: 5, bytes: 11 + medium.length + large.length });
    expect(await lake.read(table)).toEqual(digests({ ...files, _SUCCESS: '' }));
    await expect.poll(() => lake.openUploads(table)).toBe(0);
  });

  it('runJob keeps the old data and leaves no open upload if the callback of an overwrite throws', async () => {
    const table = lake.newTable();
    await runJob(table, { ...options(), successMarker: false }, (job) => job.writeFile('old', 'old'));
    const error = new Error('the query failed');
    const running = runJob(table, { ...options(), conflictMode: 'replace' }, async (job) => {
      await job.writeFile('closed', medium);
      await new Promise((resolve) => job.open('open').write(large, resolve));
      expect(await lake.openUploads(table)).toBe(2);
      throw error;
    });
    await expect(running).rejects.toBe(error);
    expect(await lake.read(table)).toEqual({ old: 'old' });
    expect(await lake.openUploads(table)).toBe(0);
  });

  it('runJob replaces existing data in conflict mode "replace", and fails in mode "fail"', async () => {
    const table = lake.newTable();
    const write = (conflictMode: JobOptions['conflictMode'], path: string) =>
      runJob(table, { ...options(), conflictMode }, (job) => job.writeFile(path, path));
    await write('fail', 'first');
    await expect(write('fail', 'second')).rejects.toMatchObject({ reason: 'DESTINATION_EXISTS' });
    await write('replace', 'third');
    expect(await lake.read(table)).toEqual({ third: 'third', _SUCCESS: '' });
  });
});

describe.each(onS3)('runJob on %s', (_name, _lake, options) => {
  it('runJob resends a part if the store reports corruption or the response is lost', async () => {
    const table = bucket.newTable();
    const part = { kind: 'part', key: /\/file$/, times: 1 } as const;
    const rules = [
      bucket.observer.respond(part, 400, errorBody('BadDigest', 'damaged')),
      bucket.observer.respond(part, 400, errorBody('InvalidDigest', 'damaged')),
      bucket.observer.dropReply(part),
    ];
    await runJob(table, options(), (job) => job.writeFile('file', medium));
    expect(rules.map(({ applied }) => applied)).toEqual([1, 1, 1]);
    expect(await bucket.read(table)).toEqual(digests({ file: medium, _SUCCESS: '' }));
  });

  it('runJob fails if the store rejects a part, even if the program catches the error', async () => {
    const table = bucket.newTable();
    bucket.observer.respond({ kind: 'part', key: /\/file$/ }, 400, errorBody('InvalidRequest', 'rejected'));
    const running = runJob(table, options(), async (job) => {
      await job.writeFile('other', 'other');
      await job.writeFile('file', medium).catch(() => undefined);
    });
    await expect(running).rejects.toThrow(/InvalidRequest/);
    expect([await bucket.read(table), await bucket.openUploads(table)]).toEqual([{}, 0]);
  });
});

describe('a mistake in the program', () => {
  const brokenSource = async function* () {
    yield medium;
    throw new Error('the source broke');
  };
  const startWrites = (writer: FileWriter): void => {
    writer
      .writeFile('a', 'a')
      .then(() => writer.writeFile('b', 'b'))
      .catch(() => undefined);
  };
  const mistakes: [string, string, JobWork][] = [
    ['a stream that is never ended', 'INCOMPLETE_FILE', (job) => job.open('a').write('half')],
    ['a destroyed stream', 'INCOMPLETE_FILE', (job) => job.open('a').destroy()],
    [
      'a failed pipeline whose error is caught',
      'INCOMPLETE_FILE',
      (job) => pipeline(brokenSource, createGzip(), job.open('a')).catch(() => undefined),
    ],
    [
      'a stream that is shorter than its size',
      'INCOMPLETE_FILE',
      (job) => job.open('a', { size: 5 }).end('four'),
    ],
    [
      'a stream that is longer than its size',
      'INCOMPLETE_FILE',
      (job) => job.open('a', { size: 3 }).end('four'),
    ],
    [
      'a write to a finished stream',
      'INCOMPLETE_FILE',
      async (job) => {
        const file = job.open('a').end('first');
        await finished(file);
        file.write('second');
      },
    ],
    [
      'a task without a receipt',
      'MISSING_RECEIPT',
      (job) => runTask(job.task(0), (attempt) => attempt.writeFile('a', 'a')),
    ],
    [
      "another job's receipt",
      'INVALID_FIELD',
      async (job) => job.add({ ...(await runTask(job.task(0), () => undefined)), token: 'other' }),
    ],
    [
      'two files with one path',
      'DUPLICATE_KEY',
      (job) => Promise.all([job.writeFile('a', '1'), job.writeFile('a', '2')]),
    ],
    ['a path outside the destination', 'INVALID_FIELD', (job) => job.writeFile('../a', 'a')],
    [
      'an encoding as the options',
      'INVALID_FIELD',
      (job) => job.writeFile('a', 'aGk=', 'base64' as FileOptions),
    ],
    [
      'an unknown file option',
      'INVALID_FIELD',
      (job) => job.open('a', { encoding: 'latin1' } as FileOptions).end('é'),
    ],
    ['a loop of writes that is not awaited', 'ALREADY_ENDED', startWrites],
    [
      'a loop of writes that a task does not await',
      'ALREADY_ENDED',
      async (job) => job.add(await runTask(job.task(0), startWrites)),
    ],
  ];

  it.each(mistakes)(
    'an overwrite with a mistake (%s) fails with %s and keeps the old data',
    async (_name, reason, work) => {
      const table = disk.directoryWith({ old: 'old' }, disk.newTable());
      const error = await runJob(table, { conflictMode: 'replace' }, work).catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(CommitbridgeError);
      expect(error).toMatchObject({ reason });
      expect([await disk.read(table), await disk.openUploads(table)]).toEqual([{ old: 'old' }, 0]);
    },
  );

  it('an overwrite does not delete a file that the program wrote directly, bypassing the job', async () => {
    const table = disk.newTable();
    const running = runJob(table, { conflictMode: 'replace' }, () =>
      disk.directoryWith({ direct: 'new' }, table),
    );
    await expect(running).rejects.toThrow(/direct, which was written during the job/);
    expect(await disk.read(table)).toEqual({ direct: 'new' });
  });

  it('a job, its streams and its tasks reject output after the commit', async () => {
    let job!: Job;
    let file!: Writable;
    let task!: ReturnType<Job['task']>;
    await runJob(disk.newTable(), (running) => {
      job = running;
      file = job.open('a').end('a');
      task = job.task(0);
      job.skip(task);
    });
    const receipt = {
      token: job.token,
      task: task.name,
      attemptNumber: 0,
      attemptId: 'a',
      files: 0,
      bytes: 0,
    };
    for (const use of [() => job.open('b'), () => file.write('b'), () => job.task(1), () => job.add(receipt)])
      expect(use).toThrow(/has ended/);
    await expect(runTask(task, (attempt) => attempt.writeFile('b', 'b'))).rejects.toMatchObject({
      reason: 'JOB_COMMITTED',
    });
  });

  it('a late receipt of a speculative attempt does not fail the job', async () => {
    const table = disk.newTable();
    let late!: Promise<unknown>;
    await runJob(table, async (job) => {
      const receipt = await runTask(job.task(0), (attempt) => attempt.writeFile('a', 'a'));
      job.add(receipt);
      late = job
        .writeFile('b', medium)
        .then(() => job.add(receipt))
        .catch((error: unknown) => error);
    });
    expect(await late).toMatchObject({ reason: 'ALREADY_ENDED' });
    expect(await disk.read(table)).toEqual(digests({ a: 'a', b: medium, _SUCCESS: '' }));
  });

  it('runJob rejects a generator function, and keeps the old data', async () => {
    const table = disk.newTable();
    await runJob(table, (job) => job.writeFile('old', 'old'));
    const overwrite = runJob(table, { conflictMode: 'replace' }, async function* (job) {
      await job.writeFile('new', 'new');
      yield;
    });
    await expect(overwrite).rejects.toThrow(/must not be a generator/);
    expect(await disk.read(table)).toEqual(digests({ old: 'old', _SUCCESS: '' }));
  });

  it.each([undefined, new URL('file:///lake')])('runJob rejects the destination %s', async (destination) => {
    await expect(runJob(destination as unknown as string, () => undefined)).rejects.toThrow(
      /the destination must be a string/,
    );
  });

  it('the conflict mode overwrite means replace', async () => {
    const table = disk.newTable();
    for (const name of ['old', 'new'])
      await runJob(table, { conflictMode: 'overwrite' }, (job) => job.writeFile(name, name));
    expect(await disk.read(table)).toEqual({ new: 'new', _SUCCESS: '' });
  });

  it.each([{ mode: 'replace' }, { conflictMode: 'truncate' }])(
    'runJob rejects the options %j',
    async (options) => {
      await expect(runJob(disk.newTable(), options as JobOptions, () => undefined)).rejects.toMatchObject({
        reason: 'INVALID_FIELD',
      });
    },
  );
});

it('a job spreads its small files over several tasks, and needs no multipart upload for them', async () => {
  const table = bucket.newTable();
  const files = Object.fromEntries(
    Array.from({ length: 70 }, (_, index) => [`f${index}`, randomBytes(16_000)]),
  );
  const since = bucket.observer.lastSeq;
  await runJob(table, { store: bucket.store }, (job) =>
    Promise.all(Object.entries(files).map(([path, data]) => job.writeFile(path, data))),
  );
  expect(bucket.observer.select({ kind: 'initiate' }, since)).toEqual([]);
  expect(await bucket.read(table)).toEqual(digests({ ...files, _SUCCESS: '' }));
});

it('an AbortSignal aborts a job whose callback never returns', async () => {
  const table = disk.newTable();
  const stop = new AbortController();
  const running = runJob(table, { signal: stop.signal }, async (job) => {
    await job.writeFile('a', medium);
    stop.abort(new Error('stopped'));
    await new Promise(() => undefined);
  });
  await expect(running).rejects.toThrow('stopped');
  expect([await disk.read(table), await disk.openUploads(table)]).toEqual([{}, 0]);
});

it.each(onS3)('on %s, an overwrite of a whole bucket is refused', async (_name, _lake, options) => {
  const job = runJob('s3://lake/', { ...options(), conflictMode: 'replace' }, () =>
    Promise.reject(new Error('the job has begun')),
  );
  await expect(job).rejects.toThrow('would delete the data in all its directories');
});

it('replacePartitions does not delete a file that was written past the job', async () => {
  const table = disk.newTable();
  const job = runJob(table, { replacePartitions: ['day=1'] }, () => {
    mkdirSync(`${table}/day=1`, { recursive: true });
    writeFileSync(`${table}/day=1/past`, 'rows');
  });
  await expect(job).rejects.toThrow('day=1/past, which was written during the job');
  expect(await disk.read(table)).toEqual({ 'day=1/past': 'rows' });
});
