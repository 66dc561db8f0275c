import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { commitReply } from '../../support/commit-reply.js';
import {
  bucket,
  closeAllDaemons,
  dieInPublication,
  expectEnd,
  expectError,
  killAt,
  staging,
  startMemoryDaemon,
  TestJob,
  type MemoryDaemon,
} from '../../support/memory-daemon/index.js';

let daemon: MemoryDaemon;
let first: TestJob;
beforeEach(async () => {
  daemon = await startMemoryDaemon();
  first = new TestJob(daemon.client, daemon.memory, { jobAttempt: 1 });
});
afterEach(closeAllDaemons);

/** A job attempt that decided for commit and whose daemon died before its second Complete. */
async function halfPublished(job: TestJob, files = { a: 'a', b: 'b', c: 'c' }): Promise<void> {
  await job.runTask(0, files);
  await dieInPublication(daemon, (doomed) => job.through(doomed.client).commit());
}

describe('SetupJob', () => {
  it('SetupJob is idempotent for the same setup id and arguments until the job ends', async () => {
    await first.setup({}, { description: 'd' });
    await first.setup({}, { description: 'd' });
    await first.runTask(0, { a: 'a' });
    await first.setup({}, { description: 'd' });
    await first.commit();
    expect(first.visible()).toEqual({ a: 'a' });
    await expectError(first.setup({}, { description: 'd' }), 'JOB_COMMITTED');
  });

  it('SetupJob rejects a second driver with the same job token and suggests `jobs abort`', async () => {
    await first.setup();
    const other = first.through(daemon.client, { setupId: 'another-driver' });
    await expectError(other.setup(), 'JOB_EXISTS', /commitbridge jobs repair/);
    await expectError(first.setup({ skipSuccessMarker: true }), 'JOB_EXISTS', /other arguments/);
    await expectError(first.setup({}, { description: 'other' }), 'JOB_EXISTS');
    const elsewhere = first.through(daemon.client, { destination: `${first.destination}-b` });
    await expectError(elsewhere.setup(), 'JOB_EXISTS');
  });

  it('SetupJob succeeds for exactly one of several concurrent drivers', async () => {
    const drivers = ['one', 'two', 'three'].map((setupId) => first.through(daemon.client, { setupId }));
    const results = await Promise.allSettled(drivers.map((driver) => driver.setup()));
    expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('SetupJob rejects the token of an aborted or committed job', async () => {
    await first.setup();
    await first.abort({ reason: 'KILLED' });
    await expectError(first.through(daemon.client, { setupId: 'new' }).setup(), 'JOB_ABORTED', /KILLED/);
    const committed = new TestJob(daemon.client, daemon.memory);
    await committed.setup();
    await committed.commit();
    await expectError(committed.through(daemon.client, { setupId: 'new' }).setup(), 'JOB_COMMITTED');
  });

  it.each([0, 1, 2, 3, 4, 5])(
    'SetupJob serves every option at protocol version %i',
    async (protocolVersion) => {
      const options = { idempotencyKey: 'k', singleFile: true };
      expect(await first.setup(options, { protocolVersion })).toMatchObject({ token: first.token });
    },
  );

  it('SetupJob rejects an unsupported protocol version, and a staging store without conditional PUT', async () => {
    await expectError(first.setup({}, { protocolVersion: 6 }), 'UNSUPPORTED', /daemons first/);
    await expectError(first.setup({}, { protocolVersion: -1 }), 'UNSUPPORTED');
    const poor = await startMemoryDaemon({ capabilities: { conditionalPut: false } });
    await expectError(first.through(poor.client).setup(), 'UNSUPPORTED', /roots\[\]\.staging/);
    expect(first.staged()).toEqual([]);
  });
});

describe('a later job attempt', () => {
  it('a new job attempt supersedes an uncommitted earlier attempt, whose late calls are then rejected', async () => {
    await first.setup();
    const zombie = first.attempt(0);
    await zombie.write('z', 'z');
    const second = first.nextAttempt();
    await second.setup();
    await expectError(zombie.commit(), 'JOB_SUPERSEDED');
    await expectError(first.commit(), 'JOB_SUPERSEDED');
    await expectError(first.abort(), 'JOB_SUPERSEDED');
    await expectError(first.setup(), 'JOB_SUPERSEDED');
    await second.runTask(0, { a: 'a' });
    await second.commit();
    await expectEnd(daemon, second, { a: 'a' });
  });

  it('a new job attempt publishes only its own output if it recovered no task', async () => {
    await first.setup();
    await first.runTask(0, { old: 'old' });
    const second = first.nextAttempt();
    await second.setup();
    await second.runTask(0, { new: 'new' });
    await second.commit();
    await expectEnd(daemon, second, { new: 'new' });
  });

  it('a new job attempt supersedes all earlier attempts, including those that were never set up', async () => {
    await first.setup();
    const fourth = first.nextAttempt(3);
    await fourth.setup();
    for (const late of [first.nextAttempt(1), first.nextAttempt(2)]) {
      await expectError(late.setup(), 'JOB_SUPERSEDED');
    }
    await fourth.commit();
  });

  it('a new job attempt starts from scratch after an aborted attempt', async () => {
    await first.setup();
    await first.runTask(0, { old: 'old' });
    await first.abort();
    const second = first.nextAttempt();
    await second.setup();
    await second.runTask(0, { new: 'new' });
    await second.commit();
    await expectEnd(daemon, second, { new: 'new' });
  });

  it('a new job attempt adopts and finishes the commit of an attempt that died while publishing', async () => {
    await first.setup();
    await halfPublished(first);
    expect(Object.keys(first.visible())).toHaveLength(1);
    const second = first.nextAttempt();
    await second.setup();
    expect(second.fact('job.json')).toMatchObject({ adopts: 1 });
    await second.runTask(0, { rerun: 'rerun' });
    expect(await second.commit()).toEqual(commitReply({ files: 3, bytes: 3, tasks: 1 }));
    await expectEnd(daemon, second, { a: 'a', b: 'b', c: 'c' });
    expect(second.fact('decision.json')).toBeUndefined();
    expect(first.marker()).toContain(first.token);
  });

  it('a job attempt that finishes an earlier attempt’s commit uses the earlier attempt’s options', async () => {
    const dear = await startMemoryDaemon({ capabilities: { dearConditionalComplete: true } });
    const failing = new TestJob(dear.client, dear.memory, { jobAttempt: 1 });
    await failing.setup({ conflictMode: 'CONFLICT_MODE_FAIL' });
    await failing.runTask(0, { a: 'a', b: 'b' });
    await dieInPublication(dear, (doomed) => failing.through(doomed.client).commit());
    const [left] = ['a', 'b'].filter((name) => !(name in failing.visible()));
    const key = `${failing.destination.replace(`s3a://${bucket}/`, '')}/${left!}`;
    await dear.memory.put({ bucket, key }, Buffer.from('another writer’s'), {});
    const second = failing.nextAttempt();
    await second.setup({ conflictMode: 'CONFLICT_MODE_APPEND' });
    await expectError(second.commit(), 'DESTINATION_EXISTS', /another writer created/);
    expect(second.visible()).toEqual({ [left!]: 'another writer’s' });
  });

  it('a third job attempt finishes the first attempt’s commit if the second attempt had also taken it over', async () => {
    await first.setup();
    await halfPublished(first);
    await first.nextAttempt().setup();
    const third = first.nextAttempt(2);
    await third.setup();
    expect(third.fact('job.json')).toMatchObject({ adopts: 1 });
    await third.commit();
    await expectEnd(daemon, third, { a: 'a', b: 'b', c: 'c' });
  });

  it('a job attempt fails if the commit that it took over was rolled back, and the next attempt starts from scratch', async () => {
    await first.setup();
    await halfPublished(first);
    const second = first.nextAttempt();
    await second.setup();
    expect(await first.abort({ reason: 'by AM 1' })).toEqual({ published: false });
    await expectError(second.commit(), 'JOB_ABORTED', /by AM 1/);
    expect(first.visible()).toEqual({});
    const third = first.nextAttempt(2);
    await third.setup();
    await third.runTask(0, { a: 'third' });
    await third.commit();
    await expectEnd(daemon, third, { a: 'third' });
  });

  it('a job attempt that took over a commit writes no new commit decision if the original decision was deleted', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a' });
    await first.commit();
    const second = first.nextAttempt();
    await second.setup();
    await second.runTask(0, { again: 'again' });
    for (const name of ['outcome.json', 'decision.json']) {
      await daemon.memory.delete({ bucket, key: `${staging}/${first.token}/1/${name}` }, {});
    }
    await expectError(second.commit(), 'RECORD_UNREADABLE');
    expect(second.fact('decision.json')).toBeUndefined();
    expect(second.visible()).toEqual({ a: 'a' });
  });

  it('SetupJob of a new job attempt finishes an interrupted rollback', async () => {
    await first.setup();
    await halfPublished(first);
    const doomed = await startMemoryDaemon({ memory: daemon.memory });
    let deletes = 0;
    doomed.faults.watch(({ op }) => (op === 'delete' && ++deletes > 0 ? { kill: 'before' } : undefined));
    first
      .through(doomed.client)
      .abort()
      .catch(() => undefined);
    await doomed.faults.reached(() => deletes > 0);
    doomed.kill();
    expect(Object.keys(first.visible())).toHaveLength(1);
    const second = first.nextAttempt();
    await second.setup();
    expect(first.visible()).toEqual({});
    expect(first.fact('outcome.json')).toMatchObject({ outcome: 'rolled-back' });
    await second.runTask(0, { a: 'a' });
    await second.commit();
    await expectEnd(daemon, second, { a: 'a' });
  });
});

describe('RecoverTask', () => {
  it('RecoverTask recovers a committed task attempt idempotently, but not an uncommitted attempt', async () => {
    await first.setup();
    const done = await first.runTask(0, { 'part-0': 'first' });
    const lost = first.attempt(1);
    await lost.write('part-1', 'half');
    const second = first.nextAttempt();
    await second.setup();
    await second.recover(done);
    await second.recover(done);
    await Promise.all([second.recover(done), second.recover(done)]);
    await expectError(second.recover(lost), 'ATTEMPT_NOT_FOUND', /no record/);
    await second.runTask(1, { 'part-1': 'second' }, 1);
    expect(await second.commit()).toMatchObject({ files: '2', tasks: '2' });
    await lost.abort([]).catch(() => undefined);
    await daemon.idle();
    expect(second.visible()).toEqual({ 'part-0': 'first', 'part-1': 'second' });
    expect(second.openUploads()).toEqual(['part-1']);
  });

  it('RecoverTask in the third job attempt recovers a task that the second job attempt had recovered', async () => {
    await first.setup();
    const done = await first.runTask(0, { a: 'a' });
    const second = first.nextAttempt();
    await second.setup();
    await second.recover(done);
    const third = first.nextAttempt(2);
    await third.setup();
    await third.recover(done);
    await third.commit();
    await expectEnd(daemon, third, { a: 'a' });
  });

  it('RecoverTask finds nothing in the first job attempt', async () => {
    const zero = new TestJob(daemon.client, daemon.memory);
    await zero.setup();
    await expectError(zero.recover(zero.attempt(0)), 'ATTEMPT_NOT_FOUND');
  });

  it('RecoverTask is rejected before SetupJob of the new job attempt', async () => {
    await first.setup();
    const done = await first.runTask(0, { a: 'a' });
    await expectError(first.nextAttempt().recover(done), 'JOB_NOT_FOUND');
  });

  it('RecoverTask accepts a task attempt without a record if the framework reports that it succeeded', async () => {
    await first.setup();
    const second = first.nextAttempt();
    await second.setup();
    await expectError(second.recover(first.attempt(0)), 'ATTEMPT_NOT_FOUND');
    await second.recover(first.attempt(0), true);
    await second.commit();
    await expectEnd(daemon, second, {});
  });

  it('RecoverTask finds nothing if the previous job attempt was never set up, even for a successful task', async () => {
    await first.setup();
    const done = await first.runTask(0, { a: 'a' });
    const third = first.nextAttempt(2);
    await third.setup();
    await expectError(third.recover(done, true), 'ATTEMPT_NOT_FOUND', /never set up/);
    await third.runTask(0, { a: 'third' });
    await third.commit();
    await expectEnd(daemon, third, { a: 'third' });
  });

  it('RecoverTask finds nothing if the previous job attempt took over a commit that was rolled back', async () => {
    await first.setup();
    await halfPublished(first);
    const second = first.nextAttempt();
    await second.setup();
    const rerun = await second.runTask(0, { rerun: 'x' });
    await first.abort();
    const third = first.nextAttempt(2);
    await third.setup();
    await expectError(third.recover(rerun, true), 'ATTEMPT_NOT_FOUND', /rolled back/);
    await third.commit();
    await expectEnd(daemon, third, {});
  });

  it('RecoverTask finds nothing for an aborted task attempt', async () => {
    await first.setup();
    const done = await first.runTask(0, { a: 'a' });
    await done.abort();
    const second = first.nextAttempt();
    await second.setup();
    await expectError(second.recover(done, true), 'ATTEMPT_NOT_FOUND', /aborted/);
  });

  it('RecoverTask finds nothing if the stored record has the same attempt number but a different attempt id', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a' });
    const second = first.nextAttempt();
    await second.setup();
    await expectError(second.recover(first.attempt(0, 0, 'other'), true), 'ATTEMPT_NOT_FOUND');
  });

  it('after a job attempt takes over a commit, RecoverTask accepts only the task attempts in that commit', async () => {
    await first.setup();
    await halfPublished(first);
    const second = first.nextAttempt();
    await second.setup();
    const listed = JSON.parse(planLine(first)) as { winner: { attempt: { id: string } } };
    await second.recover(first.attempt(0, 0, listed.winner.attempt.id));
    await expectError(second.recover(first.attempt(1), true), 'ATTEMPT_NOT_FOUND', /without this task/);
    await second.commit();
    await expectEnd(daemon, second, { a: 'a', b: 'b', c: 'c' });
  });

  function planLine(job: TestJob): string {
    const found = daemon.memory.objects(bucket).find(({ key }) => key.includes(`${job.token}/1/plan-`))!;
    return Buffer.from(found.body).toString().split('\n')[1]!;
  }
});

describe('AbortJob', () => {
  it('AbortJob aborts every upload of the job, is idempotent, and makes later commits fail', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a', b: 'b' });
    expect(await first.abort({ reason: 'FAILED' })).toEqual({ published: false });
    expect(await first.abort()).toEqual({ published: false });
    await expectError(first.commit(), 'JOB_ABORTED', /FAILED/);
    await expectError(first.attempt(1).commit(), 'JOB_ABORTED');
    await expectEnd(daemon, first, {});
    expect(first.marker()).toBeUndefined();
  });

  it('AbortJob reports `published` after a successful commit and keeps the output', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a' });
    await first.commit();
    expect(await first.abort({ reason: 'KILLED' })).toEqual({ published: true });
    expect(await first.commit()).toEqual(commitReply({ files: 1, bytes: 1, tasks: 1 }));
    await expectEnd(daemon, first, { a: 'a' });
    expect(first.marker()).toBeDefined();
  });

  it('AbortJob succeeds for an unknown job and makes a late SetupJob fail', async () => {
    expect(await first.abort()).toEqual({ published: false });
    await expectError(first.setup(), 'JOB_ABORTED');
    await expectError(first.attempt(0).setup(), 'JOB_NOT_FOUND');
  });

  it('AbortJob also ends all earlier job attempts', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a' });
    const third = first.nextAttempt(2);
    await third.abort();
    await expectError(first.commit(), 'JOB_ABORTED');
    await expectError(first.nextAttempt(1).setup(), 'JOB_ABORTED');
    await expectEnd(daemon, first, {});
  });

  it('AbortJob with scope EARLIER_ATTEMPTS ends the earlier job attempts and still allows SetupJob', async () => {
    await first.setup();
    await first.runTask(0, { old: 'old' });
    const second = first.nextAttempt();
    await second.abort({ scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' });
    await expectError(first.commit(), 'JOB_ABORTED');
    await second.setup();
    await second.runTask(0, { new: 'new' });
    await second.commit();
    await expectEnd(daemon, second, { new: 'new' });
  });

  it('AbortJob with scope EARLIER_ATTEMPTS does nothing in the first job attempt', async () => {
    const zero = new TestJob(daemon.client, daemon.memory);
    expect(await zero.abort({ scope: 'ABORT_SCOPE_EARLIER_ATTEMPTS' })).toEqual({ published: false });
    await zero.setup();
    await zero.commit();
  });

  it('AbortJob rolls back a half-published commit taken over from an earlier job attempt', async () => {
    await first.setup();
    await halfPublished(first);
    const second = first.nextAttempt();
    await second.setup();
    expect(await second.abort({ reason: 'by AM 2' })).toEqual({ published: false });
    expect(second.fact('decision.json')).toMatchObject({ decision: 'abort' });
    await expectError(second.commit(), 'JOB_ABORTED');
    await expectEnd(daemon, second, {});
  });

  it('AbortJob keeps a finished commit taken over from an earlier job attempt', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a' });
    await first.commit();
    const second = first.nextAttempt();
    await second.setup();
    expect(await second.abort()).toEqual({ published: true });
    expect(second.visible()).toEqual({ a: 'a' });
    expect(second.fact('decision.json')).toBeUndefined();
  });

  it('AbortJob finishes the commit if the daemon died after writing the outcome `published`', async () => {
    await first.setup();
    await first.runTask(0, { a: 'a' });
    const doomed = await startMemoryDaemon({ memory: daemon.memory });
    doomed.faults.watch(({ op, key }) =>
      op === 'put' && key.endsWith('outcome.json') ? { kill: 'after' } : undefined,
    );
    first
      .through(doomed.client)
      .commit()
      .catch(() => undefined);
    await expect.poll(() => first.fact('outcome.json')).toBeDefined();
    doomed.kill();
    expect(first.fact('outcome.json')).toMatchObject({ outcome: 'published' });
    expect(first.marker()).toBeUndefined();
    expect(await first.abort()).toEqual({ published: true });
    expect(first.marker()).toBeDefined();
    expect(first.fact('outcome.json')).toMatchObject({ outcome: 'done' });
    await expectEnd(daemon, first, { a: 'a' });
  });

  it('AbortJob rolls back a half-finished publication and ends the job attempt', async () => {
    await first.setup();
    await halfPublished(first);
    expect(Object.keys(first.visible())).toHaveLength(1);
    expect(await first.abort()).toEqual({ published: false });
    expect(await first.abort()).toEqual({ published: false });
    await expectError(first.commit(), 'JOB_ABORTED');
    await expectError(first.setup(), 'JOB_ABORTED');
    await expectEnd(daemon, first, {});
  });
});

describe('a daemon killed', () => {
  it.each(['before', 'after'] as const)(
    'if a daemon is killed %s any request of CommitJob, the next daemon finishes the commit without duplicates',
    async (when) => {
      for (let n = 1; ; n++) {
        const job = new TestJob(daemon.client, daemon.memory);
        await job.setup();
        await job.runTask(0, { a: 'a', b: 'b' });
        await job.runTask(1, { c: 'c' }, 0);
        await job.runTask(1, { c: 'C' }, 1);
        const doomed = await startMemoryDaemon({ memory: daemon.memory, completeConcurrency: 1 });
        doomed.faults.watch(killAt(n, when));
        const call = job
          .through(doomed.client)
          .commit()
          .then(
            () => 'answered' as const,
            () => 'failed' as const,
          );
        const end = await Promise.race([
          call,
          doomed.faults.reached(({ index }) => index === n).then(() => 'killed' as const),
        ]);
        await doomed.faults.quiet();
        doomed.kill();
        if (end === 'answered') break;
        await job.commit();
        await expectEnd(daemon, job, { a: 'a', b: 'b', c: 'C' });
        expect(job.marker()).toBeDefined();
        expect(n).toBeLessThan(100);
      }
    },
  );
});
