import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { commitReply } from '../../support/commit-reply.js';
import {
  closeAllDaemons,
  expectError,
  newMemoryStore,
  RpcError,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
  type When,
} from '../../support/memory-daemon/index.js';
import { clockWaitingFor, gate } from '../gates.js';

afterEach(closeAllDaemons);

const mostRequests = 120;
const all = { a: 'a', b: 'b', c: 'later' };

async function prepare(daemon: MemoryDaemon): Promise<TestJob> {
  const job = new TestJob(daemon.client, daemon.memory);
  await job.setup();
  await job.runTask(0, { a: 'a', b: 'b' });
  await job.runTask(1, { c: 'earlier' }, 0);
  await job.runTask(1, { c: 'later' }, 1);
  return job;
}

interface Answer {
  readonly reply?: unknown;
  readonly reason?: string;
}

function answerOf(call: Promise<unknown>): Promise<Answer> {
  return call.then(
    (reply) => ({ reply }),
    (error: unknown) => {
      if (!(error instanceof RpcError)) throw error;
      return { reason: error.reason };
    },
  );
}

/** Asserts that all files are visible or none, that both responses agree with that, and that no upload is open. */
async function expectAllOrNone(
  daemons: readonly MemoryDaemon[],
  job: TestJob,
  commit: Answer,
  abort: Answer,
): Promise<'all' | 'none'> {
  for (const daemon of daemons) await daemon.idle();
  const visible = job.visible();
  expect(job.openUploads()).toEqual([]);
  if (Object.keys(visible).length > 0) {
    expect(visible).toEqual(all);
    expect(abort.reply).toEqual({ published: true });
    expect(commit.reply).toEqual(commitReply({ files: 3, bytes: 7, tasks: 2 }));
    expect(job.marker()).toBeDefined();
    return 'all';
  }
  expect(abort.reply).toEqual({ published: false });
  expect(commit.reason).toBe('JOB_ABORTED');
  expect(job.marker()).toBeUndefined();
  return 'none';
}

describe('AbortJob overlapping CommitJob', () => {
  it.each([
    ['one daemon', 'before'],
    ['one daemon', 'after'],
    ['two daemons', 'before'],
    ['two daemons', 'after'],
  ] as const)(
    'CommitJob racing AbortJob on %s publishes all files or none (each commit request paused %s taking effect)',
    async (where, when: When) => {
      const ends = new Set<string>();
      for (let n = 1; ; n++) {
        const memory = newMemoryStore();
        const committer = await startMemoryDaemon({ isDirect: true, memory, completeConcurrency: 1 });
        const aborter =
          where === 'one daemon' ? committer : await startMemoryDaemon({ isDirect: true, memory });
        const job = await prepare(committer);
        const held = gate();
        committer.faults.watch(({ index }) => (index === n ? { hold: when, until: held.opened } : undefined));
        const committing = answerOf(job.commit());
        const isHeld = await Promise.race([
          committer.faults.reached(({ index }) => index === n).then(() => true),
          committing.then(() => false),
        ]);
        await committer.faults.quiet();
        if (!isHeld) committer.faults.watch();
        const abort = await answerOf(job.through(aborter.client).abort());
        held.open();
        const commit = await committing;
        ends.add(await expectAllOrNone([committer, aborter], job, commit, abort));
        await closeAllDaemons();
        if (!isHeld) break;
        expect(n).toBeLessThan(mostRequests);
      }
      // Both results must occur, or the loop did not cover both sides of the decision.
      expect([...ends].sort()).toEqual(['all', 'none']);
    },
  );

  it.each(['before', 'after'] as const)(
    'CommitJob racing AbortJob publishes all files or none (each abort request paused %s taking effect)',
    async (when: When) => {
      for (let n = 1; ; n++) {
        const memory = newMemoryStore();
        const aborter = await startMemoryDaemon({ isDirect: true, memory });
        const committer = await startMemoryDaemon({ isDirect: true, memory, completeConcurrency: 1 });
        const job = await prepare(committer);
        const held = gate();
        aborter.faults.watch(({ index }) => (index === n ? { hold: when, until: held.opened } : undefined));
        const aborting = answerOf(job.through(aborter.client).abort());
        const isHeld = await Promise.race([
          aborter.faults.reached(({ index }) => index === n).then(() => true),
          aborting.then(() => false),
        ]);
        await aborter.faults.quiet();
        const commit = await answerOf(job.commit());
        held.open();
        const abort = await aborting;
        await expectAllOrNone([committer, aborter], job, commit, abort);
        await closeAllDaemons();
        if (!isHeld) break;
        expect(n).toBeLessThan(mostRequests);
      }
    },
  );

  it('a commit that resumes in the middle of a rollback leaves all files or none', async () => {
    for (let n = 1; ; n++) {
      const memory = newMemoryStore();
      const aborter = await startMemoryDaemon({ isDirect: true, memory });
      const committer = await startMemoryDaemon({ isDirect: true, memory, completeConcurrency: 1 });
      const job = await prepare(committer);
      let completes = 0;
      committer.faults.watch(({ op }) =>
        op === 'complete' && ++completes > 1 ? { fail: 'before' } : undefined,
      );
      await job.commit().catch(() => undefined);
      committer.faults.watch();
      const held = gate();
      aborter.faults.watch(({ index }) => (index === n ? { hold: 'before', until: held.opened } : undefined));
      const aborting = answerOf(job.through(aborter.client).abort());
      const isHeld = await Promise.race([
        aborter.faults.reached(({ index }) => index === n).then(() => true),
        aborting.then(() => false),
      ]);
      const commit = await answerOf(job.commit());
      held.open();
      await expectAllOrNone([committer, aborter], job, commit, await aborting);
      await closeAllDaemons();
      if (!isHeld) break;
      expect(n).toBeLessThan(mostRequests);
    }
  });
});

describe('CommitJob twice at once', () => {
  it('a second concurrent CommitJob on the same daemon shares the result of the first call', async () => {
    const daemon = await startMemoryDaemon();
    const job = await prepare(daemon);
    daemon.faults.watch();
    const replies = await Promise.all([job.commit(), job.commit(), job.commit()]);
    expect(replies).toEqual(Array(3).fill(commitReply({ files: 3, bytes: 7, tasks: 2 })));
    expect(daemon.faults.calls.filter(({ op }) => op === 'complete')).toHaveLength(3);
    expect(job.visible()).toEqual(all);
  });

  it('concurrent CommitJob calls on two daemons return the same result, wherever the first call is paused', async () => {
    for (let n = 1; ; n++) {
      const memory = newMemoryStore();
      const one = await startMemoryDaemon({ isDirect: true, memory, completeConcurrency: 1 });
      const two = await startMemoryDaemon({ isDirect: true, memory });
      const job = await prepare(one);
      const held = gate();
      one.faults.watch(({ index }) => (index === n ? { hold: 'before', until: held.opened } : undefined));
      const slow = answerOf(job.commit());
      const isHeld = await Promise.race([
        one.faults.reached(({ index }) => index === n).then(() => true),
        slow.then(() => false),
      ]);
      const fast = await answerOf(job.through(two.client).commit());
      await two.idle();
      held.open();
      const expected = { reply: commitReply({ files: 3, bytes: 7, tasks: 2 }) };
      expect([n, await slow, fast]).toEqual([n, expected, expected]);
      await one.idle();
      expect(job.visible()).toEqual(all);
      expect(job.openUploads()).toEqual([]);
      expect(job.recordsLeft()).toEqual([]);
      await closeAllDaemons();
      if (!isHeld) break;
      expect(n).toBeLessThan(mostRequests);
    }
  });

  it('CommitJob keeps publishing after its client disconnects', async () => {
    const daemon = await startMemoryDaemon({ completeConcurrency: 1 });
    const job = await prepare(daemon);
    const held = gate();
    daemon.faults.watch(({ op }) => (op === 'complete' ? { hold: 'before', until: held.opened } : undefined));
    const client = daemon.connect();
    job
      .through(client)
      .commit()
      .catch(() => undefined);
    await daemon.faults.reached(({ op }) => op === 'complete');
    client.close();
    held.open();
    await expect.poll(() => job.fact('outcome.json')).toMatchObject({ outcome: 'done' });
    expect(job.visible()).toEqual(all);
  });
});

describe('CommitTask overlapping the end of the job', () => {
  it.each(['commit', 'abort'] as const)(
    'if CommitTask races the job’s %s, the file is published only if CommitTask succeeded',
    async (end) => {
      // CommitTask sends two requests: it writes its record, and then it reads the decision.
      for (let n = 1; n <= 2; n++) {
        for (const when of ['before', 'after'] as const) {
          const memory = newMemoryStore();
          const executor = await startMemoryDaemon({ isDirect: true, memory });
          const driver = await startMemoryDaemon({ isDirect: true, memory });
          const job = await prepare(executor);
          const attempt = job.attempt(7);
          await attempt.write('late', 'late');
          const held = gate();
          executor.faults.watch(({ index }) =>
            index === n ? { hold: when, until: held.opened } : undefined,
          );
          const committing = answerOf(attempt.commit());
          await executor.faults.reached(({ index }) => index === n);
          await executor.faults.quiet();
          await job.through(driver.client)[end]();
          await driver.idle();
          held.open();
          const { reply } = await committing;
          expect([n, when, 'late' in job.visible()]).toEqual([
            n,
            when,
            reply !== undefined && end === 'commit',
          ]);
          expect(job.openUploads()).toEqual([]);
          await executor.idle();
          expect(job.recordsLeft()).toEqual([]);
          await closeAllDaemons();
        }
      }
    },
  );
});

describe('AbortTask overlapping CommitJob', () => {
  it('AbortTask racing CommitJob never removes a published attempt’s files and leaves no task record', async () => {
    for (let n = 1; ; n++) {
      const memory = newMemoryStore();
      const committer = await startMemoryDaemon({ isDirect: true, memory, completeConcurrency: 1 });
      const committed = gate();
      const other = await startMemoryDaemon({
        isDirect: true,
        memory,
        clock: clockWaitingFor(committed.opened),
      });
      const job = await prepare(committer);
      const victim = await job.runTask(3, { victim: 'v' });
      const held = gate();
      committer.faults.watch(({ index }) =>
        index === n ? { hold: 'before', until: held.opened } : undefined,
      );
      const committing = answerOf(job.commit());
      const isHeld = await Promise.race([
        committer.faults.reached(({ index }) => index === n).then(() => true),
        committing.then(() => false),
      ]);
      await job.through(other.client).attempt(3, 0, victim.id).abort([]);
      await job.through(other.client).attempt(4).abort([]);
      held.open();
      const { reply } = await committing;
      committed.open();
      const files = Object.keys(job.visible()).length;
      expect([n, reply]).toEqual([n, expect.objectContaining({ files: String(files) })]);
      expect([3, 4]).toContain(files);
      expect(job.visible()).toMatchObject(all);
      expect(job.openUploads()).toEqual([]);
      await committer.idle();
      await other.idle();
      expect([n, job.recordsLeft()]).toEqual([n, []]);
      await closeAllDaemons();
      if (!isHeld) break;
      expect(n).toBeLessThan(mostRequests);
    }
  });
});

describe('AbortJob', () => {
  it.each(['running', 'half-published'])(
    'AbortJob of a %s job stays within the concurrency limit, however many files its tasks have',
    async (state) => {
      const daemon = await startMemoryDaemon({ cleanup: false });
      const job = new TestJob(daemon.client, daemon.memory);
      await job.setup();
      for (let task = 0; task < 4; task++) {
        const names = Array.from({ length: 8 }, (_, file) => [`${task}-${file}`, 'x']);
        await job.runTask(task, Object.fromEntries(names) as Record<string, string>);
      }
      if (state === 'half-published') {
        daemon.faults.watch(({ op, key }) =>
          op === 'complete' && key.endsWith('/3-7') ? { fail: 'before' } : undefined,
        );
        await expectError(job.commit(), 'STORE_UNAVAILABLE');
      }
      let [inFlight, most] = [0, 0];
      daemon.faults.watch(() => {
        most = Math.max(most, ++inFlight);
        return { hold: 'before', until: sleep(50).then(() => inFlight--) };
      });
      await job.abort();
      expect([job.visible(), job.openUploads()]).toEqual([{}, []]);
      expect(most).toBe(daemon.app.context.options.recordConcurrency);
    },
  );
});
