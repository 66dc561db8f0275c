import type { AppContext } from '../../../src/app/app.js';
import { collectGarbage } from '../../../src/app/gc/collect-garbage.js';
import { Maintenance } from '../../../src/app/gc/maintenance.js';
import { JobAdmin } from '../../../src/app/operator/job-admin.js';
import { Roots } from '../../../src/app/records/roots.js';
import { isCommitterError } from '../../../src/core/errors.js';
import type { Scenario, Stage } from '../stage.js';
import { bucket, stagingKey } from '../world.js';
import { dieWhen, listTable, names, readyJob, visibleOf } from './dead-job-support.js';
import { slowPuts } from './slow-puts.js';

const ttlMs = 7 * 86_400_000;

async function dieBeforeOverwriting(stage: Stage): Promise<void> {
  await stage.checks.addForeignObject('out/schema', true);
  await dieWhen(stage, await readyJob(stage, { token: 'dead' }, [...names, 'schema']), 'a file is visible');
}

/** Runs everything that ends jobs, on a daemon that also serves the backup. */
async function tendBackup(own: AppContext): Promise<void> {
  const root = own.roots.all[0]!;
  const backup = {
    ...root,
    uri: { ...root.uri, key: 'backup' },
    staging: { bucket, key: `backup/${stagingKey}` },
  };
  const ctx = { ...own, roots: new Roots([backup, root]) };
  await new Maintenance(ctx, backup, { intervalMs: 0, ttlMs }).poll();
  await ctx.background.idle();
  await collectGarbage(ctx, { olderThanMs: -1, ttlMs, dryRun: false });
  const repair = (): Promise<unknown> => new JobAdmin(ctx).repair('job', 'by hand');
  await repair().catch((error: unknown) => {
    // The command reports a staging root whose credentials have expired, and the operator runs it again.
    if (!isCommitterError(error, 'STORE_ACCESS_DENIED')) throw error;
    return repair();
  });
}

export const deadJobScenarios: readonly Scenario[] = [
  {
    name: 'dead job, before its overwrite',
    about:
      'an append that also rewrites one file is rolled back, and SetupJob never calls it committed before that',
    prepare: dieBeforeOverwriting,
    async run(stage) {
      const refusal = await stage.drivers[0]!.trySetup();
      await stage.collect();
      if (visibleOf(stage, 'dead').length > 0) stage.checks.violate('the job was not rolled back');
      else if (refusal?.reason === 'JOB_COMMITTED') stage.checks.violate('JOB_COMMITTED was not final');
    },
  },
  {
    name: 'dead job, before its overwrite, returns',
    about:
      'the driver resumes such a job during its repair; the old file is lost only if the job is published',
    async prepare(stage) {
      const { world } = stage;
      await dieBeforeOverwriting(stage);
      // The driver overwrites the file while the repair's abort is in flight, and writes its outcome only afterwards.
      const abort = world.raw.abort.bind(world.raw);
      world.raw.abort = (...request) => world.pass(1_000).then(() => abort(...request));
      slowPuts(world, (_, body) => body.includes('"outcome":"published"'));
    },
    async run(stage) {
      const driver = stage.drivers[0]!;
      const resumed = stage.world.pass(50).then(() => driver.commit());
      await Promise.allSettled([resumed, stage.collect()]);
      await resumed;
    },
  },
  {
    name: 'dead job, before its overwrite, adopted',
    about: 'such a job is finished if a later job attempt has adopted it',
    async prepare(stage) {
      await dieBeforeOverwriting(stage);
      await stage.driver({ token: 'dead', jobAttempt: 1 }).setup();
    },
    async run(stage) {
      await stage.collect();
      if (!visibleOf(stage, 'dead').includes('schema')) stage.checks.violate('the job was not finished');
    },
  },
  {
    name: 'dead job, its table is deleted',
    about: 'a listing does not name the deleted files of a job that died before its marker',
    leavesToGc: 'records',
    async prepare(stage) {
      const options = { successMarker: false };
      await dieWhen(stage, await readyJob(stage, { token: 'dead', options }), 'it is published');
      for (const key of names.map((name) => `out/${name}`)) {
        stage.checks.lostToOthers.add(key);
        await stage.world.raw.delete({ bucket, key }, {});
      }
    },
    async run(stage) {
      if ((await listTable(stage.drivers[0]!))?.length !== 0)
        stage.checks.violate('deleted files are listed');
    },
  },
  {
    name: 'dead job, in a backup',
    about: 'job state that was copied during a commit changes nothing in the original table',
    async prepare(stage) {
      const { world, checks } = stage;
      const driver = await readyJob(stage, { token: 'job' });
      await dieWhen(stage, driver, 'a file is visible');
      for (const [key, { body }] of Array.from(world.raw.entries(bucket)))
        await world.raw.put({ bucket, key: `backup/${key}` }, body, {});
      await driver.commit();
      checks.lostToOthers.add('out/e');
      await world.raw.delete({ bucket, key: 'out/e' }, {});
      await world.pass(200_000);
    },
    run: (stage) => stage.drivers[0]!.call(tendBackup),
  },
];
