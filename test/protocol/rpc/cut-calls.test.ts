import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { queueEntryBody } from '../../../src/core/records/ticket.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  newDestination,
  smallParts,
  startMemoryDaemon,
  type MemoryDaemon,
  type StoreCall,
} from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable, type ReadyJob } from '../../support/memory-daemon/shared-table.js';

const isPlan = ({ op, key }: StoreCall): boolean => op === 'put' && key.includes('/plan-');
const isDecision = ({ op, key }: StoreCall): boolean => op === 'put' && key.endsWith('/decision.json');

let memory: MemoryObjectStore;
let table: SharedTable;
let aheadMs: number;

beforeEach(() => {
  aheadMs = 0;
  const clock = { nowMs: () => Date.now() + aheadMs };
  memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock });
  // A commit waits for its driver for longer than a test may run.
  table = new SharedTable(memory, newDestination(), { reconnectMs: 3_000_000 });
});
afterEach(closeAllDaemons);

describe('a commit whose call was cut before its plan was ready', () => {
  /** Returns once the plan is stored and the daemon has begun to look for the driver. */
  async function cut(ready: ReadyJob): Promise<void> {
    const { client, faults, logs } = ready.daemon;
    const resume = await ready.commitUntil(isPlan);
    client.cancelCalls();
    await expect.poll(() => logs.some(({ fields }) => fields['code'] === 'CANCELLED')).toBe(true);
    void resume().catch(() => undefined);
    await untilPolled(ready, 1);
    expect(faults.calls.filter(isDecision)).toEqual([]);
  }

  async function untilPolled({ daemon, job }: ReadyJob, times: number): Promise<void> {
    const isPoll = ({ op, key }: StoreCall): boolean => op === 'list' && key.endsWith(`.queue/${job.token}/`);
    const wanted = (times === 1 ? 0 : daemon.faults.calls.filter(isPoll).length) + times;
    await expect.poll(() => daemon.faults.calls.filter(isPoll).length).toBeGreaterThanOrEqual(wanted);
  }

  /** A daemon that never gets as far as a plan of its own. */
  async function slowDaemon(): Promise<MemoryDaemon> {
    const daemon = await startMemoryDaemon({ memory });
    daemon.faults.watch((call) => (isPlan(call) ? { kill: 'before' } : undefined));
    return daemon;
  }

  it('is decided when the retry reaches another daemon', async () => {
    const ready = await table.job(['a'], replace);
    await cut(ready);
    void ready.job
      .through((await slowDaemon()).client)
      .commit()
      .catch(() => undefined);
    await expect.poll(() => ready.job.fact('outcome.json')).toMatchObject({ outcome: 'done' });
    expect(table.names()).toEqual(['a']);
  });

  it('keeps its plan for a retry that reaches the same daemon', async () => {
    const ready = await table.job(['a'], replace);
    await cut(ready);
    await ready.job.commit();
    expect(table.names()).toEqual(['a']);
    expect(ready.daemon.faults.calls.filter(isPlan)).toHaveLength(1);
  });

  it('is not decided for a call that names other task attempts', async () => {
    const ready = await table.job(['a'], replace);
    const other = await ready.job.runTask(1, { b: 'b' });
    await cut(ready);
    const slow = await slowDaemon();
    void ready.job
      .through(slow.client)
      .commit([other])
      .catch(() => undefined);
    await slow.faults.reached(isPlan);
    await untilPolled(ready, 2);
    expect(ready.job.fact('decision.json')).toBeUndefined();
  });

  it('is not decided without the removals that the driver has added since', async () => {
    await (await table.job(['old-1', 'old-2'], append)).job.commit();
    const ready = await table.job(['a'], append);
    const { job, daemon } = ready;
    await daemon.client.addRemovals({ job: job.ref, files: ['old-1'] });
    await cut(ready);
    await daemon.client.addRemovals({ job: job.ref, files: ['old-2'] });
    await expectError(job.commit(), 'DRAINING');
    await job.commit();
    expect(table.names()).toEqual(['a']);
  });

  it('is not decided because its own renewal reaches the store late', async () => {
    const ready = await table.job(['a'], replace);
    await cut(ready);
    const intents = table.queued().filter((key) => !key.endsWith('.ticket'));
    expect(intents).not.toEqual([]);
    aheadMs = 6_000;
    for (const key of intents) await memory.put({ bucket, key }, queueEntryBody, {});
    const { calls } = ready.daemon.faults;
    await Promise.race([untilPolled(ready, 2), ready.daemon.faults.reached(isDecision)]);
    expect(calls.filter(isDecision)).toEqual([]);
  });

  it('ends when the job is aborted on another daemon', async () => {
    const ready = await table.job(['a'], replace);
    await cut(ready);
    await ready.job.through((await startMemoryDaemon({ memory })).client).abort();
    await expect.poll(() => ready.daemon.app.context.commits.since().size).toBe(0);
    await expect.poll(() => table.queued()).toEqual([]);
    expect(table.names()).toEqual([]);
  });
});

describe('AbortJob with only_if_undecided', () => {
  const cancel = { onlyIfUndecided: true };

  it('aborts a commit that waits in the queue', async () => {
    const waiting = await table.job(['b'], replace);
    const resume = await (await table.job(['a1', 'a2'], replace)).commitHalf();
    const { done } = await waiting.commitUntilWaiting();
    expect(await waiting.job.abort(cancel)).toEqual({ published: false });
    await expectError(done, 'JOB_ABORTED');
    await resume();
    expect([table.names(), waiting.job.openUploads()]).toEqual([['a1', 'a2'], []]);
  });

  it('leaves a decided commit alone', async () => {
    const ready = await table.job(['a1', 'a2'], replace);
    const resume = await ready.commitHalf();
    expect(await ready.job.abort(cancel)).toMatchObject({ published: false, decided: true });
    await resume();
    expect(table.names()).toEqual(['a1', 'a2']);
  });

  it.each(['before', 'after'] as const)('can be repeated if its write fails %s its effect', async (fail) => {
    const { job, daemon } = await table.job(['a'], replace);
    daemon.faults.watch((call) => (isDecision(call) ? { fail } : undefined));
    await expectError(job.abort(cancel), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    expect(await job.abort(cancel)).toEqual({ published: false });
    await expectError(job.commit(), 'JOB_ABORTED');
  });

  it('is rejected for earlier job attempts', async () => {
    const { job } = await table.job(['a'], replace);
    await expectError(job.abort({ ...cancel, scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' }), 'INVALID_FIELD');
    await job.commit();
  });
});

describe('GetCommitStatus', () => {
  const second = (op: StoreCall['op'], key: RegExp) => {
    let seen = 0;
    return (call: StoreCall): boolean => call.op === op && key.test(call.key) && ++seen === 2;
  };

  it.each([
    ['READING_TASKS', 'reading the task records', ({ key }: StoreCall) => key.endsWith('/tasks/')],
    ['PLANNING', 'checking the existing files', isPlan],
    ['PUBLISHING', 'publishing files, 1 of 3', second('complete', /./)],
    [
      'DELETING',
      'deleting replaced files, 0 of 1',
      ({ key, op }: StoreCall) => op === 'delete' && key.endsWith('/old'),
    ],
    ['FINISHING', 'finishing', ({ key, op }: StoreCall) => op === 'sendPut' && key.endsWith('/_SUCCESS')],
  ])('reports the step %s as "%s", until the commit has ended', async (step, description, isHeld) => {
    await (await table.job(['old'], append)).job.commit();
    const ready = await table.job(['a', 'b', 'c'], replace);
    const status = () => ready.daemon.client.getCommitStatus({ job: ready.job.ref });
    const resume = await ready.commitUntil(isHeld);
    expect((await status()).progress).toMatchObject({ step: `COMMIT_STEP_${step}`, description });
    await resume();
    expect((await status()).progress).toBeNull();
  });
});
