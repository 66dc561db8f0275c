import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  closeAllDaemons,
  expectEnd,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

const skipsMaps = { skippedTaskPrefix: 'm-' };

let daemon: MemoryDaemon;
let first: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  first = new TestJob(daemon.client, daemon.memory, { jobAttempt: 1 });
  await first.setup();
  await first.runTask(0, { a: 'a' });
});
afterEach(closeAllDaemons);

/** Sets the next job attempt up, and checks what the daemon has predicted and what it reports. */
async function restart(job: TestJob, recovers = true): Promise<TestJob> {
  const next = job.nextAttempt();
  expect(await daemon.client.isRecoverySupported({ job: next.ref, skipsTasks: true })).toEqual({
    supported: true,
    recoversSkippedTasks: recovers,
  });
  expect(await next.setup({}, skipsMaps)).toMatchObject({ recoveredSkippedTasks: recovers });
  return next;
}

describe('tasks for which the framework does not call RecoverTask', () => {
  it('keep their files through two restarts', async () => {
    const second = await restart(first);
    await second.runTask(1, { b: 'b' }, 1_000);
    const third = await restart(second);
    await third.commit();
    await expectEnd(daemon, third, { a: 'a', b: 'b' });
  });

  it('publish only their last attempt, even if that attempt has no files', async () => {
    await first.runTask(1, { old: 'old' });
    await first.runTask(1, {}, 1);
    await first.runTask(2, { lost: 'lost' });
    const second = await restart(first);
    await second.runTask(0, { a: 'again' }, 1_000);
    await second.runTask(2, {}, 1_000);
    await second.commit();
    await expectEnd(daemon, second, { a: 'again' });
  });

  it('are only those with the prefix', async () => {
    const second = first.nextAttempt();
    await second.setup({}, { skippedTaskPrefix: 'r-' });
    await second.commit();
    await expectEnd(daemon, second, {});
  });

  it('count as recovered if the earlier job attempt has committed', async () => {
    await first.commit();
    const second = await restart(first);
    await second.commit();
    await expectEnd(daemon, second, { a: 'a' });
  });

  it('cannot be recovered from a job attempt that was aborted or never set up', async () => {
    await first.abort();
    const second = await restart(first, false);
    await restart(second.nextAttempt(), false);
  });

  it.each(['before', 'after'] as const)(
    'are recovered by a retry if a copy fails %s its effect',
    async (when) => {
      daemon.faults.watch(({ op, key }) =>
        op === 'put' && key.includes('/2/tasks/') ? { fail: when } : undefined,
      );
      const second = first.nextAttempt();
      await expectError(second.setup({}, skipsMaps), 'STORE_UNAVAILABLE');
      daemon.faults.watch();
      expect(await second.setup({}, skipsMaps)).toMatchObject({ recoveredSkippedTasks: true });
      await second.commit();
      await expectEnd(daemon, second, { a: 'a' });
    },
  );
});
