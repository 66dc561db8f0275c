import { afterEach, describe, expect, it } from 'vitest';
import { decodeLedgerSegment } from '../../../src/core/records/ledger-segment.js';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type StoreCall,
} from '../../support/memory-daemon/index.js';
import { eventually } from '../../support/eventually.js';
import { clockWaitingFor, gate } from '../gates.js';

afterEach(closeAllDaemons);

const ledgerIntervalMs = 20;

/** A periodic flush can land after the last listing of a job that is ending. Only gc deletes that segment. */
const withoutPeriodicFlush = { ledgerIntervalMs: 3_600_000 };

async function start(options = {}) {
  const daemon = await startMemoryDaemon({ ledgerIntervalMs, ...options });
  const job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
  return { daemon, job };
}

/** Flushes the ledger, and waits for all flushes and their cleanup. This also stops the periodic flush. */
const flushLedger = ({ app }: MemoryDaemon) => app.context.ledger.close();

describe('a task attempt whose job has ended', () => {
  it.each(['abort', 'commit'] as const)(
    'a zombie task cannot open a file once its daemon has seen the job’s %s',
    async (end) => {
      const { daemon, job } = await start();
      const zombie = job.attempt(0);
      await zombie.open('before');
      await job[end]();
      const reason = end === 'abort' ? 'JOB_ABORTED' : 'JOB_COMMITTED';
      // A few files may be opened before the daemon notices. The daemon aborts those uploads itself.
      await eventually(async () => {
        const opened = zombie.open(`late-${zombie.unfinished.length}`);
        await expectError(opened, reason);
      });
      await eventually(() => {
        expect(job.openUploads()).toEqual([]);
      });
      await flushLedger(daemon);
      await expectError(zombie.open('later'), reason);
    },
  );

  it('a task that reruns after an earlier job attempt’s commit has finished leaves no upload open', async () => {
    const { daemon, job } = await start();
    await job.runTask(0, { a: 'a' });
    await job.commit();
    const next = job.nextAttempt();
    await next.setup();
    await next.commit();
    const rerun = next.attempt(0);
    await rerun.write('z', 'z');
    await rerun.commit();
    await flushLedger(daemon);
    await daemon.idle();
    expect(next.openUploads()).toEqual([]);
    expect(next.visible()).toEqual({ a: 'a' });
  });
});

describe.each([
  { isInLedger: false, where: 'only in the daemon’s memory' },
  { isInLedger: true, where: 'in the stored ledger' },
])('a zombie task whose upload is $where when the job ends', ({ isInLedger }) => {
  it('CommitTask after AbortJob is rejected, and leaves no upload or task record (SPARK-25250)', async () => {
    const { daemon, job } = await start(withoutPeriodicFlush);
    const zombie = job.attempt(0);
    await zombie.write('z', 'z');
    if (isInLedger) await flushLedger(daemon);
    await job.abort();
    await expectError(zombie.commit(), 'JOB_ABORTED');
    expect(job.openUploads()).toEqual([]);
    await expectError(zombie.commit(), 'JOB_ABORTED');
    await flushLedger(daemon);
    await daemon.idle();
    expect(job.recordsLeft()).toEqual([]);
    expect(job.visible()).toEqual({});
  });

  it('CommitTask is rejected if the job was already committed without that attempt (SPARK-40647)', async () => {
    const { daemon, job } = await start(withoutPeriodicFlush);
    const zombie = job.attempt(0, 1);
    await zombie.write('z', 'z');
    if (isInLedger) await flushLedger(daemon);
    await job.runTask(0, { a: 'a' });
    await job.commit();
    await expectError(zombie.commit(), 'JOB_COMMITTED');
    expect(job.openUploads()).toEqual([]);
    await flushLedger(daemon);
    await daemon.idle();
    expect(job.recordsLeft()).toEqual([]);
    expect(job.visible()).toEqual({ a: 'a' });
  });

  it('a zombie task of a superseded job attempt leaves no upload open after the next job attempt has ended', async () => {
    const { daemon, job } = await start(withoutPeriodicFlush);
    const zombie = job.attempt(0);
    await zombie.write('z', 'z');
    if (isInLedger) await flushLedger(daemon);
    const next = job.nextAttempt();
    await next.setup();
    await next.runTask(0, { a: 'a' });
    await next.commit();
    await expectError(zombie.commit(), 'JOB_SUPERSEDED');
    await flushLedger(daemon);
    await daemon.idle();
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
  });
});

it('a file that appears after the rollback is deleted, even after a second AbortJob (s3proxy, versitygw)', async () => {
  const { daemon, job } = await start();
  await job.runTask(0, { a: 'a', b: 'b' });
  const late = daemon.memory.uploads('lake').find(({ key }) => key.endsWith('/b'))!;
  daemon.faults.watch(({ op, key }) =>
    op === 'complete' && key.endsWith('/b') ? { kill: 'before' } : undefined,
  );
  job.commit().catch(() => undefined);
  await daemon.faults.reached(({ op, key }) => op === 'complete' && key.endsWith('/b'));
  daemon.kill();
  // Delay the second cleanup pass until the steps below have run.
  const secondPass = gate();
  const other = await startMemoryDaemon({ memory: daemon.memory, clock: clockWaitingFor(secondPass.opened) });
  const seen = job.through(other.client);
  expect(await seen.abort()).toEqual({ published: false });
  expect(await seen.abort()).toEqual({ published: false });
  // Simulate the Complete that was still in flight.
  await daemon.memory.put(late, Buffer.from('b'), { metadata: late.metadata });
  expect(job.visible()).toEqual({ b: 'b' });
  secondPass.open();
  await other.idle();
  expect(job.visible()).toEqual({});
  expect(job.recordsLeft()).toEqual([]);
});

it('if an upload completes after the rollback has finished, the daemon that completed it deletes the file (s3proxy, versitygw)', async () => {
  const { daemon, job } = await start();
  await job.runTask(0, { a: 'a', b: 'b' });
  const late = daemon.memory.uploads('lake').find(({ key }) => key.endsWith('/b'))!;
  let goOn = (): void => undefined;
  const until = new Promise<void>((resolve) => (goOn = resolve));
  const isLate = ({ op, key }: StoreCall): boolean => op === 'complete' && key.endsWith('/b');
  daemon.faults.watch((call) => (isLate(call) ? { hold: 'before', until } : undefined));
  const commit = expectError(job.commit(), 'JOB_ABORTED');
  await daemon.faults.reached(isLate);
  const other = await startMemoryDaemon({ memory: daemon.memory });
  expect(await job.through(other.client).abort()).toEqual({ published: false });
  await other.idle();
  expect(job.recordsLeft()).toEqual([]);
  await daemon.memory.put(late, Buffer.from('b'), { metadata: late.metadata });
  goOn();
  await commit;
  expect(job.visible()).toEqual({});
});

describe('uploads of a client that vanished', () => {
  it('AbortJob on another daemon uses the ledger to abort the uploads of a dead client', async () => {
    const { daemon, job } = await start();
    await job.attempt(0).open('orphan');
    await eventually(() => {
      expect(job.recordsLeft()).toHaveLength(1);
    });
    daemon.kill();
    const other = await startMemoryDaemon({ memory: daemon.memory });
    await job.through(other.client).abort();
    await other.idle();
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
  });

  it('CommitJob on another daemon uses the ledger to abort the uploads of a dead client', async () => {
    const { daemon, job } = await start();
    await job.attempt(0, 0).write('orphan', 'x');
    await job.attempt(1).open('orphan-too');
    await eventually(() => {
      const segments = daemon.memory.objects('lake').filter(({ key }) => key.includes('/opened/'));
      expect(segments.flatMap(({ body, key }) => decodeLedgerSegment(body, key))).toHaveLength(2);
    });
    daemon.kill();
    const other = await startMemoryDaemon({ memory: daemon.memory });
    const seen = job.through(other.client);
    await seen.runTask(0, { a: 'a' }, 1);
    await seen.commit();
    await other.idle();
    expect(job.visible()).toEqual({ a: 'a' });
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
  });

  it('the uploads of a dead client are not aborted while the job runs', async () => {
    const { daemon, job } = await start();
    const slow = job.attempt(0);
    await slow.open('slow');
    await expect.poll(() => job.recordsLeft()).toHaveLength(1);
    await flushLedger(daemon);
    expect(job.openUploads()).toEqual(['slow']);
    const other = job.attempt(1);
    await other.write('b', 'b');
    await flushLedger(daemon);
    await other.commit();
    await slow.abort();
    await job.commit();
    expect(job.visible()).toEqual({ b: 'b' });
  });

  it('a fully uploaded file of a killed task attempt never becomes visible (HIVE-27899)', async () => {
    const { daemon, job } = await start(withoutPeriodicFlush);
    const killed = job.attempt(0);
    await killed.write('part-0', 'half');
    await job.runTask(0, { 'part-0': 'whole' }, 1);
    await job.commit();
    await flushLedger(daemon);
    await daemon.idle();
    expect(job.visible()).toEqual({ 'part-0': 'whole' });
    expect(job.openUploads()).toEqual([]);
    expect(job.recordsLeft()).toEqual([]);
  });

  it('open uploads are written to the ledger when the daemon shuts down gracefully', async () => {
    const { daemon, job } = await start({ ledgerIntervalMs: 600_000 });
    await job.attempt(0).open('orphan');
    expect(job.recordsLeft()).toEqual([]);
    await daemon.close();
    expect(job.recordsLeft()).toHaveLength(1);
  });
});

it('a daemon that shuts down retries a rejected ledger write', async () => {
  const daemon = await startMemoryDaemon();
  const job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
  await job.attempt(0).open('never-closed');
  let refused = 0;
  daemon.faults.watch(({ op, key }) =>
    op === 'put' && key.includes('/opened/') && refused++ === 0
      ? { fail: 'before', kind: 'access-denied' }
      : undefined,
  );
  await daemon.close();
  expect(refused).toBe(2);
  expect(job.staged().filter((name) => name.includes('/opened/'))).toHaveLength(1);
});
