import { commitJob } from '../../../src/app/job/commit-job.js';
import { principal, type Driver } from '../driver.js';
import type { Scenario, Stage } from '../stage.js';
import { bucket } from '../world.js';

interface Overlap extends Pick<Scenario, 'name' | 'about' | 'capabilities' | 'isRace'> {
  /** Runs the tasks of the job `late`, and the other writer that outranks one of its uploads. It gets no faults. */
  readonly overlap: (stage: Stage, late: Driver) => Promise<void>;
  /** Whether the job must be refused before it decides to commit. */
  readonly isRefused?: boolean;
}

const parts = (count: number): string[] => Array.from({ length: count }, (_, index) => `part-${index}`);

/** The writer of each data file, such as `part-0=late`. */
function tableOf({ world }: Stage): string {
  const files = [...world.raw.entries(bucket)].filter(([key]) => key.startsWith('out/part-'));
  return files
    .map(([key, { body }]) => `${key.slice(4)}=${Buffer.from(body).toString().split(' ', 1).join()}`)
    .join();
}

async function overwrite(stage: Stage, token: string, files: number): Promise<Driver> {
  const driver = stage.driver({ token, options: { conflictMode: 'replace' } });
  await driver.setup();
  await driver.runTask(0, parts(files));
  await stage.world.pass(2_000);
  return driver;
}

/** An overwrite with an outranked upload leaves the table as it found it. In a race, two daemons commit the job. */
function outranked({ overlap, isRefused = false, ...rest }: Overlap): Scenario {
  const found = new WeakMap<Stage, { readonly table: string; readonly marker: string | undefined }>();
  return {
    ...rest,
    capabilities: { ranksUploadsByStart: true, ...rest.capabilities },
    repairs: true,
    async prepare(stage) {
      stage.daemons(2);
      for (const name of parts(3)) await stage.checks.addForeignObject(`out/${name}`, true);
      await stage.world.pass(2_000);
      const late = stage.driver({ token: 'late', options: { conflictMode: 'replace' } });
      await late.setup();
      await overlap(stage, late);
      await stage.world.pass(2_000);
      found.set(stage, { table: tableOf(stage), marker: stage.checks.markerAt('out') });
    },
    async run(stage) {
      const late = stage.drivers[0]!;
      const again = async (): Promise<void> => {
        await stage.moments(120);
        await late.call((ctx) => commitJob(ctx, { job: late.ref, exactWinners: undefined }, principal), 1);
      };
      await Promise.all([late.commit(), rest.isRace === true && again().catch(() => undefined)]);
      await late.abort();
    },
    check(stage) {
      const { checks, world } = stage;
      if (world.injector.triggered.length > 0 || rest.isRace === true) return;
      if (checks.markerAt('out') !== found.get(stage)?.marker)
        checks.violate('the table has lost its marker');
    },
    verify(stage) {
      const { checks, drivers } = stage;
      if (drivers[0]?.told === 'committed') checks.violate('a job with an outranked upload succeeded');
      if (isRefused && checks.factsOfSync('late')[0]?.decision !== 'abort')
        checks.violate('the job was not refused before its decision');
      if (tableOf(stage) !== found.get(stage)?.table)
        checks.violate(`the table has changed to ${tableOf(stage)}`);
    },
  };
}

const byDelete: Overlap = {
  name: 'outranked by a delete',
  about: 'an earlier overwrite deletes a key that the job has already uploaded',
  async overlap(stage, late) {
    const first = await overwrite(stage, 'first', 2);
    await late.runTask(0, parts(4));
    await first.commit();
  },
};

export const outrankedScenarios: readonly Scenario[] = [
  outranked(byDelete),
  outranked({ ...byDelete, name: `${byDelete.name}, on two daemons`, isRace: true }),
  outranked({
    ...byDelete,
    name: `${byDelete.name}, no conditional Complete`,
    capabilities: { conditionalComplete: false },
  }),
  outranked({
    name: 'outranked by a newer job',
    about: 'an overwrite that began later has committed first',
    isRefused: true,
    async overlap(stage, late) {
      await late.runTask(0, parts(4));
      await stage.world.pass(200);
      await (await overwrite(stage, 'first', 3)).commit();
    },
  }),
  outranked({
    name: 'outranked in the same instant',
    about: 'the dates do not show that the last file is outranked, but its trial does',
    async overlap(stage, late) {
      await late.runTask(0, parts(4));
      await stage.checks.addForeignObject('out/part-2');
    },
  }),
  {
    name: 'a foreign writer right after the decision, fail',
    about: 'mode fail keeps the foreign object even if conditional Completes are expensive',
    capabilities: { conditionalComplete: true, dearConditionalComplete: true, ranksUploadsByStart: false },
    completeMs: 10_000,
    async run(stage) {
      const job = stage.driver({ token: 'job', options: { conflictMode: 'fail' } });
      await job.setup();
      await job.runTask(0, parts(1));
      const intruder = stage.world.pass(5_000).then(() => stage.checks.addForeignObjectIfFree('out/part-0'));
      await Promise.all([job.commit(), intruder]);
      if (job.told !== 'committed') await job.abort();
    },
  },
];
