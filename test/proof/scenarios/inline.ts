import type { Scenario, Stage } from '../stage.js';

/** Commits a task with inline files. Their bytes are sent in commitTask and PUT during the job commit. */
async function inlineTask(
  stage: Stage,
  job: ReturnType<Stage['driver']>,
  task: number,
  names: readonly string[],
  number = 0,
): Promise<void> {
  const attempt = job.attempt(task, number);
  for (const name of names) attempt.writeInline(name);
  await attempt.commit();
}

export const inlineScenarios: readonly Scenario[] = [
  {
    name: 'inline',
    about: 'two inline files and an upload',
    isSmall: true,
    async prepare({ checks }) {
      await checks.addForeignObject('out/old');
    },
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await inlineTask(stage, job, 0, ['part-0-a', 'part-0-b']);
      await job.runTask(1, ['part-1']);
      await job.commit();
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'inline, two attempts',
    about: 'both attempts commit, and the later one is published',
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await inlineTask(stage, job, 0, ['part-0-a'], 0);
      await inlineTask(stage, job, 0, ['part-0-b'], 1);
      await job.commit();
    },
    check({ checks }) {
      const names = checks.published().map(({ name }) => name);
      if (names.join() !== 'part-0-b') checks.violate(`published: ${names.join()}`);
    },
  },
  {
    name: 'inline, overwrite',
    about: 'one inline file overwrites an object, and another has a new key',
    async prepare({ checks }) {
      await checks.addForeignObject('out/part-0', true);
    },
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await inlineTask(stage, job, 0, ['part-0', 'part-1']);
      await job.commit();
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'inline, abortJob right after the decision',
    about: 'a rollback races with another daemon’s inline PUTs; all files are published or none',
    isRace: true,
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await inlineTask(stage, job, 0, ['part-0', 'part-1']);
      const abort = async (): Promise<void> => {
        await stage.untilWritten('/decision.json');
        await stage.moments(60);
        await job.abort('this-and-earlier', 1);
      };
      await Promise.all([job.commit(), abort()]);
    },
  },
  {
    name: 'inline, abort overlapping commit',
    about: 'a paused daemon never PUTs a file after the rollback; all files are published or none',
    isSmall: true,
    async run(stage) {
      stage.world.start();
      stage.world.start();
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await inlineTask(stage, job, 0, ['part-0', 'part-1']);
      await Promise.all([job.commit(), job.abort('this-and-earlier', 1)]);
    },
  },
  {
    name: 'inline, replace',
    about: 'old objects are deleted after the inline files are published',
    async prepare({ checks }) {
      await checks.addForeignObject('out/p=1/old', true);
    },
    async run(stage) {
      const job = stage.driver({
        token: 'job',
        options: { conflictMode: 'replace', conflictScope: 'partitions' },
      });
      await job.setup();
      await inlineTask(stage, job, 0, ['p=1/new']);
      await job.commit();
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'inline, a foreign writer',
    about: 'a foreign object appears at an inline file’s key; the job is rolled back and the object is kept',
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await inlineTask(stage, job, 0, ['part-0', 'part-1']);
      const intruder = async (): Promise<void> => {
        for (let turns = stage.world.random.below(150); turns > 0; turns--) await stage.world.turn();
        await stage.checks.addForeignObjectIfFree('out/part-1');
      };
      await Promise.all([job.commit(), intruder()]);
    },
  },
];
