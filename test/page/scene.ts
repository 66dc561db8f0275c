import { expect } from 'vitest';
import { MemoryObjectStore } from '../../src/adapters/memory/memory-object-store.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { JobWatch } from '../../src/app/operator/job-watch.js';
import { RecentErrors } from '../../src/observability/recent-errors.js';
import { type PageServer, startPageServer } from '../../src/page/page-server.js';
import {
  bucket,
  dieInPublication,
  smallParts,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../support/memory-daemon/index.js';
import { silent } from '../support/silent.js';

const hour = 3_600_000;
const mebibyte = 1024 ** 2;

/** For Chromium. */
export const flags = [
  '--headless',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  // Chromium's sandbox does not work as root.
  ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
];

export interface Names {
  /** Text to insert into every field that a client controls, such as descriptions and abort reasons. */
  readonly markup: string;
  /** The name of one job's destination directory. */
  readonly long: string;
}

/** A clock with an adjustable offset, to create jobs in the past. */
export class MovedClock extends SystemClock {
  movedMs = 0;
  /** This time has passed on the monotonic clock too. */
  skippedMs = 0;

  override nowMs(): number {
    return super.nowMs() + this.movedMs + this.skippedMs;
  }

  override monotonicMs(): number {
    return super.monotonicMs() + this.skippedMs;
  }
}

/**
 * Starts a status page with a job in each interesting state: half published by a daemon that died, abandoned by its
 * driver, failed, running and done.
 */
export async function startScene({ markup, long }: Names): Promise<PageServer> {
  const clock = new MovedClock();
  const memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock });
  const driver = await startMemoryDaemon({ memory, clock, firstPartBytes: mebibyte });
  const setUp = async (name: string, directory: string, tasks: number): Promise<TestJob> => {
    const destination = `s3a://${bucket}/warehouse/${directory}`;
    const job = new TestJob(driver.client, memory, { token: `20260102-${name}`, destination });
    await job.setup({}, { description: `${markup}nightly-${name} (alice)` });
    for (let task = 0; task < tasks; task++)
      await job.runTask(task, { [`part-${task}`]: 'x'.repeat((task + 1) * mebibyte) });
    return job;
  };
  clock.movedMs = -3 * hour;
  const orders = await setUp('orders', 'sales.db/orders/year=2026/month=01/day=02', 4);
  clock.movedMs += 5 * 60_000;
  await dieInPublication(driver, (doomed) => orders.through(doomed.client).commit());
  await setUp('clicks-3f2b8c1e-6d54-4a07-9b1c-e2a45d7f9c30', 'web.db/clicks', 2);
  clock.movedMs = -20 * 60_000;
  await (await setUp('customers', 'sales.db/customers', 3)).commit();
  const returns = await setUp('returns', `sales.db/${long}`, 0);
  clock.movedMs = -15 * 60_000;
  await returns.abort({ reason: `Job aborted due to stage failure: ${markup}no space left on device` });
  clock.movedMs = -60_000;
  const stock = await setUp('stock', 'shop.db/stock', 3);
  clock.movedMs = 0;

  // The page is served by a second daemon that no driver has called, so it knows the jobs only from the store.
  const watcher = await startMemoryDaemon({ memory });
  const errors = new RecentErrors(silent, () => Date.now() - 40_000);
  errors.warn('could not update the ledger of open uploads', {
    job: stock.token,
    error: new Error(`${markup}503 SlowDown`),
  });
  return startPage(watcher, errors);
}

/**
 * Starts the status page of a daemon whose dynamic overwrite has been held at 36 of 60 files for 12 seconds.
 * Another job has failed.
 */
export async function startStalledScene(): Promise<{ server: PageServer; finish: () => Promise<unknown> }> {
  const clock = new MovedClock();
  const daemon = await startMemoryDaemon({ clock });
  const newJob = (name: string): TestJob =>
    new TestJob(daemon.client, daemon.memory, {
      token: `20260102-${name}`,
      destination: `s3a://${bucket}/warehouse/${name}`,
    });
  const [failed, job] = [newJob('returns'), newJob('orders')];
  await failed.setup();
  await failed.abort({ reason: 'Job aborted due to stage failure' });
  await job.setup(
    { conflictMode: 'CONFLICT_MODE_REPLACE', conflictScope: 'CONFLICT_SCOPE_PARTITIONS' },
    { description: 'nightly-orders (alice)' },
  );
  await job.runTask(0, Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`day=2/part-${i}`, 'x'])));
  let release = (): void => undefined;
  const until = new Promise<void>((resolve) => (release = resolve));
  let completes = 0;
  daemon.faults.watch(({ op }) =>
    op === 'complete' && ++completes > 36 ? { hold: 'before', until } : undefined,
  );
  const commit = job.commit();
  commit.catch(() => undefined);
  await expect
    .poll(async () => (await daemon.client.getCommitStatus({ job: job.ref })).progress?.filesDone)
    .toBe('36');
  clock.skippedMs = 12_000;
  const finish = (): Promise<unknown> => {
    release();
    return commit;
  };
  return { server: await startPage(daemon, new RecentErrors(silent, () => clock.nowMs())), finish };
}

export function startPage(
  watcher: MemoryDaemon,
  errors = new RecentErrors(silent, Date.now),
): Promise<PageServer> {
  return startPageServer({
    config: { listen: { kind: 'tcp', host: '127.0.0.1', port: 0 }, principals: [], stuckAfterMs: hour },
    engine: watcher.app.context,
    hasOwnRoots: true,
    commandOptions: ['--config', '/etc/commitbridge/config.yaml'],
    version: '0.1.0',
    isServing: () => true,
    identity: watcher.identity,
    watch: new JobWatch(watcher.app.context),
    errors,
    clock: watcher.app.context.clock,
    logger: silent,
  });
}
