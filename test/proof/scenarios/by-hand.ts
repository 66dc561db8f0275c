import type { Scenario, Stage } from '../stage.js';
import { options } from './driver-records-support.js';

/** Restarts a job after an operator's `jobs commit`, which published only the tasks that had committed by then. */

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
    about:
      'AM 2 is either rejected or runs the whole job, so no driver mistakes partial output for the whole job',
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
    name: 'jobs commit of a part during the setupJob of AM 2',
    about: 'AM 2 either supersedes the job before the operator commits it, or is rejected',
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
    name: `jobs commit while its driver is active${way}`,
    about:
      'the operator may miss a task that commits concurrently, and the driver’s commitJob then reports that',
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
        // Once the plan is written, the operator's command has listed the records but has not decided yet.
        await stage.untilWritten('/plan-');
        if (await late.commit()) await job.commit(way === '' ? undefined : job.committedAttempts);
        else await job.abort();
      };
      await Promise.all([stage.operate('job', 'commit'), goOn()]);
    },
  })),
];
