import { afterEach, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import {
  bucket,
  closeAllDaemons,
  smallParts,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type StoreCall,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

const files = { a: 'a', b: 'b' };
const isDelete = ({ op, key }: StoreCall) => op === 'delete' && key.endsWith('/a');

async function publishHalf(job: TestJob, faults: MemoryDaemon['faults']) {
  await job.setup();
  await job.runTask(0, files);
  faults.watch(({ op, key }) => (op === 'complete' && key.endsWith('/b') ? { fail: 'before' } : undefined));
  await expect(job.commit()).rejects.toThrow(/unavailable/);
}

/** Publishes half of a job, and holds the DELETE of its rollback. */
async function stallRollback() {
  const clock = { lateMs: 0, nowMs: () => Date.now() + clock.lateMs };
  const memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock });
  const { client, faults } = await startMemoryDaemon({ memory, completeConcurrency: 1 });
  const job = new TestJob(client, memory);
  await publishHalf(job, faults);
  let wake: () => void = () => undefined;
  const until = new Promise<void>((resolve) => (wake = resolve));
  faults.watch((call) => (isDelete(call) ? { hold: 'before', until } : undefined));
  const stalled = job.abort();
  await faults.reached(isDelete);
  const resume = () => {
    wake();
    return stalled;
  };
  return { job, memory, clock, resume };
}

it('a stalled rollback does not delete the file of a rerun that wrote the same bytes', async () => {
  const { job, memory, clock, resume } = await stallRollback();
  const { client } = await startMemoryDaemon({ memory });
  await job.through(client).abort();
  const rerun = new TestJob(client, memory, { destination: job.destination });
  await rerun.setup();
  await rerun.runTask(0, files);
  await rerun.commit();
  clock.lateMs = 31_000;
  await resume();
  expect(rerun.visible()).toEqual(files);
});

it('a rollback waits while a DELETE of another call is in flight, and no longer', async () => {
  const { job, memory, resume } = await stallRollback();
  const { client, logs } = await startMemoryDaemon({ memory, requestBoundMs: 3_600_000 });
  const waiting = job.through(client).abort();
  await expect.poll(() => logs.map(({ message }) => message)).toContain('rollback waits for requests');
  expect(job.visible()).toEqual({});
  expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rollback' });
  await resume();
  expect(await waiting).toEqual({ published: false });
});

it.each(['before', 'after'] as const)(
  'a rollback outwaits a DELETE that timed out %s its effect, although its retry was answered',
  async (fail) => {
    const { client, memory, faults } = await startMemoryDaemon({ completeConcurrency: 1 });
    const job = new TestJob(client, memory);
    await publishHalf(job, faults);
    const other = await startMemoryDaemon({ memory, retry: true, requestBoundMs: 3_600_000 });
    let tries = 0;
    other.faults.watch((call) => (isDelete(call) && ++tries === 1 ? { fail, kind: 'timeout' } : undefined));
    job
      .through(other.client)
      .abort()
      .catch(() => undefined);
    await expect
      .poll(() => other.logs.map(({ message }) => message))
      .toContain('rollback waits for requests');
    expect(job.visible()).toEqual({});
    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rollback' });
  },
);

it.each([
  ['announces its DELETEs on a network disk', false, 1],
  ['announces nothing on a local disk', true, 0],
])('a rollback %s', async (_, isLocal, announcements) => {
  const memory = new MemoryObjectStore({ buckets: ['localhost'], capabilities: smallParts });
  const roots = [{ uri: 'file:///lake' }];
  const { app, client, faults } = await startMemoryDaemon({ memory, roots, completeConcurrency: 1 });
  Object.assign(app.context, { host: { hasEnded: () => false, isLocalDisk: () => isLocal } });
  const job = new TestJob(client, memory, { destination: 'file:///lake/table' });
  await publishHalf(job, faults);
  await job.abort();
  expect(faults.calls.filter(isDelete)).toHaveLength(1);
  const puts = faults.calls.filter(({ op, key }) => op === 'put' && key.includes('/opened/rollback'));
  expect(puts).toHaveLength(announcements);
});
