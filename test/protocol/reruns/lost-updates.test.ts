import { join } from 'node:path/posix';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  bucket,
  closeAllDaemons,
  expectError,
  newDestination,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type wire,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let destination: string;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  destination = newDestination();
});
afterEach(closeAllDaemons);

const refOf = (name: string) => ({ bucket, key: `${destination.replace(`s3a://${bucket}/`, '')}/${name}` });

async function put(files: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(files))
    await daemon.memory.put(refOf(name), Buffer.from(text), {});
}

const replace: wire.JobOptions = { conflictMode: 'CONFLICT_MODE_REPLACE' };
const dynamic: wire.JobOptions = { ...replace, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' };

/** A job whose task has written its files. */
async function prepare(written: Record<string, string>, options = replace, more = {}) {
  const job = new TestJob(daemon.client, daemon.memory, { destination });
  await job.setup(options, more);
  const attempts = [await job.runTask(0, written)];
  const commit = (reads: wire.ReadDirectory[], header: wire.CommitJobWithReadsHeader = {}) =>
    job.commitWithReads(attempts, reads, header);
  return { job, attempts, commit, names: () => Object.keys(job.visible()).sort() };
}

/** Names files of three bytes. */
function read(
  path: string,
  extent: 'NAMED_FILES' | 'DIRECTORY' | 'TREE',
  ...names: string[]
): wire.ReadDirectory {
  return { path, extent: `READ_EXTENT_${extent}`, files: names.map((name) => ({ name, sizeBytes: 3 })) };
}

async function expectStale(job: TestJob, commit: Promise<unknown>, message: RegExp): Promise<void> {
  const before = job.visible();
  const error = await expectError(commit, 'STALE_READ');
  expect(error.message).toMatch(message);
  expect(job.visible()).toEqual(before);
  expect(job.fact('decision.json')).toMatchObject({ decision: 'abort' });
  await job.abort();
  expect(job.openUploads()).toEqual([]);
}

describe('a job that holds the only copy of its rows', () => {
  const onlyCopy = { holdsOnlyCopy: true };
  const publish = async (name: string, options: wire.JobOptions, origin = {}) => {
    const { commit } = await prepare({ [name]: 'new' }, options);
    await commit([], { commit: { origin } });
  };
  const compactByAppend = async () => {
    await put({ old: 'old' });
    const { job, commit } = await prepare({ b: 'new' }, {});
    await job.client.addRemovals({ job: job.ref, files: ['old'] });
    await commit([]);
  };

  it('keeps what appends have published, in any directory', async () => {
    await publish('p=1/first', { conflictMode: 'CONFLICT_MODE_FAIL' });
    await publish('second', {});
    const { commit, names } = await prepare({ 'p=2/c': 'new' });
    const answer = await commit([read('', 'TREE')], onlyCopy);
    expect(names()).toEqual(['p=1/first', 'p=2/c', 'second']);
    expect(answer.warnings).toEqual([expect.stringMatching(/only copy.*\(2\)/)]);
  });

  it.each([
    ['an overwrite', () => publish('b', dynamic)],
    ['the refill of a truncated table', () => publish('b', {}, { followsDeletion: true })],
    ['an append that removes a file', compactByAppend],
    ['an append over an old file', () => put({ b: 'old' }).then(() => publish('b', {}))],
  ])('is refused beside a file of %s, which may have the same rows', async (_writer, write) => {
    await write();
    await publish('a', {});
    const { job, commit } = await prepare({ c: 'new' });
    await expectStale(job, commit([read('', 'TREE')], onlyCopy), /b has appeared.*not appended/);
  });

  it("keeps another program's file, and says that it may double rows", async () => {
    await put({ b: 'new' });
    const { commit, names } = await prepare({ c: 'new' });
    const answer = await commit([read('', 'TREE')], onlyCopy);
    expect(names()).toEqual(['b', 'c']);
    expect(answer.warnings).toEqual([expect.stringMatching(/only copy.*\/b\..*twice/)]);
  });

  it("is refused beside another program's file if that is doubtful", async () => {
    await put({ b: 'new' });
    const { job, commit } = await prepare({ c: 'new' });
    const doubtful = { ...onlyCopy, onlyCopyIsDoubtful: true };
    await expectStale(job, commit([read('', 'TREE')], doubtful), /b has appeared.*not appended/);
  });

  it.each(['list', 'get'])('is not aborted if a %s of the history fails', async (failing) => {
    await publish('a', {});
    const { commit, names } = await prepare({ c: 'new' });
    daemon.faults.watch((call) =>
      call.op === failing && call.key.includes('~history/') ? { fail: 'before' } : undefined,
    );
    await expectError(commit([read('', 'TREE')], onlyCopy), 'STORE_UNAVAILABLE');
    daemon.faults.watch(() => undefined);
    await commit([read('', 'TREE')], onlyCopy);
    expect(names()).toEqual(['a', 'c']);
  });
});

describe.each([false, true])('with keep_new_files %s', (keepNewFiles) => {
  it('replaces what the job has read if nothing has changed', async () => {
    await put({ a: 'old', b: 'old' });
    const { commit, names } = await prepare({ c: 'new' });
    const answer = await commit([read('', 'TREE', 'a'), read('', 'TREE', 'b')], {
      keepNewFiles,
      listPaths: true,
    });
    expect(names()).toEqual(['c']);
    expect(answer.changes).toEqual({
      added: '1',
      replaced: '0',
      deleted: '2',
      kept: '0',
      emptiedPartitions: '0',
    });
    expect(answer.publishedPaths?.paths).toEqual(['c']);
  });

  it.each<[string, wire.JobOptions, Omit<wire.AddRemovalsRequest, 'job'>]>([
    ['an overwrite', replace, {}],
    ['a dynamic overwrite', dynamic, {}],
    ['the removal of a directory', {}, { directories: ['p=1'] }],
    ['the removal of files', {}, { files: ['p=1/a', 'p=1/b'] }],
  ])('fails %s if a read file is gone or has changed', async (_, options, removals) => {
    for (const [b, message] of [
      [undefined, /p=1\/b has been deleted/],
      ['longer', /p=1\/b has changed/],
    ] as const) {
      await put({ 'p=1/a': 'old', ...(b && { 'p=1/b': b }) });
      const { job, commit } = await prepare({ 'p=1/c': 'new' }, options);
      await job.client.addRemovals({ job: job.ref, ...removals });
      await expectStale(job, commit([read('p=1', 'NAMED_FILES', 'a', 'b')], { keepNewFiles }), message);
    }
  });

  it('fails if a file appears in a partition that was read as empty', async () => {
    await put({ 'p=1/a': 'old', 'p=2/late': 'new' });
    for (const reads of [[read('', 'TREE'), read('p=1', 'TREE', 'a')], [read('p=2', 'DIRECTORY')]]) {
      const { job, commit } = await prepare({ 'p=1/c': 'new' });
      await expectStale(job, commit(reads, { keepNewFiles }), /p=2\/late has appeared/);
    }
  });

  it('fails rather than overwrite a new file', async () => {
    await put({ a: 'old', c: 'theirs' });
    const { job, commit } = await prepare({ c: 'new' });
    await expectStale(job, commit([read('', 'TREE', 'a')], { keepNewFiles }), /\/c has appeared.*overwrite/);
  });

  it('deletes files without rows as an overwrite always does', async () => {
    await put({
      a: 'old',
      empty: '',
      '.a.crc': 'x',
      '_log/1': 'x',
      'b._COPYING_': 'x',
      _metadata: 'x',
      'p=1/': '',
    });
    const { commit, names } = await prepare({ c: 'new' }, { ...replace, replaceHidden: true });
    await commit([read('', 'TREE', 'a', '_SUCCESS', '.gone')], { keepNewFiles });
    expect(names()).toEqual(['c']);
  });
});

describe('a file that appears after the read', () => {
  it('fails the overwrite by default', async () => {
    await put({ a: 'old' });
    const { job, commit } = await prepare({ c: 'new' });
    await (await prepare({ late: 'new' }, {})).job.commit();
    await expectStale(job, commit([read('', 'DIRECTORY', 'a')]), /\/late has appeared since this job read/);
  });

  it('stays on request, and a retry gets the same count', async () => {
    await put({ 'p=1/': '', 'p=1/a': 'old', 'p=1/late': 'new', 'p=2/': '', 'p=2/a': 'old' });
    const { job, commit, names } = await prepare({ 'p=3/c': 'new' }, { ...replace, replaceHidden: true });
    const reads = [read('', 'TREE'), read('p=1', 'TREE', 'a'), read('p=2', 'TREE', 'a')];
    const changes = { added: '1', replaced: '0', deleted: '2', kept: '1', emptiedPartitions: '1' };
    expect((await commit(reads, { keepNewFiles: true })).changes).toEqual(changes);
    expect(names()).toEqual(['p=1/', 'p=1/late', 'p=3/c']);
    expect((await job.commit()).changes).toEqual(changes);
  });

  it.each([
    ['removes the partitions', 'p=1', 'c'],
    ['adds partitions', '', 'p=1/c'],
    ['partitions by another column', 'p=1', 'q=1/c'],
    ['adds a level of partitions', 'p=1', 'p=1/q=1/c'],
    ['swaps two levels of partitions', 'p=1/q=1', 'q=1/p=1/c'],
    ['writes only a side file into the old layout', '', 'p=1/c', '_stats/all'],
  ])('cannot be kept by a job that %s', async (_, directory, ...written) => {
    await put({ [join(directory, 'a')]: 'old', [join(directory, 'late')]: 'new' });
    const { job, commit } = await prepare(Object.fromEntries(written.map((path) => [path, 'new'])));
    const committed = commit([read(directory, 'TREE', 'a')], { keepNewFiles: true });
    await expectStale(job, committed, /late has appeared.*partition columns/);
  });

  it.each([
    ['writes no data file', 'p=1', ['_stats']],
    ['flattens subdirectories that are no partitions', '2024/01', ['c']],
    ['also writes to a custom location', 'p=1', ['custom/c', 'p=2/c']],
  ])('is kept by a job that %s', async (_, directory, written) => {
    await put({ [`${directory}/a`]: 'old', [`${directory}/late`]: 'new' });
    const { commit, names } = await prepare(Object.fromEntries(written.map((path) => [path, 'new'])));
    await commit([read(directory, 'TREE', 'a')], { keepNewFiles: true });
    expect(names()).toEqual([...written, `${directory}/late`].sort());
  });

  it('stays in the manifest', async () => {
    await put({ a: 'old' });
    const { job, commit } = await prepare({ c: 'new' }, { ...replace, publishManifest: true });
    await (await prepare({ late: 'new' }, { publishManifest: true })).job.commit();
    await commit([read('', 'TREE', 'a')], { keepNewFiles: true });
    expect(job.visible()['_symlink_format_manifest/manifest']?.match(/[^/\n]+$/gm)).toEqual(['c', 'late']);
  });

  it('is deleted in a directory that the job has not read', async () => {
    await put({ a: 'old', 'pruned/x': 'new', 'pruned/deep/x': 'new', 'p=1/a': 'old', 'p=1/sub/x': 'new' });
    const { commit, names } = await prepare({ c: 'new' });
    await commit([read('', 'TREE', 'a'), read('pruned', 'NAMED_FILES'), read('p=1', 'DIRECTORY', 'a')]);
    expect(names()).toEqual(['c']);
  });
});

it('ignores changes in directories that the commit does not replace', async () => {
  await put({ 'p=1/a': 'old', 'p=10/late': 'new', 'p=10/a': 'longer' });
  const { commit, names } = await prepare({ 'p=1/c': 'new' }, dynamic);
  const elsewhere = { ...read('', 'TREE', 'gone'), base: 'gs://other/t' };
  await commit([
    read('p=1', 'TREE', 'a'),
    read('p=10', 'TREE', 'a', 'gone'),
    read('', 'TREE', 'gone'),
    elsewhere,
  ]);
  expect(names()).toEqual(['p=1/c', 'p=10/a', 'p=10/late']);
});

describe('a file that is read, changed and written back', () => {
  const asRead = async (): Promise<wire.ReadDirectory[]> => {
    const { etag } = (await daemon.memory.head(refOf('n')))!;
    return [{ files: [{ name: 'n', sizeBytes: 1, etag: etag.replaceAll('"', '') }] }];
  };

  it('is replaced by only one of two simultaneous appends', async () => {
    await put({ n: '0' });
    const reads = await asRead();
    const jobs = [await prepare({ n: '1' }, {}), await prepare({ n: '2' }, {})];
    const ended = await Promise.allSettled(jobs.map(({ commit }) => commit(reads)));
    expect(ended.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    expect(ended.find(({ status }) => status === 'rejected')).toMatchObject({
      reason: { reason: 'STALE_READ' },
    });
    expect(jobs[0]!.job.visible()).toEqual({ n: ended[0]!.status === 'fulfilled' ? '1' : '2' });
  });

  it('does not come back after its deletion', async () => {
    await put({ n: '0' });
    const reads = await asRead();
    await daemon.memory.delete(refOf('n'), {});
    const { job, commit } = await prepare({ n: '1' }, {});
    await expectStale(job, commit(reads), /\/n has been deleted/);
  });

  it('counts as changed if the job has read two versions', async () => {
    await put({ n: '0' });
    const first = await asRead();
    await put({ n: '5' });
    const { job, commit } = await prepare({ n: '1' }, {});
    await expectStale(job, commit([...(await asRead()), ...first]), /\/n has changed/);
  });
});

it('answers a rerun with a key as already committed, although its read is stale', async () => {
  await put({ a: 'old' });
  const keyed = { ...replace, idempotencyKey: 'k' };
  const [first, second] = [await prepare({ b: 'new' }, keyed), await prepare({ c: 'new' }, keyed)];
  await first.commit([read('', 'TREE', 'a')]);
  expect(await second.commit([read('', 'TREE', 'a')])).toMatchObject({ alreadyCommitted: true });
  expect(second.names()).toEqual(['b']);
});

it('compares a destination that is a file', async () => {
  const key = refOf('').key.slice(0, -1);
  await daemon.memory.put({ bucket, key }, Buffer.from('longer'), {});
  const { job, commit } = await prepare({ c: 'new' });
  const reads = [{ ...read('', 'NAMED_FILES', key.split('/')[1]!), base: `s3://${bucket}/tables` }];
  await expectStale(job, commit(reads), /has changed/);
});

it('compares names that no job could write', async () => {
  await put({ 'p=a%3Ab #?/ü x': 'old', 'tab\there/a': 'old' });
  const { commit, names } = await prepare({ c: 'new' });
  await commit([read('', 'TREE'), read('p=a%3Ab #?', 'TREE', 'ü x'), read('tab\there', 'TREE', 'a')]);
  expect(names()).toEqual(['c']);
});

it.each([
  ['too few entries', [read('', 'TREE', 'a')], { readCount: 3 }, 'INVALID_FIELD'],
  ['too many entries', [read('', 'TREE', 'a')], { readCount: 1 }, 'INVALID_FIELD'],
  ['a name with a slash', [read('', 'TREE', 'p/a')], {}, 'INVALID_FIELD'],
  ['two extents', [read('', 'TREE', 'a'), read('', 'DIRECTORY')], {}, 'INVALID_FIELD'],
  ['an unknown extent', [{ extent: 9 as never }], {}, 'INVALID_FIELD'],
  ['a count above the limit', [], { readCount: 1_100_001 }, 'LIMIT_EXCEEDED'],
] as const)('leaves the job undecided after %s', async (_, reads, header, reason) => {
  await put({ a: 'old' });
  const { job, commit, names } = await prepare({ c: 'new' });
  await expectError(commit([...reads], header), reason);
  await job.commit();
  expect(names()).toEqual(['c']);
});
