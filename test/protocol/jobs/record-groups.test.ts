import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  closeAllDaemons,
  expectError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let job: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon({ ledgerIntervalMs: 10 });
  job = new TestJob(daemon.client, daemon.memory);
  await job.setup({}, { mayGroupRecords: true });
});
afterEach(closeAllDaemons);

const isGroup = (key: string) => key.includes('-tasks-');
const several = Object.fromEntries(Array.from({ length: 8 }, (_, file) => [`file-${file}`, 'x']));

async function runTask(task: number, files: Record<string, string>) {
  const attempt = job.attempt(task);
  for (const [name, content] of Object.entries(files)) await attempt.write(name, content);
  return (await attempt.commit()).pendingset;
}

async function expectEnd(visible: Record<string, string>) {
  await expect.poll(() => [job.visible(), job.openUploads(), job.recordsLeft()]).toEqual([visible, [], []]);
}

it('a job commit does not read back the task records that the same daemon wrote', async () => {
  const pendingsets = [await runTask(0, { a: '1' }), await runTask(1, { b: '2' })];
  expect(job.staged().filter(isGroup)).toHaveLength(2);
  daemon.faults.watch();
  await job.submit(...pendingsets);
  const read = daemon.faults.calls.filter(({ op }) => op === 'get').map(({ key }) => key);
  expect(read.filter((key) => isGroup(key) || key.includes('/claims/'))).toEqual([]);
  await expectEnd({ a: '1', b: '2' });
});

it('`jobs commit` publishes each task’s last non-aborted attempt, including attempts with large records', async () => {
  await job.runTask(0, { a: 'first' }, 0);
  await job.runTask(0, { a: 'second' }, 1);
  await (await job.runTask(0, { a: 'aborted' }, 2)).abort();
  await job.runTask(9_000, several);
  const { admin } = (await startMemoryDaemon({ memory: daemon.memory })).app;
  expect(await admin.show(job.token)).toMatchObject({ records: 5, claims: 1 });
  expect(await admin.commit(job.token)).toMatchObject({ tasks: 2, files: 9 });
  await expectEnd({ a: 'second', ...several });
});

it('after `jobs commit`, the driver’s commit succeeds only if it submits the same attempts', async () => {
  const first = await runTask(0, { a: '1' });
  await daemon.app.admin.commit(job.token);
  await job.submit(first);
  await expectError(job.submit(), 'JOB_COMMITTED', /committed manually/);
});

it('CommitTask returns the whole pendingset for a low task number, and only a reference for a high one', async () => {
  expect((await runTask(0, several)).length).toBeGreaterThan(2_048);
  expect((await runTask(9_000, several)).length).toBeLessThan(512);
});

it('CommitJob publishes the attempts in exact_winners, and fails without that field', async () => {
  const first = await job.runTask(0, { a: 'first' }, 0);
  await job.runTask(0, { a: 'second' }, 1);
  await expectError(job.commit(), 'WINNER_NOT_COMMITTED', /exact_winners/);
  await expectError(job.commit([first, job.attempt(1)]), 'WINNER_NOT_COMMITTED', /no record/);
  await job.commit([first]);
  await expectEnd({ a: 'first' });
});

it.each(['before', 'after'] as const)(
  'CommitTask can be retried if the PUT of its record group fails %s taking effect',
  async (fail) => {
    const attempt = job.attempt(0);
    await attempt.write('a', '1');
    daemon.faults.watch(({ key }) => (isGroup(key) ? { fail } : undefined));
    await expectError(attempt.commit(), 'STORE_UNAVAILABLE');
    daemon.faults.watch();
    await job.submit((await attempt.commit()).pendingset);
    await expectEnd({ a: '1' });
  },
);

it('a later job attempt does not group its task records, so that the next job attempt can recover them', async () => {
  job = job.nextAttempt();
  await job.setup({}, { mayGroupRecords: true });
  expect(await runTask(0, { a: '1' })).toHaveLength(0);
  expect(job.staged()).toContain('1/tasks/m-000000/0');
});

it('`jobs commit` fails if an aborted attempt has the same number as a committed one', async () => {
  await job.runTask(0, { a: '1' });
  await job.attempt(0, 0, 'other').abort();
  await expect(daemon.app.admin.commit(job.token)).rejects.toThrow(
    'its attempt number was also used by task attempt other',
  );
});
