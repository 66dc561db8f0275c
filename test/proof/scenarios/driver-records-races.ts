import type { Scenario } from '../stage.js';
import { inlineTask, mustBeCommitted, options } from './driver-records-support.js';

/** Races between daemons with driver-held pendingsets (`TASK_RECORDS_DRIVER`). */
export const driverRecordRaceScenarios: readonly Scenario[] = [
  {
    name: 'driver-held, abortTask of a winner during commitJob',
    about:
      'attempts are aborted while the driver submits their pendingsets; they are published or the commit is rejected',
    isRace: true,
    isSmall: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      const first = await job.runTask(0, ['part-0']);
      const second = job.attempt(1, 0, 1);
      await second.write('part-1');
      await second.commit();
      const abort = async (): Promise<void> => {
        await stage.moments(60);
        await Promise.all([first.abort(), second.abort(stage.world.random.below(2) === 0)]);
      };
      await Promise.all([job.commit([first, second]), abort()]);
      if (job.told !== 'committed') await job.abort();
    },
    check({ checks, drivers: [job] }) {
      const isRefused = job?.failure?.reason === 'WINNER_NOT_COMMITTED';
      if (job?.told !== 'committed' && !isRefused)
        checks.violate(
          `the commit answered ${job?.failure?.reason ?? 'nothing'}: ${job?.failure?.message ?? ''}`,
        );
    },
  },
  {
    name: 'driver-held, abort overlapping commit',
    about: 'commitJob and abortJob race on two daemons; all files are published or none',
    isRace: true,
    isSmall: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await job.runTask(1, ['part-1']);
      await Promise.all([job.commit(), job.abort('this-and-earlier', 1)]);
    },
  },
  {
    name: 'driver-held, abortJob right after the decision',
    about: 'a rollback races with another daemon’s publication; all files are published or none',
    isRace: true,
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await inlineTask(job, 1, ['part-1']);
      const abort = async (): Promise<void> => {
        await stage.untilWritten('/decision.json');
        await stage.moments(60);
        await job.abort('this-and-earlier', 1);
      };
      await Promise.all([job.commit(), abort()]);
    },
  },
  {
    name: 'driver-held, another daemon finishes',
    about: 'the operator finishes a decided job from its claims while the driver’s commitJob still runs',
    isRace: true,
    isSmall: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0']);
      await inlineTask(job, 1, ['part-1']);
      const operator = async (): Promise<void> => {
        await stage.untilWritten('/decision.json');
        await stage.operate('job', 'commit');
      };
      await Promise.all([job.commit(), operator()]);
    },
    check: mustBeCommitted,
  },
  {
    name: 'driver-held, commitJob on two daemons',
    about: 'the client retries commitJob on another daemon while the first call still runs',
    isRace: true,
    isSmall: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', options });
      const duplicate = stage.driver({ token: 'job', options, daemon: 1 });
      await job.setup();
      const attempts = [await job.runTask(0, ['part-0']), await job.runTask(1, ['part-1'])];
      await Promise.all([job.commit(attempts), duplicate.commit(attempts)]);
    },
    check({ checks, drivers }) {
      for (const { told, failure } of drivers)
        if (told !== 'committed') checks.violate(`told ${told ?? 'nothing'}: ${failure?.message ?? ''}`);
    },
  },
  {
    name: 'driver-held, other pendingsets',
    about: 'two concurrent calls submit different attempts; one commits and the other gets JOB_COMMITTED',
    isRace: true,
    isSmall: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', options });
      const duplicate = stage.driver({ token: 'job', options, daemon: 1 });
      await job.setup();
      const common = await job.runTask(1, ['part-1']);
      const first = await job.runTask(0, ['part-0-a'], 0);
      const second = await job.runTask(0, ['part-0-b'], 1);
      await Promise.all([job.commit([first, common]), duplicate.commit([common, second])]);
    },
    check({ checks, drivers: [job, duplicate] }) {
      const told = [job?.told, duplicate?.told].filter((each) => each === 'committed').length;
      if (told !== 1) checks.violate(`${told} calls were told that their attempts are committed`);
      const other = job?.told === 'committed' ? duplicate : job;
      if (other?.failure?.reason !== 'JOB_COMMITTED')
        checks.violate(`the other one was told ${other?.failure?.reason ?? 'nothing'}`);
      const names = checks.published().map(({ name }) => name);
      const expected = job?.told === 'committed' ? 'part-0-a,part-1' : 'part-0-b,part-1';
      if (names.sort().join() !== expected) checks.violate(`published: ${names.join()}`);
    },
  },
  {
    name: 'driver-held, adopted',
    about: 'a second application master adopts the decision and finishes the commit from the claims',
    isRace: true,
    leavesToGc: 'records',
    async run(stage) {
      stage.daemons(2);
      const first = stage.driver({ token: 'job', options });
      await first.setup();
      await first.runTask(0, ['part-0']);
      await inlineTask(first, 1, ['part-1']);
      const second = stage.driver({ token: 'job', jobAttempt: 1, daemon: 1 });
      const restart = async (): Promise<void> => {
        await stage.untilWritten('/decision.json');
        await second.setup();
        await second.commit();
      };
      await Promise.all([first.commit(), restart()]);
    },
    check({ checks, drivers: [, second] }) {
      if (second?.told !== 'committed')
        checks.violate(`the second master was told ${second?.told ?? 'nothing'}`);
    },
  },
];
