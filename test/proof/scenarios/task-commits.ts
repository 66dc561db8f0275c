import type { Scenario } from '../stage.js';
import { mustHave } from './driver-records-support.js';

/** Scenarios for the effect of commitTask if the driver lists its winners, or if an abortTask follows. */
export const taskCommitScenarios: readonly Scenario[] = [
  {
    name: 'zombie after the end, winners are named',
    about:
      'tasks commit after the job has ended; the calls may succeed, but their uploads and records are removed',
    async run(stage) {
      stage.daemons(2);
      for (const end of ['commit', 'abort'] as const) {
        const job = stage.driver({ token: `job-${end}`, destination: `out-${end}`, namesWinners: true });
        await job.setup();
        await job.runTask(0, ['part-0']);
        const zombies = [job.attempt(1, 0, 1), job.attempt(2, 0, 1)];
        for (const zombie of zombies) await zombie.write(`part-${zombie.task}`);
        await job[end]();
        for (const zombie of zombies) {
          job.givenUp.add(zombie.ref.attemptId);
          await zombie.commit();
        }
        await stage.world.pass(1_500);
      }
    },
  },
  {
    name: 'speculation with a zombie, winners are named',
    isRace: true,
    about: 'the slow attempt commits while the job is published on another daemon',
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job', namesWinners: true });
      await job.setup();
      const slow = job.attempt(0, 0, 1);
      await slow.write('part-0-slow');
      const fast = await job.runTask(0, ['part-0-fast'], 1);
      await Promise.all([job.commit([fast]), slow.commit()]);
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'abort of the later of two committed attempts',
    about: 'the earlier attempt is published instead',
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.runTask(0, ['part-0-a'], 0);
      const later = await job.runTask(0, ['part-0-b'], 1);
      await later.abort();
      await job.commit();
    },
    check(stage) {
      mustHave(stage, 'part-0-a');
    },
  },
];
