import type { Scenario, Stage } from '../stage.js';
import { options } from './carried-support.js';

/** `jobs commit` of a job that is not decided: the operator knows nothing of tasks that had not committed. */

async function rerun(stage: Stage): Promise<void> {
  const second = stage.driver({ token: 'job', jobAttempt: 2 });
  const refusal = await second.trySetup();
  if (refusal !== undefined) {
    if (refusal.reason !== 'JOB_COMMITTED')
      stage.checks.violate(`AM 2 was refused with ${refusal.reason}: ${refusal.message}`);
    return;
  }
  for (const task of [0, 1]) await second.runTask(task, [`part-${task}`], 1_000);
  await second.commit();
}

export const byHandScenarios: readonly Scenario[] = [
  {
    name: 'jobs commit of a part, then AM 2',
    about: 'no driver is told that a part is the whole job: AM 2 is refused, or runs all of it',
    isSmall: true,
    async run(stage) {
      const first = stage.driver({ token: 'job', jobAttempt: 1 });
      await first.setup();
      await first.runTask(0, ['part-0']);
      await first.attempt(1).write('part-1');
      await stage.operate('job', 'commit');
      await rerun(stage);
    },
  },
  {
    name: 'jobs commit of a part beside the setupJob of AM 2',
    about: 'superseded first, or refused',
    isRace: true,
    isSmall: true,
    async run(stage) {
      const first = stage.driver({ token: 'job', jobAttempt: 1 });
      await first.setup();
      await first.runTask(0, ['part-0']);
      await Promise.all([stage.operate('job', 'commit'), rerun(stage)]);
    },
  },
  ...([', exact winners', '', ', grouped'] as const).map((way): Scenario => ({
    name: `jobs commit beside a driver that lives${way}`,
    about: 'a task that commits at that moment may be left out: commitJob then says so',
    isRace: true,
    isSmall: true,
    leavesToGc: 'uploads',
    async run(stage) {
      const job = stage.driver({
        token: 'job',
        ...(way === ', grouped' ? { options, recordGroups: true } : {}),
      });
      await job.setup();
      await job.runTask(0, ['part-0']);
      const late = job.attempt(1);
      await late.write('part-1');
      const goOn = async (): Promise<void> => {
        // The operator has listed the records by then, and nothing is decided yet.
        await stage.untilWritten('/plan-');
        if (await late.commit()) await job.commit(way === '' ? undefined : job.committedAttempts);
        else await job.abort();
      };
      await Promise.all([stage.operate('job', 'commit'), goOn()]);
    },
  })),
];
