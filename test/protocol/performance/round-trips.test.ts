import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import type { StoreCall } from '../../support/memory-daemon/faulty-store.js';

/** Tests which requests of a commit run concurrently, by pausing one request until the other has been sent. */

let daemon: MemoryDaemon;
let job: TestJob;

beforeEach(async () => {
  daemon = await startMemoryDaemon({ ledgerIntervalMs: 10 });
  job = new TestJob(daemon.client, daemon.memory);
});
afterEach(closeAllDaemons);

type Matcher = (call: StoreCall) => boolean;
const isJobRead: Matcher = ({ op, key }) => op === 'get' && key.endsWith('/job.json');
const isRecordListing: Matcher = ({ op, key }) => op === 'list' && key.endsWith('/tasks/');
const isPlan: Matcher = ({ op, key }) => op === 'put' && key.includes('/plan-');
const isOwnKeyListing: Matcher = ({ op, key }) => op === 'list' && key.endsWith('/part-');
const isDestinationHead: Matcher = ({ op, key }) => op === 'head' && job.destination.endsWith(`/${key}`);

function holdUntil(held: Matcher, other: Matcher): void {
  daemon.faults.watch((call) =>
    held(call) ? { hold: 'before', until: daemon.faults.reached(other) } : undefined,
  );
}

function count(matches: Matcher): number {
  return daemon.faults.calls.filter(matches).length;
}

const files = { 'part-a': 'a', 'part-b': 'b' };

it('`jobs commit` lists the task records after reading job.json, because tasks may still be committing', async () => {
  await job.setup();
  await job.runTask(0, files);
  daemon.faults.watch();
  await daemon.app.admin.commit(job.token);
  const { calls } = daemon.faults;
  expect(calls.findLastIndex(isRecordListing)).toBeGreaterThan(calls.findLastIndex(isJobRead));
  expect(job.visible()).toEqual(files);
});

it('CommitJob decides on a second plan if one of the job’s keys already exists', async () => {
  const before = new TestJob(daemon.client, daemon.memory, { destination: job.destination });
  await before.setup();
  await before.runTask(0, { 'part-a': 'before' });
  await before.commit();
  await job.setup();
  await job.runTask(0, files);
  daemon.faults.watch();
  await job.commit();
  const plans = daemon.faults.calls.filter(isPlan).map(({ key }) => key.split('/plan-')[1]);
  expect(plans).toHaveLength(2);
  expect(job.fact('decision.json')).toMatchObject({ plan: plans[1], overwrites: 1 });
  expect(job.visible()).toEqual(files);
});

it.each(['before', 'after'] as const)(
  'CommitJob writes no commit decision if the PUT of its plan fails %s taking effect',
  async (fail) => {
    await job.setup();
    await job.runTask(0, files);
    daemon.faults.watch((call) => (isPlan(call) ? { fail } : undefined));
    await expectError(job.commit(), 'STORE_UNAVAILABLE');
    expect([job.fact('decision.json'), job.visible()]).toEqual([undefined, {}]);
    daemon.faults.watch();
    await job.commit();
    expect(job.visible()).toEqual(files);
  },
);

it('conflict mode "replace" checks for old data and for the job’s own keys concurrently, and writes one plan', async () => {
  await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
  await job.runTask(0, files);
  holdUntil(isDestinationHead, isOwnKeyListing);
  await job.commit();
  expect(job.visible()).toEqual(files);
  expect([count(isDestinationHead), count(isPlan)]).toEqual([1, 1]);
});

it('duplicate keys are rejected without reading the destination', async () => {
  await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
  await job.runTask(0, files);
  await job.runTask(1, files);
  daemon.faults.watch();
  await expectError(job.commit(), 'DUPLICATE_KEY');
  expect([count(isDestinationHead), count(isOwnKeyListing)]).toEqual([0, 0]);
});

it('conflict mode "fail" rejects a non-empty destination without checking the job’s own keys', async () => {
  const other = new TestJob(daemon.client, daemon.memory, { destination: job.destination });
  await job.setup({ conflictMode: 'CONFLICT_MODE_FAIL' });
  await job.runTask(0, files);
  await other.setup();
  await other.runTask(0, { other: 'other' });
  await other.commit();
  daemon.faults.watch();
  await expectError(job.commit(), 'DESTINATION_EXISTS');
  expect([count(isDestinationHead), count(isOwnKeyListing)]).toEqual([1, 0]);
});

it('a daemon aborts leftover uploads without reading back the ledger segment that it wrote', async () => {
  await job.setup();
  await job.runTask(0, files);
  await job.attempt(1).open('never closed');
  await expect.poll(() => job.staged().some((name) => name.includes('/opened/'))).toBe(true);
  daemon.faults.watch();
  await job.commit();
  expect(count(({ op, key }) => op === 'get' && key.includes('/opened/'))).toBe(0);
  await expect.poll(() => job.openUploads()).toEqual([]);
});
