import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, expect, it, vi } from 'vitest';
import {
  closeAllDaemons,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

async function setUp({ client, memory, app }: MemoryDaemon): Promise<[TestJob, WeakRef<object>]> {
  const job = new TestJob(client, memory);
  await job.setup();
  return [job, new WeakRef(await app.context.jobs.find(job, 'local'))];
}

async function isFreed(cached: WeakRef<object>): Promise<boolean> {
  await setImmediate();
  collect();
  return cached.deref() === undefined;
}

it.each(['commit', 'abort'] as const)(
  'the daemon caches a running job, but only 100 jobs after their %s',
  async (end) => {
    const daemon = await startMemoryDaemon({ isDirect: true });
    const [running] = await setUp(daemon);
    for (let count = 0; count < 110; count++) await (await setUp(daemon))[0][end]();
    const cached = [...daemon.app.context.jobs.lastCalls().keys()];
    expect(cached).toHaveLength(101);
    expect(cached).toContain(running.token);
  },
);

it('the daemon frees an expired job, and still knows its last call', async () => {
  const daemon = await startMemoryDaemon({ isDirect: true });
  const { clock, jobs } = daemon.app.context;
  const [job, cached] = await setUp(daemon);
  expect(await isFreed(cached)).toBe(false);
  vi.spyOn(clock, 'monotonicMs').mockReturnValue(clock.monotonicMs() + 3_600_000);
  await setUp(daemon);
  await expect.poll(() => isFreed(cached)).toBe(true);
  expect([...jobs.lastCalls().keys()]).toContain(job.token);
});
