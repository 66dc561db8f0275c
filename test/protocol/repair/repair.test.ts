import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { maintain, Maintenance } from '../../../src/app/gc/maintenance.js';
import {
  bucket,
  closeAllDaemons,
  expectError,
  newDestination,
  smallParts,
  staging,
  startMemoryDaemon,
  type MemoryDaemon,
  type MemoryDaemonOptions,
} from '../../support/memory-daemon/index.js';
import { append, replace, SharedTable } from '../../support/memory-daemon/shared-table.js';

/** Tests the background repair of jobs whose daemon and driver have died. The tests control the store's clock. */

const recovery = { afterMs: 1_000 };
const week = 7 * 86_400_000;
const noGc = { intervalMs: 0, ttlMs: week };

let nowMs: number;
let memory: MemoryObjectStore;
let table: SharedTable;

beforeEach(() => {
  nowMs = Date.now();
  memory = new MemoryObjectStore({
    buckets: [bucket],
    capabilities: smallParts,
    clock: { nowMs: () => nowMs },
  });
  // No other daemon renews within a test, so the store's clock alone makes a job stale.
  table = new SharedTable(memory, newDestination(), { recovery: { afterMs: 150_000 } });
});
afterEach(closeAllDaemons);

function start(options: MemoryDaemonOptions = {}): Promise<MemoryDaemon> {
  return startMemoryDaemon({ memory, recovery, ...options });
}

/** One poll by a daemon that has just started. */
async function poll(daemon: MemoryDaemon, schedule = noGc): Promise<void> {
  const { context } = daemon.app;
  await new Maintenance(context, context.roots.all[0]!, schedule).poll();
  await daemon.idle();
}

function repairs({ logs }: MemoryDaemon): unknown[] {
  return logs.filter(({ message }) => message === 'job repaired').map(({ fields }) => fields['result']);
}

describe('a later commit to the same table', () => {
  it('a commit first rolls back a dead append to the same table, so that a rerun does not duplicate rows', async () => {
    const dead = await table.job(['a1', 'a2'], append);
    await dead.dieHalfway();
    nowMs += 150_000;
    const daemon = await start();
    await (await table.job(['b1', 'b2'], append, { on: daemon })).job.commit();
    expect([table.names(), dead.job.openUploads()]).toEqual([['b1', 'b2'], []]);
    expect(repairs(daemon)).toEqual(['roll-back']);
    await expectError(dead.job.through(daemon.client).commit(), 'JOB_ABORTED', /recovery\.after/);
  });

  it('a commit waits for an interrupted job whose driver may still be waiting for its daemon to restart', async () => {
    const interrupted = await table.job(['a1', 'a2'], append);
    await interrupted.dieHalfway();
    nowMs += 135_000;
    const next = await table.job(['b'], append);
    const waiting = await next.commitUntilWaiting();
    expect(table.names()).toEqual(['a1']);
    await interrupted.job.through(next.daemon.client).commit();
    await waiting.done;
    expect(table.names()).toEqual(['a1', 'a2', 'b']);
  });

  it.each([
    ['new names', [], ['b1', 'b2']],
    ['the names of the files that it replaces', ['a1', 'a2'], ['a1', 'a2']],
  ])(
    'an immediate rerun that writes %s waits until the dead job is repaired, then writes _SUCCESS',
    async (_, old, names) => {
      await (await table.job(old, append)).job.commit();
      await (await table.job(['a1', 'a2'], append)).dieHalfway();
      nowMs += 500;
      const rerun = await table.job(names, append, { on: await start() });
      const waiting = await rerun.commitUntilWaiting();
      nowMs += 500;
      await waiting.done;
      expect(rerun.job.visible()).toEqual(Object.fromEntries(names.map((name) => [name, rerun.job.token])));
      expect(rerun.job.marker()).toContain(rerun.job.token);
    },
  );

  it('a commit succeeds even if a dead append to the same table has a corrupted decision record', async () => {
    const dead = await table.job(['a1', 'a2'], append);
    await dead.dieHalfway();
    await memory.put({ bucket, key: `${staging}/${dead.job.token}/0/decision.json` }, Buffer.from('{'), {});
    nowMs += 150_000;
    await (await table.job(['b'], append, { on: await start() })).job.commit();
    expect(table.names()).toEqual(['a1', 'b']);
  });

  it('a slow commit is not treated as dead while it keeps renewing its entry in the commit queue', async () => {
    const slow = await table.job(['a1', 'a2'], append, { on: await start({ completeConcurrency: 1 }) });
    const resume = await slow.commitHalf();
    nowMs += 3_600_000;
    const renewed = (): boolean =>
      table.queued().some((key) => memory.peek({ bucket, key })?.lastModifiedMs === nowMs);
    await expect.poll(renewed).toBe(true);
    const daemon = await start();
    await poll(daemon);
    await (await table.job(['b'], append, { on: daemon })).job.commit();
    await resume();
    expect([table.names(), repairs(daemon)]).toEqual([['a1', 'a2', 'b'], []]);
  });

  it('a commit waits until the presigned requests of a dead daemon have expired', async () => {
    const { job, daemon } = await table.job([], append);
    const attempt = job.attempt(1);
    await attempt.commit([{ inline: { uri: `${table.destination}/a`, content: Buffer.from('a') } }]);
    let land = (): void => undefined;
    const until = new Promise<void>((resolve) => (land = resolve));
    let isDead = false;
    daemon.faults.watch(({ op }) => {
      if (isDead) return { kill: 'before' };
      isDead = op === 'sendPut';
      return isDead ? { hold: 'before', until } : undefined;
    });
    job.commit().catch(() => undefined);
    await daemon.faults.reached(() => isDead);
    daemon.kill();
    const survivor = await start({ requestBoundMs: 45_000, recovery: {} });
    await job.through(survivor.client).commit();

    const next = await table.job(['b'], replace, { on: survivor });
    const overwrite = await next.commitUntilWaiting();
    land();
    await daemon.faults.quiet();
    nowMs += 45_000;
    // A retry stands in for the renewal that would tell the waiting call the store's time.
    await Promise.race([
      overwrite.done,
      next.job.through((await start({ requestBoundMs: 45_000, recovery: {} })).client).commit(),
    ]);
    expect(table.names()).toEqual(['b']);
  });

  it('an overwrite succeeds after a dead job that can be neither finished nor rolled back', async () => {
    await (await table.job(['a1', 'a2'], append)).job.commit();
    const dead = await table.job(['a1', 'a2'], append);
    await dead.dieHalfway();
    for (const upload of memory.uploads(bucket)) await memory.abort(upload);
    nowMs += 150_000;
    const daemon = await start();
    await (await table.job(['b'], replace, { on: daemon })).job.commit();
    expect([table.names(), repairs(daemon)]).toEqual([['b'], ['leave']]);
  });
});

describe('the repair loop', () => {
  it('the repair loop rolls back a half-published append without any client call', async () => {
    await (await table.job(['a1', 'a2'], append)).dieHalfway();
    nowMs += 150_000;
    const daemon = await start();
    const stop = new AbortController();
    const running = maintain(daemon.app.context, noGc, stop.signal);
    await expect.poll(() => repairs(daemon)).toEqual(['roll-back']);
    stop.abort();
    await running;
    expect([table.names(), memory.uploads(bucket)]).toEqual([[], []]);
  });

  it('the repair loop finishes an overwrite whose new files are all visible, and later clears the commit queue', async () => {
    await (await table.job(['old'], append)).job.commit();
    const dead = await table.job(['a'], replace);
    await dead.dieAt(({ op, key }) => op === 'delete' && key.endsWith('/old'));
    nowMs += 150_000;
    const daemon = await start();
    await poll(daemon);
    expect([table.names(), repairs(daemon)]).toEqual([['a'], ['finish']]);
    expect(dead.job.marker()).toContain(dead.job.token);
    nowMs += 150_000;
    await poll(daemon);
    expect([table.queued(), dead.job.recordsLeft()]).toEqual([[], []]);
  });

  it('the repair loop aborts a job that died in the commit queue, and aborts its uploads', async () => {
    const dead = await table.job(['a'], replace);
    await dead.dieAt(({ op, key }) => op === 'put' && key.endsWith('/decision.json'));
    nowMs += 150_000;
    const daemon = await start();
    await poll(daemon);
    expect([table.names(), dead.job.openUploads(), repairs(daemon)]).toEqual([[], [], ['abort']]);
  });

  it('the repair loop finishes a commit that a restarted application master has taken over', async () => {
    const dead = await table.job(['a1', 'a2'], append);
    await dead.dieHalfway();
    const daemon = await start();
    const restarted = dead.job.through(daemon.client).nextAttempt();
    await restarted.setup(append);
    nowMs += 150_000;
    await poll(daemon);
    expect(table.names()).toEqual(['a1', 'a2']);
    await restarted.commit();
  });

  it('the repair loop keeps the uploads that a restarted application master has recovered from a dead commit', async () => {
    const dead = await table.job([], append);
    const done = await dead.job.runTask(1, { a: 'a' });
    await dead.dieAt(({ op, key }) => op === 'put' && key.endsWith('/decision.json'));
    const daemon = await start();
    const restarted = dead.job.through(daemon.client).nextAttempt();
    await restarted.setup(append);
    await restarted.recover(done);
    nowMs += 150_000;
    await poll(daemon);
    await restarted.commit();
    expect(table.names()).toEqual(['a']);
  });

  it('the repair loop does not touch a job that is still running its tasks', async () => {
    const { job } = await table.job(['a'], append);
    nowMs += 86_400_000;
    await poll(await start(), { intervalMs: 3_600_000, ttlMs: week });
    await job.commit();
    expect(table.names()).toEqual(['a']);
  });

  it('after a store outage, the repair loop gives a live daemon time to renew its entry in the commit queue', async () => {
    const slow = await table.job(['a1', 'a2'], append);
    const resume = await slow.commitHalf();
    nowMs += 150_000;
    const daemon = await start();
    let listings = 0;
    daemon.faults.watch(({ op, key }) => {
      if (op !== 'list' || !key.includes('/.queue/') || ++listings !== 2) return undefined;
      const intent = table.queued().find((each) => each.includes('.intent.'))!;
      return { hold: 'before', until: memory.put({ bucket, key: intent }, Buffer.from(''), {}) };
    });
    await poll(daemon);
    await resume();
    expect([table.names(), repairs(daemon)]).toEqual([['a1', 'a2'], []]);
  });

  it('the repair loop leaves a dead job to the operator if recovery is turned off', async () => {
    const dead = await table.job(['a1', 'a2'], append);
    await dead.dieHalfway();
    nowMs += 150_000;
    const daemon = await start({ recovery: { ...recovery, enabled: false } });
    await poll(daemon);
    const overwrite = await (await table.job(['b'], replace, { on: daemon })).commitUntilWaiting();
    expect(table.names()).toEqual(['a1']);
    await daemon.app.admin.abort(dead.job.token, 'by the operator');
    await overwrite.done;
    expect(table.names()).toEqual(['b']);
  });
});

it.each([
  ['other roots', { uri: `s3a://${bucket}/elsewhere` }],
  ['other principals', { uri: `s3a://${bucket}`, principals: ['alice'] }],
])('a daemon with %s does not repair another daemon’s dead job in a shared staging root', async (_, root) => {
  const dead = await table.job(['a'], { ...append, publishManifest: true });
  await dead.dieAt(({ op, key }) => op === 'sendPut' && key.endsWith('_manifest.json'));
  nowMs += week;
  const schedule = { intervalMs: 365 * 86_400_000, ttlMs: week };
  await poll(await start({ roots: [root] }), schedule);
  expect(dead.job.fact('outcome.json')).toMatchObject({ outcome: 'published' });
  const own = await start();
  await poll(own, schedule);
  expect(table.manifest()).toEqual([`${table.destination}/a`]);
  expect(own.logs.map(({ message }) => message)).toContain('gc finished');
});

describe('automatic gc', () => {
  const yearly = { intervalMs: 365 * 86_400_000, ttlMs: week };

  it('automatic gc aborts a job that was abandoned a week ago', async () => {
    const { job } = await table.job(['a'], append);
    nowMs += week;
    await poll(await start(), yearly);
    expect([job.openUploads(), job.fact('decision.json')]).toMatchObject([[], { decision: 'abort' }]);
  });

  it('automatic gc runs on only one daemon, and the other daemons send one LIST per poll', async () => {
    const daemons = await Promise.all(Array.from({ length: 10 }, () => start()));
    await Promise.all(daemons.map((daemon) => poll(daemon, yearly)));
    expect(
      daemons.flatMap(({ logs }) => logs).filter(({ message }) => message === 'gc finished'),
    ).toHaveLength(1);
    for (const daemon of daemons) {
      daemon.faults.watch();
      await poll(daemon, yearly);
      expect(daemon.faults.calls.map(({ op }) => op)).toEqual(['list']);
    }
  });

  it.each(['before', 'after'] as const)(
    'automatic gc survives a lease PUT that fails %s taking effect',
    async (fail) => {
      const daemon = await start();
      daemon.faults.watch(({ key }) => (key.includes('/.gc-') ? { fail } : undefined));
      await poll(daemon, yearly);
      daemon.faults.watch();
      await poll(daemon, { ...yearly, intervalMs: 1 });
      expect(daemon.logs.slice(1).map(({ message }) => message)).toEqual([
        'commit queue not read',
        'gc finished',
      ]);
    },
  );
});
