import { afterEach, expect, it } from 'vitest';
import { collectGarbage } from '../../src/app/gc/collect-garbage.js';
import { commitJob } from '../../src/app/job/commit-job.js';
import { JobAdmin } from '../../src/app/operator/job-admin.js';
import { findOwners } from '../../src/app/uploads/upload-owners.js';
import { listedRoots } from '../../src/cli/lists/listed-roots.js';
import { encodeOutcome } from '../../src/core/records/outcome.js';
import {
  bucket,
  closeAllDaemons,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../support/memory-daemon/index.js';
import { countRounds } from '../support/memory-daemon/rounds.js';

afterEach(closeAllDaemons);

const hour = 3_600_000;

/** Sets up jobs that each overwrite another partition of one table, and runs their tasks. */
function startBackfill({ client, memory }: MemoryDaemon, count: number): Promise<TestJob[]> {
  return Promise.all(
    Array.from({ length: count }, async (_, day) => {
      await memory.put({ bucket, key: `t/day=${day}/old` }, new Uint8Array(), {});
      const job = new TestJob(client, memory, { destination: `s3a://${bucket}/t` });
      await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE', conflictScope: 'CONFLICT_SCOPE_PARTITIONS' });
      await job.runTask(0, { [`day=${day}/new`]: 'new' });
      return job;
    }),
  );
}

async function requestsPerCommit(count: number): Promise<number> {
  const daemon = await startMemoryDaemon();
  const jobs = await startBackfill(daemon, count);
  const { principal } = await daemon.app.admin.show(jobs[0]!.token);
  // Without gRPC in between, all commits begin in the same round.
  const commit = ({ token, destination }: TestJob): Promise<unknown> =>
    commitJob(
      daemon.app.context,
      { job: { tokens: [token], jobAttempt: 0, destination }, exactWinners: undefined },
      principal,
    );
  const { requests } = await countRounds(daemon.faults, () => Promise.all(jobs.map(commit)));
  expect(Object.values(jobs[0]!.visible())).toEqual(Array(count).fill('new'));
  expect(daemon.memory.peek({ bucket, key: 't/_SUCCESS' })).toBeDefined();
  return requests / count;
}

it('ten times as many simultaneous overwrites on one daemon cost at most twice as much per job', async () => {
  const few = 20;
  expect((await requestsPerCommit(10 * few)) / (await requestsPerCommit(few))).toBeLessThanOrEqual(2);
});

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
  return (await new JobAdmin({ ...context, roots }).list({ open: true })).map(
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
  await startBackfill(daemon, 20);
  const { rounds } = await countRounds(daemon.faults, () =>
    findOwners(daemon.app.context, new Set(['upload'])),
  );
  expect(rounds).toBeLessThanOrEqual(30);
});
