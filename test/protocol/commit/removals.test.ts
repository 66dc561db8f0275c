import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type wire,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
});
afterEach(closeAllDaemons);

async function put(job: TestJob, ...names: string[]): Promise<void> {
  const directory = job.destination.replace(`s3a://${bucket}/`, '');
  for (const name of names)
    await daemon.memory.put({ bucket, key: `${directory}/${name}` }, Buffer.from('old'), {});
}

/** A job with one committed task, in a destination that already holds the `old` objects. */
async function prepare(old: string[], written: string[], options: wire.JobOptions = {}): Promise<TestJob> {
  const job = new TestJob(daemon.client, daemon.memory);
  await job.setup(options);
  await put(job, ...old);
  await job.runTask(0, Object.fromEntries(written.map((name) => [name, 'new'])));
  return job;
}

const remove = (job: TestJob, removals: Omit<wire.AddRemovalsRequest, 'job'>) =>
  job.client.addRemovals({ job: job.ref, ...removals });
const names = (job: TestJob) => Object.keys(job.visible()).sort();

describe('AddRemovals', () => {
  it('AddRemovals deletes the named files and directories at the commit, and nothing else', async () => {
    const kept = ['a2', 'p=1/_temporary/x', 'p=10/x'];
    const old = ['a', 'p=1/', 'p=1/.crc', 'p=1/q/x', ...kept].sort();
    const job = await prepare(old, ['z']);
    await remove(job, { files: ['a', 'absent', 'p=1/q/x'] });
    await remove(job, { directories: ['p=1', 'p=1/q'] });
    expect(names(job)).toEqual(old);
    await job.commit();
    expect(names(job)).toEqual([...kept, 'z']);
    expect(job.fact('decision.json')).toMatchObject({ deletions: 4 });
  });

  it('with files_must_exist, only one of two simultaneous jobs replaces a file', async () => {
    const first = await prepare(['old'], ['first']);
    const second = new TestJob(daemon.client, daemon.memory, { destination: first.destination });
    await second.setup();
    await second.runTask(0, { second: 'new' });
    for (const job of [first, second]) await remove(job, { files: ['old'], filesMustExist: true });
    const [a, b] = await Promise.allSettled([first.commit(), second.commit()]);
    expect([a.status, b.status].sort()).toEqual(['fulfilled', 'rejected']);
    expect(names(first)).toEqual([a.status === 'fulfilled' ? 'first' : 'second']);
    expect(first.marker()).toBeDefined();
  });

  it('files_must_exist ignores hidden files, and files in a removed directory', async () => {
    const job = await prepare([], ['a']);
    await remove(job, { files: ['_SUCCESS', '.crc', 'p=1/x'], directories: ['p=1'], filesMustExist: true });
    await job.commit();
    expect(names(job)).toEqual(['a']);
  });

  it('AddRemovals does not delete the job’s own files or its _SUCCESS marker', async () => {
    const job = await prepare(['a', 'p=1/a', 'p=1/b'], ['a', 'p=1/a']);
    await remove(job, { files: ['a', '_SUCCESS'], directories: [''] });
    await job.commit();
    expect(job.visible()).toEqual({ a: 'new', 'p=1/a': 'new' });
    expect(job.marker()).toContain(job.token);
  });

  it('AddRemovals deletes nothing if the job is aborted', async () => {
    const job = await prepare(['a'], ['b']);
    await remove(job, { directories: [''] });
    await job.abort();
    expect(job.visible()).toEqual({ a: 'old' });
    await expectError(remove(job, { files: ['b'] }), 'JOB_ABORTED');
  });

  it('AddRemovals combines with conflict mode "replace", and each deletion is planned only once', async () => {
    const job = await prepare(['_kept', 'a', 'p/_hidden', 'p/b'], ['z'], {
      conflictMode: 'CONFLICT_MODE_REPLACE',
    });
    await remove(job, { directories: ['p'] });
    await job.commit();
    expect(names(job)).toEqual(['_kept', 'z']);
    expect(job.fact('decision.json')).toMatchObject({ deletions: 3 });
  });

  it('removals are applied even by a daemon that cached the job before AddRemovals', async () => {
    const job = await prepare(['a'], ['b']);
    const other = await startMemoryDaemon({ memory: daemon.memory });
    await remove(job.through(other.client), { files: ['a'] });
    await job.commit();
    expect(names(job)).toEqual(['b']);
  });

  it('removals are applied when an operator commits the job', async () => {
    const job = await prepare(['a'], ['b']);
    await remove(job, { files: ['a'] });
    const other = await startMemoryDaemon({ memory: daemon.memory });
    await other.app.admin.commit(job.token);
    expect(names(job)).toEqual(['b']);
  });

  it('another daemon finishes the removals after a failed deletion', async () => {
    const job = await prepare(['a'], ['b']);
    await remove(job, { files: ['a'] });
    daemon.faults.watch(({ op }) =>
      op === 'delete' ? { fail: 'before', kind: 'access-denied' } : undefined,
    );
    await expectError(job.commit(), 'STORE_ACCESS_DENIED');
    expect(names(job)).toEqual(['a', 'b']);
    await job.through((await startMemoryDaemon({ memory: daemon.memory })).client).commit();
    expect(names(job)).toEqual(['b']);
  });

  it.each(['before', 'after'] as const)(
    'AddRemovals can be retried if its write fails %s taking effect',
    async (fail) => {
      const job = await prepare(['a'], ['b']);
      daemon.faults.watch(({ op, key }) =>
        op === 'put' && key.endsWith('/job.json') ? { fail, kind: 'access-denied' } : undefined,
      );
      await expectError(remove(job, { files: ['a'] }), 'STORE_ACCESS_DENIED');
      daemon.faults.watch();
      await remove(job, { files: ['a'] });
      await job.commit();
      expect(names(job)).toEqual(['b']);
    },
  );

  it('after the commit, AddRemovals accepts a retry but rejects new paths', async () => {
    const job = await prepare(['a', 'b'], ['c']);
    await remove(job, { files: ['a'] });
    await job.commit();
    await remove(job, { files: ['a'] });
    await expectError(remove(job, { files: ['b'] }), 'JOB_COMMITTED');
    expect(names(job)).toEqual(['b', 'c']);
  });

  it('AddRemovals stores removals in job.json only if there is something to remove', async () => {
    const job = await prepare([], []);
    await remove(job, {});
    expect(job.fact('job.json')).not.toHaveProperty('removals');
    await remove(job, { files: ['a'] });
    expect(job.fact('job.json')).toMatchObject({ removals: { files: ['a'] } });
  });

  it.each(['', '..', '../t2/a', 'a//b', '/a', 'a/'])('AddRemovals rejects the file %j', async (path) => {
    await expectError(remove(await prepare([], []), { files: [path] }), 'INVALID_FIELD');
  });

  it('AddRemovals rejects conflict mode "fail", and more than 2 MiB of paths', async () => {
    const failing = await prepare([], [], { conflictMode: 'CONFLICT_MODE_FAIL' });
    await expectError(remove(failing, { files: ['a'] }), 'INVALID_FIELD', /conflict mode fail/);
    const files = Array.from({ length: 2_200 }, (_, index) => String(index).padEnd(1_000, 'x'));
    await expectError(remove(await prepare([], []), { files }), 'LIMIT_EXCEEDED');
  });
});

describe('ListFiles', () => {
  async function list(job: TestJob, request: Omit<wire.ListFilesRequest, 'job'>): Promise<string[]> {
    const paths: string[] = [];
    let pageToken = '';
    do {
      const page = await job.client.listFiles({ job: job.ref, ...request, pageToken });
      paths.push(...page.files.map(({ path }) => path));
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return paths.sort();
  }

  it.each([0, 1])('ListFiles lists a directory, a tree or a file with page size %i', async (pageSize) => {
    const job = await prepare(['a', 'a2', 'p/b', 'p/q/c'], ['uncommitted']);
    expect(await list(job, { pageSize })).toEqual(['a', 'a2', 'p/']);
    expect(await list(job, { pageSize, path: 'p', recursive: true })).toEqual(['p/b', 'p/q/c']);
    expect(await list(job, { pageSize, path: 'a' })).toEqual(['a']);
    expect(await list(job, { pageSize, path: 'absent' })).toEqual([]);
  });

  it('ListFiles reports the size and the ETag of a file', async () => {
    const { files } = await daemon.client.listFiles({ job: (await prepare(['a'], [])).ref });
    expect(files).toMatchObject([{ path: 'a', sizeBytes: '3', etag: expect.stringMatching(/\w/) as string }]);
  });

  it('ListFiles distinguishes a file that a job published from a file of another writer', async () => {
    const job = await prepare(['theirs'], ['published']);
    await job.commit();
    const head = async (path: string) => (await daemon.client.listFiles({ job: job.ref, path })).files;
    expect(await head('theirs')).toMatchObject([{ foreign: true }]);
    expect(await head('published')).toMatchObject([{ foreign: false }]);
  });

  it('ListFiles does not expose job state, another principal’s root or the parent directory', async () => {
    daemon = await startMemoryDaemon({
      roots: [
        { uri: `s3a://${bucket}`, staging: 't/_jobs' },
        { uri: `s3a://${bucket}/t/theirs`, staging, principals: ['bob'] },
      ],
    });
    const job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/t` });
    await job.setup();
    await put(job, 'a', 'theirs/b', '.commitbridge/c');
    expect(await list(job, {})).toEqual(['a']);
    expect(await list(job, { recursive: true })).toEqual(['a']);
    await expectError(list(job, { path: 'theirs' }), 'PRINCIPAL_NOT_ALLOWED');
    await expectError(list(job, { path: '..' }), 'INVALID_FIELD');
  });
});

describe('DescribeDeletions', () => {
  it('DescribeDeletions includes the removals that were added through another daemon', async () => {
    const job = await prepare([], [], { conflictScope: 'CONFLICT_SCOPE_PARTITIONS' });
    const other = await startMemoryDaemon({ memory: daemon.memory });
    await remove(job.through(other.client), { files: ['a'], directories: ['p'] });
    expect(await daemon.client.describeDeletions({ job: job.ref })).toEqual({
      replacePartitions: [],
      conflictMode: 'CONFLICT_MODE_APPEND',
      conflictScope: 'CONFLICT_SCOPE_PARTITIONS',
      files: ['a'],
      directories: ['p'],
    });
  });
});

describe('FindOmittedTasks', () => {
  it('FindOmittedTasks returns committed tasks that the caller does not know, except aborted tasks and tasks without files', async () => {
    const job = await prepare([], ['a']);
    await job.runTask(1, { b: 'new' });
    await job.runTask(2, {});
    await (await job.runTask(3, { c: 'new' })).abort();
    const found = await daemon.client.findOmittedTasks({ job: job.ref, knownTasks: ['m-000000'] });
    expect(found.tasks).toEqual(['m-000001']);
  });
});

describe('empty_success_marker', () => {
  it('empty_success_marker writes a 0-byte _SUCCESS instead of the JSON summary', async () => {
    const job = await prepare(['_SUCCESS'], ['a'], { emptySuccessMarker: true });
    await job.commit();
    expect(job.marker()).toBe('');
  });
});
