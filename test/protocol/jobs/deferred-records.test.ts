import { afterEach, beforeEach, expect, it } from 'vitest';
import type { StoreCall } from '../../support/memory-daemon/faulty-store.js';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import type { TestAttempt } from '../../support/memory-daemon/test-job.js';

let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon({ ledgerIntervalMs: 3_600_000 });
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup({}, { mayGroupRecords: true });
});
afterEach(closeAllDaemons);

const isPut = ({ op }: StoreCall) => op === 'put';
const isGroup = (call: StoreCall) => isPut(call) && call.key.includes('-tasks-');
const failures = ['before', 'after'] as const;

function announce({ ref }: TestAttempt, mayDeferRecord = true) {
  return daemon.client.needsTaskCommit({ job: job.ref, attempt: ref, mayDeferRecord });
}

async function written(task: number) {
  const attempt = job.attempt(task);
  await attempt.write(`part-${task}`, 'x');
  return attempt;
}

async function announced(task: number) {
  const attempt = await written(task);
  await announce(attempt);
  return attempt;
}

/** Holds the matching requests until the returned function is called. */
function hold(matches: (call: StoreCall) => boolean): () => void {
  let release!: () => void;
  const until = new Promise<void>((resolve) => (release = resolve));
  daemon.faults.watch((call) => (matches(call) ? { hold: 'before', until } : undefined));
  return release;
}

/** Only a CommitTask that waits for its record can report that the PUT has failed. */
async function expectToWait(attempt: TestAttempt) {
  daemon.faults.watch((call) => (isPut(call) ? { fail: 'before' } : undefined));
  await expectError(attempt.commit(), 'STORE_UNAVAILABLE');
}

async function expectEnd(visible: Record<string, string>) {
  await daemon.app.close();
  expect([job.visible(), job.openUploads(), job.recordsLeft()]).toEqual([visible, [], []]);
}

it('NeedsTaskCommit waits for one PUT, CommitTask waits for no request, and `jobs commit` finds the task', async () => {
  const attempt = await written(0);
  const release = hold(() => daemon.faults.calls.length > 1);
  await announce(attempt);
  await attempt.commit();
  expect(daemon.faults.calls.map(({ op }) => op)).toEqual(['put', 'get', 'put']);
  release();
  await daemon.app.close();
  daemon = await startMemoryDaemon({ memory: daemon.memory });
  expect(await daemon.app.admin.unrecordedFiles(job.token)).toEqual([]);
  await daemon.app.admin.commit(job.token);
  await expectEnd({ 'part-0': 'x' });
});

it('NeedsTaskCommit writes nothing if a segment already lists the uploads', async () => {
  const attempt = await written(0);
  await announced(1);
  const release = hold(() => true);
  await announce(attempt);
  await attempt.commit();
  expect(daemon.faults.calls.filter(isPut).map(isGroup)).toEqual([true]);
  release();
});

it('CommitTask waits for the record of a client that does not allow deferring it, even if a segment lists its uploads', async () => {
  const attempt = await written(0);
  await announced(1);
  await announce(attempt, false);
  await expectToWait(attempt);
});

it('CommitTask waits for the record of an attempt without uploads, or with an unannounced one', async () => {
  const [empty, grown] = [job.attempt(0), await announced(1)];
  await announce(empty);
  await grown.write('later', 'x');
  await expectToWait(empty);
  await expectToWait(grown);
});

it('a job whose tasks can be recovered ignores may_defer_record', async () => {
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
  const attempt = await announced(0);
  expect(job.recordsLeft()).toEqual([]);
  await expectToWait(attempt);
});

it.each(failures)('CommitTask waits if the PUT of the segment failed %s taking effect', async (fail) => {
  const attempt = await written(0);
  daemon.faults.watch(() => ({ fail }));
  await announce(attempt);
  await expectToWait(attempt);
});

it('CommitTask waits if four record groups are in flight', async () => {
  const last = await announced(4);
  const release = hold(isGroup);
  for (const task of [0, 1, 2, 3]) {
    await (await announced(task)).commit();
    await expect.poll(() => daemon.faults.calls.filter(isGroup)).toHaveLength(task + 1);
  }
  await expectToWait(last).finally(release);
});

it('NeedsTaskCommit writes no segment if eight are in flight', async () => {
  const attempt = await written(0);
  const release = hold(isPut);
  const calls = Array.from({ length: 9 }, () => announce(attempt));
  await Promise.race(calls);
  expect(daemon.faults.calls.filter(isPut)).toHaveLength(8);
  release();
  await Promise.all(calls);
});

it.each(failures)('the driver publishes a task whose deferred PUT failed %s taking effect', async (fail) => {
  daemon.faults.watch((call) => (isGroup(call) ? { fail } : undefined));
  await job.submit((await (await announced(0)).commit()).pendingset);
  await expectEnd({ 'part-0': 'x' });
});

it('an operator is told of a task without a record, whose late record then changes nothing', async () => {
  await (await announced(0)).commit();
  await (await announced(1)).abort();
  const release = hold(isGroup);
  await (await announced(2)).commit();
  const { admin } = (await startMemoryDaemon({ memory: daemon.memory })).app;
  expect(await admin.unrecordedFiles(job.token)).toEqual([`${job.destination}/part-2`]);
  await admin.commit(job.token);
  expect(job.openUploads()).toEqual([]);
  release();
  await expectEnd({ 'part-0': 'x' });
});

it.each(['commit', 'abort'])('a record that arrives after the job’s %s is deleted', async (end) => {
  const release = hold(isGroup);
  const { pendingset } = await (await announced(0)).commit();
  await (end === 'commit' ? job.submit(pendingset) : job.abort());
  expect(job.openUploads()).toEqual([]);
  release();
  await expectEnd(end === 'commit' ? { 'part-0': 'x' } : {});
});
