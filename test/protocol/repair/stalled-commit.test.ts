import { afterEach, beforeEach, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  newDestination,
  smallParts,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemonOptions,
  type StoreCall,
} from '../../support/memory-daemon/index.js';
import { append, ReadyJob, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

const day = 86_400_000;
const patient = { requestBoundMs: 2_000_000, recovery: { afterMs: 3_000_000 } };
const isDelete = ({ op, key }: StoreCall) => op === 'delete' && key.endsWith('/a');
const listsQueue = ({ op, key }: StoreCall) => op === 'list' && key.endsWith('/.queue/');

let skippedMs: number;
let memory: MemoryObjectStore;
let table: SharedTable;

beforeEach(() => {
  skippedMs = 0;
  memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock: { nowMs } });
  table = new SharedTable(memory, newDestination());
});
afterEach(closeAllDaemons);

function nowMs(): number {
  return Date.now() + skippedMs;
}

/** As in a suspended machine, only the wall clock skips time. */
function start(options: MemoryDaemonOptions = {}) {
  return startMemoryDaemon({ memory, clock: Object.assign(new SystemClock(), { nowMs }), ...options });
}

/** Each of these appends gives the file `a` the same ETag. */
async function appendSameBytes(options?: MemoryDaemonOptions): Promise<ReadyJob> {
  const daemon = await start(options);
  const job = new TestJob(daemon.client, memory, { destination: table.destination });
  await job.setup(append);
  await job.runTask(0, { a: 'same' });
  return new ReadyJob(daemon, job);
}

async function retryOf({ job }: ReadyJob): Promise<ReadyJob> {
  const daemon = await start(patient);
  return new ReadyJob(daemon, job.through(daemon.client));
}

async function stallOverwrite() {
  await (await appendSameBytes()).job.commit();
  const overwrite = await table.job(['b'], replace, { on: await start() });
  const resume = await overwrite.commitUntil(({ op, key }) => op === 'put' && key.endsWith('/outcome.json'));
  return { job: overwrite.job, resume };
}

async function finishAndPurge(job: TestJob): Promise<void> {
  const other = await start();
  await job.through(other.client).commit();
  await other.idle();
  skippedMs += 8 * day;
  await collectGarbage(other.app.context, { olderThanMs: day, ttlMs: 7 * day, dryRun: false });
  expect(job.fact('outcome.json')).toBeUndefined();
}

it('a call that wakes after gc has purged its job does not delete the file of a later job', async () => {
  const { job, resume } = await stallOverwrite();
  await finishAndPurge(job);
  await (await appendSameBytes()).job.commit();

  const resumed = resume();
  await Promise.allSettled([resumed]);
  expect(table.names()).toEqual(['a', 'b']);
  expect(job.fact('outcome.json')).toBeUndefined();
  await expectError(resumed, 'JOB_NOT_FOUND', /gc has deleted its state/);
});

it('a call that wakes after gc has purged its job does not trust an outcome that another such call writes', async () => {
  await (await appendSameBytes()).job.commit();
  const overwrite = await table.job(['b'], replace, { on: await start() });
  const { job } = overwrite;
  const resume = await overwrite.commitUntil(isDelete);
  const [key, published] = [...memory.entries(bucket)].find(([name]) =>
    name.endsWith(`${job.token}/0/outcome.json`),
  )!;
  await finishAndPurge(job);
  await (await appendSameBytes()).job.commit();
  await memory.put({ bucket, key }, published.body, {});

  await Promise.allSettled([resume()]);
  expect(table.names()).toEqual(['a', 'b']);
});

it('a call that wakes after days finishes its job if nobody else has', async () => {
  const { resume } = await stallOverwrite();
  skippedMs += 8 * day;
  await resume();
  expect(table.names()).toEqual(['b']);
});

it('a job waits for the stalled retry of an overwrite that deletes outside its destination', async () => {
  await (await appendSameBytes()).job.commit();
  const first = await new SharedTable(memory, newDestination()).job(
    ['b'],
    {
      ...replace,
      conflictScope: 'CONFLICT_SCOPE_PATHS',
      conflictPaths: [table.destination],
      allowOtherLocations: true,
    },
    { on: await start(patient) },
  );
  const resumeFirst = await first.commitUntil(isDelete);
  const resumeRetry = await (await retryOf(first)).commitUntil(isDelete);
  await resumeFirst();
  await first.daemon.idle();

  const { done } = await (await appendSameBytes(patient)).commitUntilWaiting();
  await Promise.all([resumeRetry(), done]);
  expect(table.names()).toEqual(['a']);
});

it('a job waits for a stalled call, although another call stores a later ticket for the ended job', async () => {
  await (await appendSameBytes()).job.commit();
  const first = await table.job(['b'], replace, { on: await start(patient) });
  const resumeFirst = await first.commitUntil(({ op, key }) => op === 'put' && key.endsWith('.ticket'));
  const resumeLate = await (await retryOf(first)).commitUntil(listsQueue);
  const resumeDelete = await (await retryOf(first)).commitUntil(isDelete);
  await resumeFirst();
  await first.daemon.idle();
  const hasTicket = ({ job }: ReadyJob) =>
    table.queued().some((key) => key.endsWith(`${job.token}/0.ticket`));
  expect(hasTicket(first)).toBe(false);

  const next = await appendSameBytes(patient);
  const resumeNext = await next.commitUntil((call) => listsQueue(call) && hasTicket(next));
  await resumeLate();
  expect(hasTicket(first)).toBe(true);

  const { done } = await next.untilWaiting(resumeNext());
  await Promise.all([resumeDelete(), done]);
  expect(table.names()).toEqual(['a', 'b']);
});

it('a job waits for a stalled call that began before its job had removals', async () => {
  await (await appendSameBytes()).job.commit();
  const early = await table.job(['b'], append, { on: await start(patient) });
  const resumeEarly = await early.commitUntil(listsQueue);
  const retry = await retryOf(early);
  await retry.daemon.client.addRemovals({ job: early.job.ref, files: ['a'] });
  const resumeRetry = await retry.commitUntil(isDelete);
  const stalled = early.hold(isDelete);
  const earlyDone = resumeEarly();
  await stalled.reached();
  await resumeRetry();
  await retry.daemon.idle();

  const { done } = await (await appendSameBytes(patient)).commitUntilWaiting();
  stalled.release();
  await Promise.all([earlyDone, done]);
  expect(table.names()).toEqual(['a', 'b']);
});

it('a job waits for a removal that the committing daemon has not cached', async () => {
  await (await table.job(['d1/a', 'd2/a'], append)).job.commit();
  const first = await table.job(['d1/b'], append, { on: await start(patient) });
  const { job } = first;
  await first.daemon.client.addRemovals({ job: job.ref, files: ['d1/a'] });
  await (await start()).client.addRemovals({ job: job.ref, files: ['d2/a'] });
  const resume = await first.commitUntil(({ op, key }) => op === 'delete' && key.endsWith('/d2/a'));

  const next = await table.job(['b'], append, { below: 'd2' });
  const { done } = await next.commitUntilWaiting();
  expect(table.names()).not.toContain('d2/b');
  await Promise.all([resume(), done]);
  expect(table.names()).toEqual(['d1/b', 'd2/b']);
});

it('a late retry does not decide a job again that gc purges while the retry reads it', async () => {
  const overwrite = await table.job(['b'], replace, { on: await start() });
  await overwrite.job.commit();
  await (await appendSameBytes()).job.commit();
  await overwrite.daemon.idle();
  skippedMs += 8 * day;
  const late = await retryOf(overwrite);
  let release = (): void => undefined;
  const until = new Promise<void>((resolve) => (release = resolve));
  const { faults } = late.daemon;
  faults.watch(({ key }) => (key.endsWith('/job.json') ? undefined : { hold: 'before', until }));
  const resumed = late.job.commit();
  await faults.reached(({ key }) => key.endsWith('/decision.json'));
  await collectGarbage(overwrite.daemon.app.context, { olderThanMs: day, ttlMs: 7 * day, dryRun: false });

  release();
  await Promise.allSettled([resumed]);
  expect(table.names()).toEqual(['a', 'b']);
  await expectError(resumed, 'JOB_NOT_FOUND', /gc has deleted its state/);
});
