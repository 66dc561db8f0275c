import { openDriverRecord, sealDriverRecord } from '../../../src/core/task/handle.js';
import { isCommitterError } from '../../../src/core/errors.js';
import { decodeAttemptRecord, encodeAttemptRecord } from '../../../src/core/records/attempt-record.js';
import type { Scenario } from '../stage.js';
import { bucket } from '../world.js';
import { inlineTask, mustBeCommitted, mustHave, options } from './driver-records-support.js';

/** Points a pendingset's files at another upload but keeps its signature, which only a daemon can recompute. */
function altered(pendingset: Uint8Array, uploadId: string, key: string): Uint8Array {
  const signature = pendingset.subarray(0, 32);
  const record = decodeAttemptRecord(pendingset.subarray(32), 'altered');
  if (record.kind !== 'pendingset') throw new Error('no pendingset');
  const files = record.files.map((file) => ({ ...file, uploadId, key }));
  return Buffer.concat([signature, encodeAttemptRecord({ ...record, files })]);
}

/**
 * Driver-held pendingsets (`TASK_RECORDS_DRIVER`): commitTask stores nothing, and the driver passes them to commitJob.
 */
export const driverRecordScenarios: readonly Scenario[] = [
  {
    name: 'driver-held',
    about: 'three tasks write two, one and no files, and the driver submits their pendingsets',
    isSmall: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0-a', 'part-0-b']);
      await job.runTask(1, ['part-1']);
      await job.runTask(2, []);
      await job.commit();
    },
    check(stage) {
      mustBeCommitted(stage);
      mustHave(stage, 'part-0-a,part-0-b,part-1');
    },
  },
  {
    name: 'driver-held, two attempts of a task',
    about:
      'both attempts commit; the driver submits the later one, and the earlier one’s uploads are aborted',
    isSmall: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0-a'], 0);
      await job.runTask(0, ['part-0-b'], 1);
      await job.commit();
    },
    check(stage) {
      mustBeCommitted(stage);
      mustHave(stage, 'part-0-b');
    },
  },
  {
    name: 'driver-held, every call twice',
    about: 'every call is sent twice, and commitTask returns the same bytes both times',
    async run(stage) {
      const job = stage.driver({ token: 'job', options, repeats: true });
      await job.setup();
      const loser = job.attempt(0, 0);
      await loser.write('part-0-a');
      await loser.abort();
      const winner = await job.runTask(0, ['part-0-b'], 1);
      const { pendingset } = winner;
      await winner.commit();
      if (Buffer.compare(pendingset, winner.pendingset) !== 0)
        stage.checks.violate('commitTask returned other bytes for the same files');
      await job.commit();
      await job.abort();
    },
    check: mustBeCommitted,
  },
  {
    name: 'driver-held, job aborted',
    about:
      'abortJob cleans up committed, aborted and unfinished attempts that only the driver and the ledger know',
    isSmall: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0']);
      const aborted = job.attempt(1);
      await aborted.write('part-1');
      await aborted.commit();
      await aborted.abort();
      await job.attempt(2).write('part-2');
      // Wait until the daemon has written the open uploads to its ledger in the store. It then no longer keeps the
      // uploads of committed tasks in memory, so the abort below must find them in the ledger.
      await stage.world.pass(1_500);
      await job.runTask(3, ['part-3']);
      await job.abort();
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'aborted') checks.violate('the job was not aborted');
    },
  },
  {
    name: 'driver-held, the driver dies before the commit',
    about:
      'the pendingsets are lost with the driver; `jobs commit` is rejected, and `jobs abort` finds all uploads',
    isSmall: true,
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0']);
      const other = job.attempt(1, 0, 1);
      await other.write('part-1');
      await other.commit();
      await stage.world.pass(1_500);
      await stage.operate('job', 'commit');
      if (stage.checks.factsOfSync('job').some(({ decision }) => decision === 'commit'))
        stage.checks.violate('a job was committed without its driver');
      await stage.operate('job', 'abort');
    },
  },
  {
    name: 'driver-held, an aborted attempt gets submitted',
    about:
      'the driver submits an attempt that was already aborted; the commit is rejected without a decision',
    isSmall: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      const first = await job.runTask(0, ['part-0']);
      const second = await job.runTask(1, ['part-1-a'], 0);
      await second.abort();
      await job.commit([first, second]);
      if (job.failure?.reason !== 'WINNER_NOT_COMMITTED')
        stage.checks.violate(`the commit answered ${job.failure?.reason ?? 'OK'}`);
      // The claims that the rejected call wrote must not block a later commit.
      const third = await job.runTask(1, ['part-1-b'], 1);
      await job.commit([first, third]);
    },
    check(stage) {
      mustBeCommitted(stage);
      mustHave(stage, 'part-0,part-1-b');
    },
  },
  {
    name: 'driver-held, an altered pendingset',
    about:
      'the driver submits foreign uploads or another job’s pendingset; the call is rejected and writes nothing',
    async prepare({ checks }) {
      await checks.addForeignUpload('elsewhere/foreign');
    },
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      const other = stage.driver({ token: 'other', destination: 'other', options });
      await job.setup();
      await other.setup();
      const attempt = await job.runTask(0, ['part-0']);
      const theirs = await other.runTask(0, ['part-0-x']);
      const [foreign] = stage.world.raw.uploads(bucket).filter(({ key }) => key === 'elsewhere/foreign');
      const forged = [
        altered(attempt.pendingset, foreign?.uploadId ?? '', 'elsewhere/foreign'),
        theirs.pendingset,
        sealDriverRecord(
          new Uint8Array(32),
          'pendingset',
          openDriverRecord(new Uint8Array(32), 'pendingset', attempt.pendingset) ??
            attempt.pendingset.subarray(32),
        ),
      ];
      for (const pendingset of forged) {
        await job.submit([pendingset]);
        if (job.failure?.reason !== 'FORGED_HANDLE')
          stage.checks.violate(`a forged pendingset was answered with ${job.failure?.reason ?? 'OK'}`);
        job.failure = undefined;
      }
      await job.commit();
      await other.abort();
    },
    check: mustBeCommitted,
  },
  {
    name: 'driver-held, zombie after the end',
    about: 'a task opens, writes and commits after the job was committed; another after it was aborted',
    leavesToGc: 'records',
    async run(stage) {
      stage.daemons(2);
      for (const [index, end] of (['commit', 'abort'] as const).entries()) {
        const job = stage.driver({ token: `job-${end}`, destination: `out-${end}`, options });
        await job.setup();
        await job.runTask(0, ['part-0']);
        const zombie = job.attempt(1, 0, 1);
        await zombie.write(`part-1-${index}`);
        await job[end]();
        // commitTask may succeed. That is harmless, because the ended job accepts no more pendingsets.
        await zombie.commit();
        job.givenUp.add(zombie.ref.attemptId);
        await job.submit([zombie.pendingset]);
        if (job.failure === undefined)
          stage.checks.violate('a zombie attempt was accepted after the job had ended');
        await stage.world.pass(1_500);
        await zombie.abort();
      }
    },
  },
  {
    name: 'driver-held, inline',
    about: 'inline files and an upload; one of them overwrites an object, so the job cannot be rolled back',
    isSmall: true,
    async prepare({ checks }) {
      await checks.addForeignObject('out/part-0-a', true);
      await checks.addForeignObject('out/old');
    },
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await inlineTask(job, 0, ['part-0-a', 'part-0-b']);
      await job.runTask(1, ['part-1']);
      await job.commit();
    },
    check: mustBeCommitted,
  },
  {
    name: 'driver-held, replace',
    about: 'old objects are deleted after the new ones are published, and other partitions are kept',
    async prepare({ checks }) {
      await checks.addForeignObject('out/p=1/old', true);
      await checks.addForeignObject('out/p=2/old');
    },
    async run(stage) {
      const job = stage.driver({
        token: 'job',
        options: { ...options, conflictMode: 'replace', conflictScope: 'partitions' },
      });
      await job.setup();
      await job.runTask(0, ['p=1/new']);
      await inlineTask(job, 1, ['p=1/new-too']);
      await job.commit();
    },
    check(stage) {
      mustBeCommitted(stage);
      if (stage.world.raw.peek({ bucket, key: 'out/p=1/old' }) !== undefined)
        stage.checks.violate('out/p=1/old was not replaced');
    },
  },
  {
    name: 'driver-held, fail mode, occupied',
    about: 'the destination has data, so the job is rejected and leaves nothing',
    async prepare({ checks }) {
      await checks.addForeignObject('out/old');
    },
    async run(stage) {
      const job = stage.driver({ token: 'job', options: { ...options, conflictMode: 'fail' } });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await job.commit();
      await job.abort();
    },
    check({ checks, drivers: [job] }) {
      if (job?.told === 'committed') checks.violate('the job was committed');
    },
  },
  {
    name: 'driver-held, then a restart',
    about:
      'a second application master cannot recover driver-held tasks, not even an empty one, and reruns them',
    async run(stage) {
      const first = stage.driver({ token: 'job', options });
      await first.setup();
      const done = await first.runTask(0, ['part-0-a']);
      const empty = await first.runTask(1, []);
      const second = stage.driver({ token: 'job', jobAttempt: 1 });
      await second.setup();
      for (const attempt of [done, empty]) {
        const isRecovered = await second.recover(attempt).then(
          () => true,
          (error: unknown) => {
            if (isCommitterError(error, 'ATTEMPT_NOT_FOUND')) return false;
            throw error;
          },
        );
        if (isRecovered) stage.checks.violate('a task with a driver-held pendingset was recovered');
      }
      await second.runTask(0, ['part-0-b'], 1_000);
      await second.commit();
      await first.commit([done, empty]);
      if (first.told === 'committed') stage.checks.violate('a superseded job was committed');
    },
    check(stage) {
      if (stage.drivers[1]?.told !== 'committed') stage.checks.violate('the restart was not committed');
      mustHave(stage, 'part-0-b');
    },
  },
  {
    name: 'driver-held, replays after gc',
    about: 'calls are replayed after the job is done, and again after gc has purged it',
    leavesToGc: 'records',
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      const attempt = await job.runTask(0, ['part-0']);
      await job.commit();
      await job.commit([attempt]);
      await attempt.commit();
      await stage.expire();
      await attempt.commit();
      await attempt.abort();
      await job.commit([attempt]);
    },
  },
];
