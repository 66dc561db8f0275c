import { afterEach, expect, it, vi } from 'vitest';
import { JobWatch, type WatchedJob } from '../../../src/app/operator/job-watch.js';
import {
  closeAllDaemons,
  dieInPublication,
  type MemoryDaemon,
  staging,
  startMemoryDaemon,
  TestJob,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);
afterEach(() => vi.useRealTimers());

async function setUp(daemon: MemoryDaemon, token: string): Promise<TestJob> {
  const job = new TestJob(daemon.client, daemon.memory, { token });
  await job.setup();
  return job;
}

/** Refreshes once, and returns the request counts and the state of each job. */
async function refresh(watch: JobWatch, { faults }: MemoryDaemon) {
  faults.watch();
  await watch.look();
  const count = (wanted: string): number => faults.calls.filter(({ op }) => op === wanted).length;
  const [root] = watch.seen();
  const states = root?.jobs.map(({ token, state }) => `${token} ${state}`).sort();
  return { lists: count('list'), gets: count('get'), states };
}

it('a refresh of the job list reads only the jobs that have changed', async () => {
  const daemon = await startMemoryDaemon();
  const running = await setUp(daemon, 'running');
  const ending = await setUp(daemon, 'ending');
  await running.runTask(0, { a: 'one' });
  await ending.runTask(0, { a: 'one', b: 'two' });
  const watch = new JobWatch(daemon.app.context);
  // Two GETs per job: job.json and the decision, which does not exist yet.
  expect(await refresh(watch, daemon)).toEqual({
    lists: 2,
    gets: 4,
    states: ['ending undecided', 'running undecided'],
  });
  expect(watch.seen()[0]?.jobs).toMatchObject([{ taskRecords: 1 }, { taskRecords: 1 }]);
  await running.runTask(1, { b: 'two' });
  expect(await refresh(watch, daemon)).toMatchObject({ lists: 2, gets: 0 });
  expect(watch.seen()[0]?.jobs.find(({ token }) => token === 'running')?.taskRecords).toBe(2);
  await ending.commit();
  await daemon.idle();
  expect(await refresh(watch, daemon)).toEqual({
    lists: 2,
    gets: 3,
    states: ['ending done', 'running undecided'],
  });
  expect(watch.seen()[0]?.jobs.find(({ token }) => token === 'ending')).toMatchObject({ files: 2, bytes: 6 });
  expect(await refresh(watch, daemon)).toMatchObject({ lists: 2, gets: 0 });
});

it('a refresh of the job list reads only the 100 most recently ended jobs', async () => {
  const daemon = await startMemoryDaemon();
  const facts = { 'job.json': '{}', 'decision.json': '{}', 'outcome.json': '{}' };
  for (let i = 0; i < 300; i++) {
    for (const [name, body] of Object.entries(facts)) {
      const key = `${staging}/old-${i}/0/${name}`;
      await daemon.memory.put({ bucket: 'lake', key }, Buffer.from(body), {});
    }
  }
  await setUp(daemon, 'running');
  const watch = new JobWatch(daemon.app.context);
  const { gets, states } = await refresh(watch, daemon);
  // Each damaged job costs one GET, because reading stops at its job.json.
  expect(gets).toBe(100 + 2);
  expect(states).toHaveLength(101);
  expect(states).toContain('running undecided');
});

it('the job list reports the size of a half-published job, and which job this daemon is committing', async () => {
  const daemon = await startMemoryDaemon();
  const half = await setUp(daemon, 'half');
  const busy = await setUp(daemon, 'busy');
  for (const job of [half, busy]) await job.runTask(0, { a: 'one', b: 'two' });
  await dieInPublication(daemon, (doomed) => half.through(doomed.client).commit());
  const watch = new JobWatch(daemon.app.context);
  let goOn = (): void => undefined;
  const until = new Promise<void>((resolve) => (goOn = resolve));
  daemon.faults.watch(({ op }) => (op === 'complete' ? { hold: 'before', until } : undefined));
  const commit = busy.commit();
  await daemon.faults.reached(({ op }) => op === 'complete');
  await watch.look();
  const seen = () => new Map<string, WatchedJob>(watch.seen()[0]?.jobs.map((job) => [job.token, job]));
  expect(seen().get('half')).toMatchObject({ state: 'publishing', files: 2, bytes: 6, tasks: 1 });
  expect(seen().get('half')).not.toHaveProperty('committingSinceMs');
  expect(seen().get('busy')).toHaveProperty('committingSinceMs');
  goOn();
  await commit;
  expect(seen().get('busy')).not.toHaveProperty('committingSinceMs');
});

it('a failed refresh keeps the previous job list and reports the error', async () => {
  const daemon = await startMemoryDaemon();
  await setUp(daemon, 'running');
  const watch = new JobWatch(daemon.app.context);
  expect(watch.seen()).toMatchObject([{ listedAtMs: undefined, jobs: [] }]);
  await watch.look();
  daemon.faults.watch(({ op }) => (op === 'list' ? { fail: 'before' } : undefined));
  await watch.look();
  expect(watch.seen()).toMatchObject([
    { jobs: [{ token: 'running' }], problem: expect.stringContaining('is unavailable or overloaded') },
  ]);
  daemon.faults.watch();
  await watch.look();
  expect(watch.seen()[0]).not.toHaveProperty('problem');
});

it('an RPC updates the job’s last activity even if it writes no record', async () => {
  // The time of a call is derived from both clocks, so they must advance together.
  vi.useFakeTimers({ toFake: ['Date', 'performance'] });
  const daemon = await startMemoryDaemon();
  const job = await setUp(daemon, 'running');
  const watch = new JobWatch(daemon.app.context);
  await watch.look();
  const lastSign = (): number => watch.seen()[0]?.jobs[0]?.lastSignMs ?? 0;
  const before = lastSign();
  vi.advanceTimersByTime(1_000);
  expect(lastSign()).toBe(before);
  await job.attempt(0).setup();
  expect(lastSign()).toBe(before + 1_000);
});
