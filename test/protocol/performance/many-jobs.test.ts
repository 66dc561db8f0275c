import { setImmediate } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import { JobAdmin } from '../../../src/app/operator/job-admin.js';
import { findOwners } from '../../../src/app/uploads/upload-owners.js';
import { listedRoots } from '../../../src/cli/lists/listed-roots.js';
import { encodeOutcome } from '../../../src/core/records/outcome.js';
import { SeededRandom } from '../../proof/seeded-random.js';
import { DaemonClock, VirtualTime } from '../../proof/virtual-clock.js';
import {
  bucket,
  closeAllDaemons,
  smallParts,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';
import { countRounds } from '../../support/memory-daemon/rounds.js';

afterEach(closeAllDaemons);

const hour = 3_600_000;

const modes = {
  overwrites: { conflictMode: 'CONFLICT_MODE_REPLACE', conflictScope: 'CONFLICT_SCOPE_PARTITIONS' },
  appends: { conflictMode: 'CONFLICT_MODE_APPEND' },
} as const;
type Mode = keyof typeof modes;

/** Sets up a job that writes one partition of a shared table, and runs its task. */
async function startDay({ client, memory }: MemoryDaemon, day: number, mode: Mode): Promise<TestJob> {
  if (mode === 'overwrites') await memory.put({ bucket, key: `t/day=${day}/old` }, new Uint8Array(), {});
  const job = new TestJob(client, memory, { token: `day-${day}`, destination: `s3a://${bucket}/t` });
  await job.setup(modes[mode]);
  await job.runTask(0, { [`day=${day}/new`]: 'new' });
  return job;
}

/** Starts all jobs within one second of virtual time, so that some are set up while others commit. */
async function costPerJob(count: number, mode: Mode): Promise<{ requests: number; listedKeys: number }> {
  const time = new VirtualTime();
  const clock = new DaemonClock(time, 0, () => false);
  const random = new SeededRandom(count);
  const memory = new MemoryObjectStore({ buckets: [bucket], capabilities: smallParts, clock });
  const list = memory.list.bind(memory);
  let listedKeys = 0;
  memory.list = async (...request) => {
    const page = await list(...request);
    listedKeys += page.objects.length;
    return page;
  };
  const daemon = await startMemoryDaemon({ memory, clock, isDirect: true, requestBoundMs: 45_000 });
  daemon.faults.watch(() => ({ hold: 'before', until: clock.sleep(15 + random.below(30)) }));
  const commits = Promise.all(
    Array.from({ length: count }, async (_, day) => {
      await clock.sleep((1_000 * day) / count);
      const job = await startDay(daemon, day, mode);
      await job.commit();
      return job;
    }),
  );
  const ended = Promise.allSettled([commits.finally(() => daemon.close())]);
  const progress = { hasEnded: false };
  void ended.then(() => (progress.hasEnded = true));
  for (; !progress.hasEnded; time.advance()) await setImmediate();
  const jobs = await commits;
  expect(Object.values(jobs[0]!.visible())).toEqual(Array(count).fill('new'));
  expect(memory.peek({ bucket, key: 't/_SUCCESS' })).toBeDefined();
  return { requests: daemon.faults.calls.length / count, listedKeys: listedKeys / count };
}

it.each(['overwrites', 'appends'] as const)(
  'ten times as many simultaneous %s on one daemon cost at most twice as much per job',
  async (mode) => {
    const few = await costPerJob(20, mode);
    const many = await costPerJob(200, mode);
    expect(many.requests / few.requests).toBeLessThanOrEqual(2);
    expect(many.listedKeys / few.listedKeys).toBeLessThanOrEqual(2);
  },
);

/** Commits a job, and stores its state under further tokens. */
async function addHistory(daemon: MemoryDaemon, count: number): Promise<void> {
  const { client, memory } = daemon;
  const job = new TestJob(client, memory, { token: 'done' });
  await job.setup();
  await job.commit();
  await daemon.idle();
  const state = [...memory.entries(bucket)].filter(([key]) => key.startsWith(`${staging}/done/`));
  for (let index = 1; index < count; index++)
    for (const [key, { body }] of state)
      await memory.put({ bucket, key: key.replace('/done/', `/done-${index}/`) }, body, {});
}

async function listOpen({ app: { context } }: MemoryDaemon): Promise<string[]> {
  const roots = await listedRoots(context.roots.all, { open: true }, () => expect.unreachable());
  return (await new JobAdmin(context).list({ open: true }, roots)).map(
    ({ token, state }) => `${token} ${state}`,
  );
}

it.each([100, 1_000])('`jobs list --open` and gc read none of %d jobs that are done', async (count) => {
  const daemon = await startMemoryDaemon();
  await addHistory(daemon, count);
  const pages = Math.ceil((4 * count) / 1_000);
  const listing = await countRounds(daemon.faults, async () => expect(await listOpen(daemon)).toEqual([]));
  // One of the requests lists the commit queue, for damaged and blocked tables.
  expect(listing.requests).toBeLessThanOrEqual(pages + 2);
  const gc = await countRounds(daemon.faults, () =>
    collectGarbage(daemon.app.context, { olderThanMs: 0, ttlMs: hour, dryRun: false }),
  );
  expect(gc.requests).toBeLessThanOrEqual(pages + 10);
});

it.each([
  [{ outcome: 'published' }, 'published'],
  [{ outcome: 'rollback', reason: '' }, 'rolling-back'],
] as const)('`jobs list --open` shows a job without tasks whose outcome is %j', async (outcome, state) => {
  const daemon = await startMemoryDaemon();
  await addHistory(daemon, 1);
  const body = encodeOutcome({ ...outcome, at: new Date().toISOString() });
  await daemon.memory.put({ bucket, key: `${staging}/done/0/outcome.json` }, body, {});
  expect(await listOpen(daemon)).toEqual([`done ${state}`]);
});

it('the owners of uploads are searched in several jobs at once', async () => {
  const daemon = await startMemoryDaemon();
  for (let day = 0; day < 20; day++) await startDay(daemon, day, 'overwrites');
  const { rounds } = await countRounds(daemon.faults, () =>
    findOwners(daemon.app.context, new Set(['upload'])),
  );
  expect(rounds).toBeLessThanOrEqual(30);
});
