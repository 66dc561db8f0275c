import type { Scenario } from '../stage.js';
import { slowPuts } from './slow-puts.js';

export const lateAbortScenario: Scenario = {
  name: 'abort after an object was overwritten',
  about: 'abortJob is refused, because a rollback would leave neither the old nor the new object',
  async prepare(stage) {
    stage.daemons(2);
    await stage.checks.addForeignObject('out/part-0', true);
  },
  async run(stage) {
    const { world } = stage;
    const job = stage.driver({ token: 'job' });
    await job.setup();
    await job.runTask(0, ['part-0']);
    slowPuts(world, (_, body) => body.includes('"outcome":"published"'));
    await Promise.all([job.commit(), world.pass(1_500).then(() => job.abort('this-and-earlier', 1))]);
  },
};
