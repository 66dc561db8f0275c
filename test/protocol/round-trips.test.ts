import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../support/memory-daemon/index.js';
import type { StoreCall } from '../support/memory-daemon/faulty-store.js';

/** Which requests of a commit go together: one of them is held until the other one has come. */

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
const isLookAtKeys: Matcher = ({ op, key }) => op === 'list' && key.endsWith('/part-');
const isLookForData: Matcher = ({ op, key }) => op === 'head' && job.destination.endsWith(`/${key}`);

function holdUntil(held: Matcher, other: Matcher): void {
  daemon.faults.watch((call) =>
    held(call) ? { hold: 'before', until: daemon.faults.reached(other) } : undefined,
  );
}

function count(matches: Matcher): number {
  return daemon.faults.calls.filter(matches).length;
}

const files = { 'part-a': 'a', 'part-b': 'b' };

it('the records are listed while job.json is read, once', async () => {
  await job.setup();
  await job.runTask(0, files);
  holdUntil(isJobRead, isRecordListing);
  await job.commit();
  expect(job.visible()).toEqual(files);
  expect([count(isJobRead), count(isRecordListing)]).toEqual([1, 1]);
});

it('a commit that is repeated is answered though that listing fails', async () => {
  await job.setup();
  await job.runTask(0, files);
  const first = await job.commit();
  daemon.faults.watch((call) => (isRecordListing(call) ? { fail: 'before' } : undefined));
  expect(await job.commit()).toEqual(first);
});

it('an operator’s commit, beside which tasks may still commit, lists them as late as it can', async () => {
  await job.setup();
  await job.runTask(0, files);
  daemon.faults.watch();
  await daemon.app.admin.commit(job.token);
  const { calls } = daemon.faults;
  expect(calls.findLastIndex(isRecordListing)).toBeGreaterThan(calls.findLastIndex(isJobRead));
  expect(job.visible()).toEqual(files);
});

it('the plan is written while the destination is looked at, once', async () => {
  await job.setup();
  await job.runTask(0, files);
  holdUntil(isLookAtKeys, isPlan);
  await job.commit();
  expect(job.visible()).toEqual(files);
  expect([count(isLookAtKeys), count(isPlan)]).toEqual([1, 1]);
});

it('where a key holds an object, the decision names another plan, which says so', async () => {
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
  'nothing is decided where that plan fails %s its effect',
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

it('mode replace looks for old data and at its own keys together, and writes one plan', async () => {
  await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
  await job.runTask(0, files);
  holdUntil(isLookForData, isLookAtKeys);
  await job.commit();
  expect(job.visible()).toEqual(files);
  expect([count(isLookForData), count(isPlan)]).toEqual([1, 1]);
});

it('two files of one key are refused without a look at the destination', async () => {
  await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
  await job.runTask(0, files);
  await job.runTask(1, files);
  daemon.faults.watch();
  await expectError(job.commit(), 'DUPLICATE_KEY');
  expect([count(isLookForData), count(isLookAtKeys)]).toEqual([0, 0]);
});

it('mode fail refuses a destination with data without a look at the job’s own keys', async () => {
  const other = new TestJob(daemon.client, daemon.memory, { destination: job.destination });
  await job.setup({ conflictMode: 'CONFLICT_MODE_FAIL' });
  await job.runTask(0, files);
  await other.setup();
  await other.runTask(0, { other: 'other' });
  await other.commit();
  daemon.faults.watch();
  await expectError(job.commit(), 'DESTINATION_EXISTS');
  expect([count(isLookForData), count(isLookAtKeys)]).toEqual([1, 0]);
});

it('a ledger segment that this daemon wrote is not read, and its losers are aborted', async () => {
  await job.setup();
  await job.runTask(0, files);
  await job.attempt(1).open('never closed');
  await expect.poll(() => job.staged().some((name) => name.includes('/opened/'))).toBe(true);
  daemon.faults.watch();
  await job.commit();
  expect(count(({ op, key }) => op === 'get' && key.includes('/opened/'))).toBe(0);
  await expect.poll(() => job.openUploads()).toEqual([]);
});
