import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { StoreError } from '../../../src/ports/object-store.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type wire,
} from '../../support/memory-daemon/index.js';
import { append, dynamic, overwrite, Scene, type Files } from '../history/scene.js';

const table = `s3://${bucket}/t`;
const old = { 'day=1/a': 'old', 'day=2/h=1/b': 'old', 'day=2/h=2/c': 'old', 'day=10/d': 'old' };

let scene: Scene;
beforeEach(async () => {
  scene = await Scene.start();
  await scene.write('load', old, { ...append, publishManifest: true });
});
afterEach(closeAllDaemons);

function named(...replacePartitions: string[]): wire.JobOptions {
  return { ...overwrite, conflictScope: 'CONFLICT_SCOPE_NAMED_PARTITIONS', replacePartitions };
}

async function commit(files: Files, options: wire.JobOptions, token = 'job') {
  return (await scene.ready(token, files, options)).commit();
}

async function expectRefusal(job: TestJob, ...error: [Parameters<typeof expectError>[1], RegExp]) {
  const before = [job.visible(), job.marker()];
  await expectError(job.commit(), ...error);
  expect([job.visible(), job.marker()]).toEqual(before);
  expect(job.fact('decision.json')).toMatchObject({ decision: 'abort' });
}

const markers = (): string[] => scene.keys('t/day=').filter((key) => key.endsWith('/'));

it('replaces exactly the named partitions, and counts the emptied ones once', async () => {
  const count = vi.spyOn(scene.daemon.app.context.metrics, 'count');
  const job = await scene.ready('job', { 'day=1/n': 'new', _stats: 'side' }, named('day=1', 'day=2'));
  expect(await job.client.describeDeletions({ job: job.ref })).toMatchObject(named('day=1', 'day=2'));
  const answer = await job.commit();
  expect(scene.files()).toEqual({ 'day=1/n': 'new', 'day=10/d': 'old' });
  expect(answer).toMatchObject({ changes: { deleted: '3', emptiedPartitions: '2' }, warnings: [] });
  expect(markers()).toEqual([]);
  expect(scene.daemon.logs.findLast(({ message }) => message === 'job committed')?.fields).toMatchObject({
    emptied_partitions: 2,
  });
  expect((await job.commit()).changes).toEqual(answer.changes);
  expect(count.mock.calls.filter(([name]) => name === 'commitbridge_emptied_partitions_total')).toEqual([
    ['commitbridge_emptied_partitions_total', {}, 2],
  ]);
});

it('erases without any input, and the manifest, a read, the history and the undo agree', async () => {
  await commit({}, { ...named('day=2/h=1', 'day=1'), publishManifest: true });
  const rest = ['day=10/d', 'day=2/h=2/c'];
  const manifest = scene.memory.peek({ bucket, key: 't/_symlink_format_manifest/manifest' })!;
  expect(
    Buffer.from(manifest.body)
      .toString()
      .match(/day=.*/g),
  ).toEqual(rest);
  const reader = await startMemoryDaemon({ memory: scene.memory });
  const [read] = await reader.client.listCommittedFiles({ directories: [table] });
  expect(read!.files.map(({ path }) => path).sort()).toEqual(rest);
  expect((await scene.history())[0]).toMatchObject({
    mode: 'named-overwrite',
    emptied: [`${table}/day=1`, `${table}/day=2/h=1`],
  });
  await scene.undo('job');
  expect(scene.files()).toEqual(old);
});

it('a rerun with the same key keeps what was appended since the erasure', async () => {
  const keyed = { ...named('day=1'), idempotencyKey: 'erase' };
  await commit({}, keyed);
  await scene.write('later', { 'day=1/later': 'rows' });
  expect(await commit({}, keyed, 'rerun')).toMatchObject({ alreadyCommitted: true, committedBy: 'job' });
  expect(scene.files()).toHaveProperty(['day=1/later']);
});

it('the check for lost updates covers a named partition that gets no rows, and no other', async () => {
  const reads: wire.ReadDirectory[] = [
    { path: '', extent: 'READ_EXTENT_TREE' },
    { path: 'day=1', extent: 'READ_EXTENT_TREE', files: [{ name: 'a', sizeBytes: 3 }] },
  ];
  const rewrite = async (token: string, appended: string) => {
    const job = await scene.ready(token, {}, named('day=1'));
    await scene.write(`beside-${token}`, { [appended]: 'rows' });
    return job.commitWithReads([], reads);
  };
  await expectError(rewrite('inside', 'day=1/late'), 'STALE_READ', /day=1\/late/);
  await scene.undo('beside-inside');
  await rewrite('outside', 'day=10/late');
  expect(Object.keys(scene.files()).filter((name) => name.startsWith('day=1'))).toEqual([
    'day=10/d',
    'day=10/late',
  ]);
});

it.each(['day=10/n', 'day=2/n', 'n'])('the data file %s outside them fails the job', async (name) => {
  const job = await scene.ready('job', { 'day=1/n': 'new', [name]: 'new' }, named('day=1', 'day=2/h=1'));
  await expectRefusal(job, 'PATH_OUTSIDE_DESTINATION', /outside the partitions .*\(day=1, day=2\/h=1\)/);
});

it.each([
  ['city=New York', 'city=New%20York'],
  ['month=1', 'month=01'],
  ['CITY=Rome', 'city=Rome'],
  ['city=Rome/h=1', 'City=Rome/H=01'],
  ['at=1:2/h=1', 'at=1%3A2/h=01'],
])('refuses %s while %s has rows, unless that is named too', async (name, other) => {
  await scene.put(`${other}/a`, 'rows');
  await expectRefusal(await scene.ready('one', {}, named(name)), 'DESTINATION_EXISTS', /another spelling/);
  await commit({ [`${name}/n`]: 'new' }, named(name, other));
  expect(scene.files()).toEqual({ ...old, [`${name}/n`]: 'new' });
});

it('finds another spelling for a writer that may list only its own partitions', async () => {
  await scene.put('region=eu/month=01/a', 'rows');
  const job = await scene.ready('one', {}, named('region=eu/month=1'));
  const list = scene.memory.list.bind(scene.memory);
  scene.memory.list = (bucket, prefix, page) =>
    prefix === 't/' && page.delimiter !== undefined
      ? Promise.reject(new StoreError('access-denied', 'denied'))
      : list(bucket, prefix, page);
  await expectRefusal(job, 'DESTINATION_EXISTS', /another spelling/);
});

it('finds a column in another case among more than a page of partitions', async () => {
  for (let city = 0; city <= 1_000; city++) await scene.put(`city=c${city}/a`, 'rows');
  const job = await scene.ready('one', {}, named('CITY=c999'));
  await expectRefusal(job, 'DESTINATION_EXISTS', /"city=c999" may be another spelling/);
});

it('removes no data outside its names', async () => {
  const job = await scene.ready('one', {}, named('day=1', 'day=2/h=1'));
  for (const removal of [{ directories: [''] }, { directories: ['day=2'] }, { files: ['day=10/d'] }])
    await expectError(job.client.addRemovals({ job: job.ref, ...removal }), 'PATH_OUTSIDE_DESTINATION');
  await job.client.addRemovals({ job: job.ref, files: ['day=1/a', '_state'], directories: ['day=2/h=1'] });
  await job.commit();
  expect(scene.files()).toEqual({ 'day=2/h=2/c': 'old', 'day=10/d': 'old' });
});

it('warns of a name without old or new rows, and does not take a file for a directory', async () => {
  const names = named('day=2', 'dya=1', 'day=3', 'day=1/a');
  const { warnings } = await commit({ 'day=3/n': 'new' }, names);
  expect(warnings).toEqual([expect.stringContaining('had no rows and got none: dya=1, day=1/a.')]);
  expect(scene.files()).toEqual({ 'day=1/a': 'old', 'day=10/d': 'old', 'day=3/n': 'new' });
});

const days = (length: number): string[] => Array.from({ length }, (_, day) => `day=${day}`);

it('takes 10,000 names', async () => {
  expect((await commit({}, named(...days(10_000)))).changes).toMatchObject({ emptiedPartitions: '4' });
  expect(scene.files()).toEqual({});
});

it.each<[string, wire.JobOptions, RegExp]>([
  ['an empty list', named(), /is empty/],
  ['too many names', named(...days(10_001)), /10000/],
  ['an append', { ...named('day=1'), ...append }, /needs an overwrite/],
  ['another scope', { ...named('day=1'), ...dynamic }, /CONFLICT_SCOPE_NAMED_PARTITIONS/],
  ...['', '.', 'day=1/..', '/day=1', 'day=1/', '_delta_log', `${table}/day=1`].map(
    (name): [string, wire.JobOptions, RegExp] => [`the name "${name}"`, named(name), /is not a partition/],
  ),
])('SetupJob refuses %s', async (_, options, why) => {
  const job = new TestJob(scene.daemon.client, scene.memory, { destination: `s3a://${bucket}/t` });
  await expectError(job.setup(options), 'INVALID_FIELD', why);
  expect(job.staged()).toEqual([]);
});

describe('keep_partition_directories', () => {
  const keeping = { ...named('day=1', 'day=2'), keepPartitionDirectories: true, replaceHidden: true };
  const kept = ['t/day=2/h=1/', 't/day=2/h=2/'];

  it('marks each emptied partition, and a rerun keeps the markers', async () => {
    for (const token of ['job', 'rerun']) {
      await commit({ [`day=1/${token}`]: 'new' }, keeping, token);
      expect(markers().sort()).toEqual(kept);
    }
  });

  it.each(['before', 'after'] as const)('survives a failure %s the PUT of a marker', async (fail) => {
    const job = await scene.ready('job', { 'day=1/n': 'new' }, keeping);
    scene.daemon.faults.watch(({ op, key }) => (op === 'sendPut' && key === kept[0] ? { fail } : undefined));
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    await job.through((await scene.newDaemon()).client).commit();
    expect([markers().sort(), scene.files()]).toEqual([kept, { 'day=1/n': 'new', 'day=10/d': 'old' }]);
  });
});

describe('refuse_emptied_partitions', () => {
  const guard = { refuseEmptiedPartitions: true };
  const all = { 'day=1/n': 'new', 'day=2/h=1/n': 'new', 'day=2/h=2/n': 'new', 'day=10/n': 'new' };

  it('refuses an overwrite that would empty a partition, and keeps the success marker', async () => {
    const job = new TestJob(scene.daemon.client, scene.memory, { destination: `s3a://${bucket}/t` });
    await job.setup({ ...overwrite, ...guard }, { replacesBlindly: true });
    const task = await job.runTask(0, { 'day=1/n': 'new', 'day=2/h=1/n': 'new', 'day=10/_stats': 'side' });
    const why = /no rows \(day=10, day=2\/h=2\)/;
    await expectError(job.checkCommit([task]), 'DESTINATION_EXISTS', why);
    await expectRefusal(job, 'DESTINATION_EXISTS', why);
    expect(job.marker()).toBeDefined();
  });

  it('covers the directories that a job removes', async () => {
    const job = await scene.ready('job', { 'day=1/n': 'new' }, { ...append, ...guard });
    await job.client.addRemovals({ job: job.ref, directories: [''] });
    await expectRefusal(job, 'DESTINATION_EXISTS', /would empty/);
  });

  it('allows the loss of subdirectories, hidden files and empty files', async () => {
    for (const name of ['day=1/sub/a', 'plain/a', 'day=7/_note', '.old/day=8/a']) await scene.put(name, 'x');
    await scene.put('day=9/empty', '');
    await commit(all, { ...overwrite, ...guard, replaceHidden: true });
    expect(scene.files()).toEqual(all);
  });
});
