import type { Scenario } from '../stage.js';
import { inlineTask, mustBeCommitted, mustHave, options } from './driver-records-support.js';

/** Scenarios with driver-held pendingsets that commitTask also stores in record groups. */
export const recordGroupScenarios: readonly Scenario[] = [
  {
    name: 'grouped, tasks at once',
    about: 'a winner and a loser may share a record group, which its daemon checks during publication',
    recordGroups: true,
    isRace: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      const attempts = [job.attempt(0), job.attempt(1, 0), job.attempt(1, 1)];
      for (const [index, attempt] of attempts.entries()) await attempt.write(`part-${index}`);
      await Promise.all(attempts.map((attempt) => attempt.commit()));
      await job.commit();
    },
    check(stage) {
      mustBeCommitted(stage);
      mustHave(stage, 'part-0,part-2');
    },
  },
  {
    name: 'grouped, the driver dies before the commit',
    about: '`jobs commit` publishes every task that committed, and no attempt that was aborted',
    recordGroups: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await job.runTask(0, ['part-0-a'], 0);
      await (await job.runTask(0, ['part-0-b'], 1)).abort();
      await inlineTask(job, 1, ['part-1']);
      await stage.operate('job', 'commit');
    },
    check(stage) {
      mustHave(stage, 'part-0-a,part-1');
    },
  },
  {
    name: 'grouped, two groups in flight',
    about:
      'two record groups are written concurrently, and `jobs commit` finds all tasks whichever finishes first',
    recordGroups: true,
    isRace: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      await Promise.all([0, 1, 2, 3].map((task) => inlineTask(job, task, [`part-${task}`])));
      await stage.operate('job', 'commit');
    },
    check(stage) {
      mustHave(stage, 'part-0,part-1,part-2,part-3');
    },
  },
  {
    name: 'grouped, a task right after the end',
    about: 'a task commits just after the job ended, and the daemon’s delayed check cleans it up without gc',
    recordGroups: true,
    async run(stage) {
      const job = stage.driver({ token: 'job', options });
      await job.setup();
      const late = job.attempt(0);
      await late.write('part-0');
      await job.abort();
      await late.commit();
    },
  },
];
