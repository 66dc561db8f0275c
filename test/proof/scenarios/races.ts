import { commitJob } from '../../../src/app/job/commit-job.js';
import { principal } from '../driver.js';
import type { Scenario, Stage } from '../stage.js';

async function rewriteAfterDuplicateCommits(stage: Stage, duplicateWaitsFor?: string): Promise<void> {
  stage.daemons(2);
  const options = { conflictMode: 'replace' } as const;
  const job = stage.driver({ token: 'job', options });
  const duplicate = stage.driver({ token: 'job', options, daemon: 1 });
  await job.setup();
  await job.runTask(0, ['part-0']);
  const commits = [
    job.commit(),
    duplicateWaitsFor === undefined
      ? duplicate.commit()
      : stage.untilWritten(duplicateWaitsFor).then(() => duplicate.commit()),
  ];
  await Promise.race(commits);
  // The protocol assumes that no later job writes the key while a request of this job can still be in flight.
  await stage.world.pass(60_000);
  if (!stage.checks.isThere('out/old')) await stage.checks.writeAgain('out/old', 'the same bytes');
  await Promise.all(commits);
}

/** Scenarios with concurrent calls on several daemons. The seed chooses the interleaving. */
export const raceScenarios: readonly Scenario[] = [
  {
    name: 'speculation with a zombie',
    isRace: true,
    about: 'the slow attempt commits while the job is published on another daemon',
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      const slow = job.attempt(0, 0, 1);
      await slow.write('part-0-slow');
      await job.runTask(0, ['part-0-fast'], 1);
      const zombie = async (): Promise<void> => {
        if (!(await slow.commit())) await slow.abort();
      };
      await Promise.all([job.commit(), zombie()]);
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'zombie after the end',
    about: 'a task opens, writes and commits after the job was committed; another after it was aborted',
    leavesToGc: 'records',
    async run(stage) {
      stage.world.start();
      stage.world.start();
      for (const [index, end] of (['commit', 'abort'] as const).entries()) {
        const job = stage.driver({ token: `job-${end}`, destination: `out-${end}` });
        await job.setup();
        await job.runTask(0, ['part-0']);
        const zombie = job.attempt(1, 0, 1);
        await zombie.write(`part-1-${index}`);
        await job[end]();
        if (await zombie.commit()) stage.checks.violate('a zombie committed after the end');
        await zombie.abort();
      }
    },
  },
  {
    name: 'abortTask during commitJob',
    isRace: true,
    about: 'committed attempts are aborted, by their writer or by another process, during the job commit',
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      const loser = await job.runTask(0, ['part-0-a'], 0);
      await job.runTask(0, ['part-0-b'], 1);
      const other = await job.runTask(1, ['part-1-a'], 0);
      await job.runTask(1, ['part-1-b'], 1);
      await Promise.all([job.commit(), loser.abort(), other.abort(true)]);
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'abortJob right after the decision',
    about: 'a rollback races with another daemon’s publication; all files are published or none',
    isRace: true,
    isSmall: true,
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await job.runTask(1, ['part-1']);
      const abort = async (): Promise<void> => {
        await stage.untilWritten('/decision.json');
        await stage.moments(40);
        await job.abort('this-and-earlier', 1);
      };
      await Promise.all([job.commit(), abort()]);
    },
  },
  {
    name: 'abortTask of a winner during commitJob',
    about:
      'the only attempt of each task is aborted during the job commit; each is published whole or not at all',
    isRace: true,
    isSmall: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      const first = await job.runTask(0, ['part-0']);
      const second = await job.runTask(1, ['part-1']);
      const abort = async (): Promise<void> => {
        await stage.moments(60);
        await Promise.all([first.abort(), second.abort(true)]);
      };
      await Promise.all([job.commit(), abort()]);
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'a zombie of an aborted attempt',
    about:
      'another process aborts an attempt before or during its commitTask, and the first record written wins',
    isRace: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.runTask(0, ['part-0']);
      const dead = job.attempt(1);
      await dead.write('part-1');
      await dead.abort();
      if (await dead.commit()) stage.checks.violate('an attempt was committed after it was aborted');
      const zombie = job.attempt(2, 0, 1);
      await zombie.write('part-2');
      await Promise.all([zombie.commit(), zombie.abort(true)]);
      await zombie.commit();
      await job.commit();
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'abort overlapping commit',
    isRace: true,
    about: 'commitJob and abortJob race on two daemons; all files are published or none',
    isSmall: true,
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await job.runTask(1, ['part-1']);
      await Promise.all([job.commit(), job.abort('this-and-earlier', 1)]);
    },
  },
  ...([false, true] as const).map((isExact): Scenario => ({
    name: `commitJob on two daemons${isExact ? ', exact winners' : ''}`,
    isRace: true,
    about: 'the client retries commitJob on another daemon while the first call still runs',
    isSmall: true,
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      const duplicate = stage.driver({ token: 'job', daemon: 1 });
      await job.setup();
      const attempts = [await job.runTask(0, ['part-0']), await job.runTask(1, ['part-1'])];
      const exact = isExact ? attempts : undefined;
      await Promise.all([job.commit(exact), duplicate.commit(exact)]);
    },
    check({ checks, drivers }) {
      for (const { told, failure } of drivers)
        if (told !== 'committed') checks.violate(`told ${told ?? 'nothing'}: ${failure?.message ?? ''}`);
    },
  })),
  {
    name: 'the same bytes again after replace',
    isRace: true,
    about:
      'two daemons publish one replace job, and while one is paused, another job recreates a deleted object',
    async prepare({ checks }) {
      await checks.addForeignObject('out/old', true, 'the same bytes');
      await checks.addForeignObject('out/old-too', true);
    },
    run: rewriteAfterDuplicateCommits,
  },
  {
    name: 'the same bytes again, late second commit',
    about:
      'the daemon that decided and published a replace job is paused, and it compares no timestamps afterwards',
    async prepare({ checks }) {
      await checks.addForeignObject('out/old', true, 'the same bytes');
    },
    run: (stage) => rewriteAfterDuplicateCommits(stage, '/outcome.json'),
  },
  {
    name: 'batches, the same bytes again',
    isRace: true,
    about: 'a daemon pauses before its batch delete, and another job recreates a deleted object',
    async prepare({ checks }) {
      await checks.addForeignObject('out/old', true, 'the same bytes');
      for (const name of ['a', 'b', 'c']) await checks.addForeignObject(`out/old-${name}`, true);
    },
    run: rewriteAfterDuplicateCommits,
  },
  {
    name: 'the same bytes again before replace goes on',
    about:
      'a daemon dies after deciding a replace job, and another job rewrites an old object before the commit resumes',
    async prepare({ checks }) {
      await checks.addForeignObject('out/old', true, 'the same bytes');
      await checks.addForeignObject('out/old-too', true);
    },
    async run(stage) {
      const job = stage.driver({ token: 'job', options: { conflictMode: 'replace' } });
      await job.setup();
      await job.runTask(0, ['part-0']);
      const daemon = stage.world.daemon();
      const call = daemon.run(({ context }) =>
        commitJob(context, { job: job.ref, exactWinners: undefined }, principal),
      );
      call.catch(() => undefined);
      const isDecided = await stage.untilWritten('/decision.json');
      daemon.die();
      await stage.world.pass(60_000);
      if (isDecided) await stage.checks.writeAgain('out/old', 'the same bytes');
      await job.commit();
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'two plans',
    isRace: true,
    about:
      'commitJob on two daemons while another attempt commits, so that they decide for different winners',
    async run(stage) {
      stage.world.start();
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      const duplicate = stage.driver({ token: 'job', daemon: 1 });
      await job.setup();
      await job.runTask(0, ['part-0-a'], 0);
      const late = job.attempt(0, 1, 2);
      await late.write('part-0-b');
      const commitLate = async (): Promise<void> => {
        if (!(await late.commit())) await late.abort();
      };
      await Promise.all([job.commit(), commitLate(), duplicate.commit()]);
    },
  },
  {
    name: 'two jobs on one destination',
    about: 'one job commits while another writes and a third is aborted, and then the second job commits',
    async run(stage) {
      const first = stage.driver({ token: 'job-a' });
      const second = stage.driver({ token: 'job-b' });
      await first.setup();
      await second.setup();
      await first.runTask(0, ['part-0-a']);
      const writing = second.attempt(0);
      await writing.write('part-0-b');
      await first.commit();
      await writing.commit();
      const third = stage.driver({ token: 'job-c' });
      await third.setup();
      await third.runTask(0, ['part-0-c']);
      await third.abort();
      await second.commit();
    },
    check({ checks, drivers: [first, second] }) {
      if (first?.told !== 'committed' || second?.told !== 'committed')
        checks.violate('one of the jobs was not committed');
    },
  },
  {
    name: 'two appends, one marker',
    about: 'both jobs are set up before either commits, and the marker of the last job to commit is kept',
    async run(stage) {
      const first = stage.driver({ token: 'job-a' });
      const second = stage.driver({ token: 'job-b' });
      await first.setup();
      await second.setup();
      await first.runTask(0, ['part-0-a']);
      await second.runTask(0, ['part-0-b']);
      await first.commit();
      await second.commit();
    },
    check({ checks, drivers }) {
      for (const { told } of drivers) if (told !== 'committed') checks.violate(`told ${told ?? 'nothing'}`);
      const marked = checks.markerAt('out');
      if (marked === undefined && checks.mayLateDeleteRemoveMarker()) return;
      if (marked !== 'job-b') checks.violate(`the marker belongs to ${marked ?? 'no job'}`);
    },
  },
  {
    name: 'two commits at once on one destination',
    isRace: true,
    about: 'two jobs append different keys concurrently, and both write a marker',
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const first = stage.driver({ token: 'job-a' });
      const second = stage.driver({ token: 'job-b', daemon: 1 });
      await Promise.all([first.setup(), second.setup()]);
      await Promise.all([first.runTask(0, ['part-0-a']), second.runTask(0, ['part-0-b'])]);
      await Promise.all([first.commit(), second.commit()]);
    },
    check({ checks, drivers }) {
      for (const { told } of drivers) if (told !== 'committed') checks.violate(`told ${told ?? 'nothing'}`);
    },
  },
  ...(['append', 'fail'] as const).map((conflictMode): Scenario => ({
    name: `a foreign writer right after the plan${conflictMode === 'fail' ? ', fail' : ''}`,
    about:
      'a foreign object appears at a job’s key after the plan; the job is rolled back and the object is kept',
    isRace: true,
    isSmall: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options: { conflictMode } });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await job.runTask(1, ['part-1']);
      const intruder = async (): Promise<void> => {
        await stage.untilWritten('/plan-');
        await stage.moments(30);
        await stage.checks.addForeignObjectIfFree('out/part-1');
      };
      await Promise.all([job.commit(), intruder()]);
      if (job.told !== 'committed') await job.abort();
    },
  })),
  {
    name: 'a foreign writer during publication',
    isRace: true,
    about: 'a foreign object appears at a job’s key; the job is rolled back and the object is kept',
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await job.runTask(1, ['part-1']);
      const intruder = async (): Promise<void> => {
        for (let turns = stage.world.random.below(200); turns > 0; turns--) await stage.world.turn();
        await stage.checks.addForeignObjectIfFree('out/part-1').catch(() => undefined);
      };
      await Promise.all([job.commit(), intruder()]);
      if (job.told !== 'committed') await job.abort();
    },
  },
  {
    name: 'gc during a running job',
    isRace: true,
    // If the commit wins the decision, gc helps to publish the job. `CommitQueue.duringRepair` then keeps its intent.
    leavesToGc: 'repair intent',
    about: 'gc runs with an age limit of 0, and the job either fails cleanly or is committed whole',
    async run(stage) {
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.runTask(0, ['part-0']);
      const work = async (): Promise<void> => {
        const attempt = job.attempt(1);
        if (await attempt.write('part-1')) await attempt.commit();
        await job.commit();
      };
      await Promise.all([work(), stage.collect()]);
      await job.abort();
    },
  },
  {
    name: 'ledger',
    about: 'uploads stay open long enough to reach the ledger, and then the job is aborted',
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.attempt(0).write('part-0');
      await stage.world.pass(1_200);
      await job.attempt(1).write('part-1');
      await stage.world.pass(1_200);
      await job.abort();
    },
  },
];
