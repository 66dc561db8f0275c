import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { Host } from '../../../src/ports/host.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  newDestination,
  smallParts,
  startMemoryDaemon,
  type MemoryDaemon,
  type MemoryDaemonOptions,
  type StoreCall,
} from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable, type ReadyJob } from '../../support/memory-daemon/shared-table.js';

/** The timers are longer than a test may run, so a call that waits for one never returns. */
const timers = { requestBoundMs: 2_000_000, recovery: { afterMs: 3_000_000 } };
const day = 86_400_000;
const partitions = { ...replace, conflictScope: 'CONFLICT_SCOPE_PARTITIONS' } as const;
const isDecision = ({ op, key }: StoreCall): boolean => op === 'put' && key.endsWith('/decision.json');
const isSecondPut = ({ op, key }: StoreCall): boolean => op === 'sendPut' && key.endsWith('/a2');

let skippedMs: number;
let memory: MemoryObjectStore;
let table: SharedTable;
let ended: Set<string>;

beforeEach(() => {
  skippedMs = 0;
  ended = new Set();
  memory = new MemoryObjectStore({
    buckets: [bucket],
    capabilities: smallParts,
    clock: { nowMs: () => Date.now() + skippedMs },
  });
  table = new SharedTable(memory, newDestination(), timers);
});
afterEach(closeAllDaemons);

function start(options: MemoryDaemonOptions = {}): Promise<MemoryDaemon> {
  return startMemoryDaemon({ memory, completeConcurrency: 1, ...timers, ...options });
}

async function onHost(daemon: string, driver?: string): Promise<MemoryDaemon> {
  const host: Host = { daemon, driver, hasEnded: (id) => ended.has(id), isLocalDisk: () => false };
  const started = await start();
  Object.assign(started.app.context, { host });
  return started;
}

async function inlineAppend(on?: MemoryDaemon): Promise<ReadyJob> {
  const ready = await table.job([], append, { on: on ?? (await start()) });
  const files = ['a1', 'a2'].map((name) => ({
    inline: { uri: `${table.destination}/${name}`, content: Buffer.from(name) },
  }));
  await ready.job.attempt(1).commit(files);
  return ready;
}

function waitsOf({ logs }: MemoryDaemon): string {
  return logs.flatMap(({ fields }) => ('waits_for' in fields ? [fields['why'] as string] : [])).join('\n');
}

const forRequests = /^Waiting up to (19\d\d|2000) s for job \S+, because a request/m;

describe('a rollback of inline files', () => {
  it('does not wait if an abort interrupts a commit whose PUTs are all answered', async () => {
    const ready = await inlineAppend();
    const resume = await ready.commitUntil(isSecondPut);
    const aborted = ready.job.abort();
    await expect.poll(() => table.names()).toEqual([]);
    expect(ready.job.fact('outcome.json')).toMatchObject({ outcome: 'rollback' });
    await expectError(resume(), 'JOB_ABORTED');
    await aborted;
    expect(table.names()).toEqual([]);
  });

  it('does not wait if the store has refused a PUT', async () => {
    const { job, daemon } = await inlineAppend();
    daemon.faults.watch((call) =>
      isSecondPut(call) ? { fail: 'before', kind: 'access-denied' } : undefined,
    );
    await expectError(job.commit(), 'STORE_ACCESS_DENIED');
    await job.through((await start()).client).abort();
    expect(table.names()).toEqual([]);
  });

  it.each([
    ['was never answered', false],
    ['was answered only when it was retried', true],
  ])('waits, and says why, if a PUT %s', async (_, retry) => {
    const { job, daemon } = await inlineAppend(await start({ retry }));
    let puts = 0;
    daemon.faults.watch((call) =>
      isSecondPut(call) ? { fail: 'before', kind: ++puts === 1 ? 'timeout' : 'access-denied' } : undefined,
    );
    await expect(job.commit()).rejects.toThrow();
    await daemon.idle();
    job.abort().catch(() => undefined);
    await expect.poll(() => waitsOf(daemon)).toMatch(forRequests);
    expect(job.fact('outcome.json')).toMatchObject({ outcome: 'rollback' });
    expect(table.names(), 'visible files are deleted before the wait').toEqual([]);
  });

  it('waits for a call of an earlier release however old its entry is, because that call keeps no lease', async () => {
    const dead = await inlineAppend();
    await dead.dieAt(isSecondPut);
    const key = table.queued().find((each) => each.includes('.intent.'))!;
    await memory.put({ bucket, key: key.replace(/\w+$/, '0123456789abcdef') }, Buffer.from(''), {});
    skippedMs += day;
    const daemon = await start();
    dead.job
      .through(daemon.client)
      .abort()
      .catch(() => undefined);
    await expect.poll(() => waitsOf(daemon)).toMatch(forRequests);
  });

  it.each(['before', 'after'] as const)(
    'completes if the entry that spares the wait fails %s its effect',
    async (fail) => {
      const ready = await inlineAppend(await start({ requestBoundMs: 50 }));
      const resume = await ready.commitUntil(isSecondPut);
      await memory.put(
        { bucket, key: ready.daemon.faults.calls.find(isSecondPut)!.key },
        Buffer.from('foreign'),
        {},
      );
      ready.daemon.faults.watch(({ op, key }) =>
        op === 'put' && key.endsWith('_quiet') ? { fail } : undefined,
      );
      await expectError(resume(), 'DESTINATION_EXISTS');
      expect(ready.job.visible()).toEqual({ a2: 'foreign' });
      await expect.poll(() => table.queued()).toEqual([]);
    },
  );
});

describe('after a commit that succeeded with a retry', () => {
  async function overwriteWithTimeout(failing: StoreCall['op'], options: MemoryDaemonOptions = {}) {
    await (await table.job(['a'], append)).job.commit();
    const { job, daemon } = await table.job(['b'], replace, { on: await start({ retry: true, ...options }) });
    let tries = 0;
    daemon.faults.watch(({ op }) =>
      op === failing && ++tries === 1 ? { fail: 'before', kind: 'timeout' } : undefined,
    );
    await job.commit();
    expect(tries).toBeGreaterThan(1);
    return daemon;
  }

  // The first try could delete or replace a file of the next job.
  it.each(['delete', 'sendPut'] as const)(
    'the next overwrite outwaits an unanswered %s, even if its daemon has stopped',
    async (op) => {
      await (await overwriteWithTimeout(op)).app.close();
      const next = await table.job(['a'], replace);
      next.job.commit().catch(() => undefined);
      await expect.poll(() => waitsOf(next.daemon)).toMatch(forRequests);
      expect(table.names()).toEqual(['b']);
    },
  );

  it('the daemon leaves the queue when the unanswered request has expired', async () => {
    await overwriteWithTimeout('delete', { requestBoundMs: 300 });
    await expect.poll(() => table.queued()).toEqual([]);
  });

  it('the next overwrite does not wait for a Complete, which takes effect only once', async () => {
    await overwriteWithTimeout('complete');
    await (await table.job(['a'], replace)).job.commit();
    expect(table.names()).toEqual(['a']);
  });
});

describe('a commit waits for no timer', () => {
  it('after a daemon with queued commits has shut down', async () => {
    const resume = await (await table.job(['a1', 'a2'], replace)).commitHalf();
    const queued = [];
    for (const name of ['b', 'c', 'd', 'e']) {
      const ready = await table.job([name], replace);
      const { done } = await ready.commitUntilWaiting();
      queued.push({ ready, done });
    }
    for (const { ready, done } of queued) {
      await ready.daemon.app.close();
      // The process exits at this point.
      ready.daemon.faults.watch(() => ({ fail: 'before' }));
      await expectError(done, 'DRAINING');
    }
    await resume();
    const { client } = await start();
    await Promise.all(queued.map(({ ready }) => ready.job.through(client).commit()));
    expect(table.names()).toEqual(['e']);
    await expect.poll(() => table.queued()).toEqual([]);
  });

  it('after a retried commit to another partition, although it does wait in the same partition', async () => {
    const retried = await table.job(['day=1/a1', 'day=1/a2'], partitions);
    await retried.dieHalfway();
    const daemon = await start();
    await retried.job.through(daemon.client).commit();
    await daemon.app.close();
    await (await table.job(['day=2/b'], partitions)).job.commit();
    const same = await table.job(['day=1/c'], partitions);
    await same.commitUntilWaiting();
    expect(waitsOf(same.daemon)).toMatch(forRequests);
    expect(table.names()).toEqual(['day=1/a1', 'day=1/a2', 'day=2/b']);
  });

  it.each([
    ['rolled back', isSecondPut, append, ['b']],
    ['finished, in an append', isMarker, append, ['a1', 'a2', 'b']],
    ['finished, in an overwrite', isMarker, replace, ['b']],
  ])('a day after the crash of a job that is then %s', async (_, isFatal, options, names) => {
    await (await inlineAppend()).dieAt(isFatal);
    skippedMs += day;
    const { job, daemon } = await table.job(['b'], options);
    await job.commit();
    expect([table.names(), waitsOf(daemon)]).toEqual([names, '']);
    expect(job.marker()).toContain(job.token);
  });

  it('next to a dead, undecided job of another partition', async () => {
    await (await table.job(['day=1/a'], partitions)).dieAt(isDecision);
    skippedMs += 20_000;
    const { job } = await table.job(['day=2/b'], append);
    await job.commit();
    expect(table.names()).toEqual(['day=2/b']);
    expect(job.marker()).toContain(job.token);
  });

  it('right after the daemon and the driver of a job have died on the same host', async () => {
    await (await table.job(['a1', 'a2'], append, { on: await onHost('daemon', 'driver') })).dieHalfway();
    ended = new Set(['daemon', 'driver']);
    const { job, daemon } = await table.job(['b'], append, { on: await onHost('next') });
    await job.commit();
    expect([table.names(), waitsOf(daemon)]).toEqual([['b'], '']);
  });
});

function isMarker({ op, key }: StoreCall): boolean {
  return op === 'sendPut' && key.endsWith('/_SUCCESS');
}

it.each([
  ['a shared daemon', undefined],
  ['the private daemon of a living driver', 'driver'],
])('the death of %s does not end its job, because the driver retries', async (_, driver) => {
  const next = await table.job(['b'], append, { on: await onHost('next') });
  const interrupted = await table.job(['a1', 'a2'], append, { on: await onHost('daemon', driver) });
  await interrupted.dieHalfway();
  ended.add('daemon');
  const { done } = await next.commitUntilWaiting();
  expect(waitsOf(next.daemon)).toMatch(
    /^Waiting up to \d+ s for job \S+, whose commit has stopped but may resume/,
  );
  await interrupted.job.through(next.daemon.client).commit();
  await done;
  expect(table.names()).toEqual(['a1', 'a2', 'b']);
});

it('an abort ends a commit that is waiting for the requests of a dead job', async () => {
  const next = await table.job(['b'], append, { on: await onHost('next') });
  await (await inlineAppend(await onHost('dead', 'dead'))).dieAt(isSecondPut);
  ended.add('dead');
  const { done } = await next.commitUntilWaiting();
  expect(waitsOf(next.daemon)).toMatch(forRequests);
  await next.job.abort();
  await expectError(done, 'JOB_ABORTED');
});

describe('a commit whose client has gone', () => {
  const hasStopped = ({ app }: MemoryDaemon): boolean => app.context.commits.since().size === 0;

  it('stops waiting in the queue and publishes nothing, until the client retries', async () => {
    const left = await table.job(['b'], append);
    const resume = await (await table.job(['a1', 'a2'], replace)).commitHalf();
    await left.commitUntilWaiting();
    left.daemon.client.cancelCalls();
    await expect.poll(() => hasStopped(left.daemon)).toBe(true);
    await resume();
    await (await table.job(['c'], append)).job.commit();
    expect([table.names(), left.job.fact('decision.json')]).toEqual([['a1', 'a2', 'c'], undefined]);
    await left.job.commit();
    expect(table.names()).toEqual(['a1', 'a2', 'b', 'c']);
  });

  it.each([
    ['stops just before its decision', ({ key }: StoreCall) => key.includes('/plan-'), []],
    ['continues after its decision', ({ op }: StoreCall) => op === 'complete', ['a']],
  ])('%s', async (_, isHeld, names) => {
    const left = await table.job(['a'], replace);
    const resume = await left.commitUntil(isHeld);
    left.daemon.client.cancelCalls();
    // These calls follow the cancellation on the same connection.
    for (let calls = 0; calls < 2; calls++) await left.daemon.client.getCommitStatus({ job: left.job.ref });
    await resume().catch(() => undefined);
    await expect.poll(() => hasStopped(left.daemon)).toBe(true);
    expect(table.names()).toEqual(names);
  });

  it('stops waiting for a job whose rerun it may be', async () => {
    await (await table.job(['a1', 'a2'], append)).dieHalfway();
    const left = await table.job(['b1', 'b2'], append);
    await left.commitUntilWaiting();
    left.daemon.client.cancelCalls();
    await expect.poll(() => hasStopped(left.daemon)).toBe(true);
    expect(table.names()).toEqual(['a1']);
  });

  it('continues for a retry that has joined it', async () => {
    const left = await table.job(['b'], append);
    const resume = await (await table.job(['a1', 'a2'], replace)).commitHalf();
    await left.commitUntilWaiting();
    const client = left.daemon.connect();
    const retry = left.job.through(client).commit();
    await client.getCommitStatus({ job: left.job.ref });
    left.daemon.client.cancelCalls();
    await resume();
    await retry;
    expect(table.names()).toEqual(['a1', 'a2', 'b']);
  });

  it('is rolled back by a private daemon that outlives its driver, so that a rerun does not double the rows', async () => {
    const resume = await (await inlineAppend(await onHost('daemon', 'driver'))).commitUntil(isSecondPut);
    ended.add('driver');
    await expectError(resume(), 'JOB_ABORTED', /driver died/);
    expect(table.names()).toEqual([]);
  });
});
