import type { Scenario, Stage } from '../stage.js';

/** Scenarios with other software that writes to the same store, and with clients that send forged requests. */

const data = 'data';

async function destroyed(stage: Stage): Promise<void> {
  const job = stage.driver({ token: 'job' });
  await job.setup();
  await job.runTask(0, ['part-0']);
  await job.runTask(1, ['part-1']);
  for (const upload of stage.checks.openUploads()) {
    if (upload.key === 'out/part-1') await stage.world.raw.abort({ bucket: data, ...upload });
  }
}

export const outsideScenarios: readonly Scenario[] = [
  {
    name: 'an upload destroyed from outside',
    about: 'commitJob reports the lost upload, and abortJob rolls back and leaves nothing',
    needsForce: true,
    async run(stage) {
      await destroyed(stage);
      const [job] = stage.drivers;
      await job?.commit();
      if (job?.failure?.reason !== 'FOREIGN_OBJECT' && stage.world.injector.triggered.length === 0)
        stage.checks.violate(`commitJob said ${job?.failure?.reason ?? 'OK'}`);
      await job?.abort();
    },
    check({ checks }) {
      for (const { key } of checks.published())
        checks.violate(`${key} remains although its job was rolled back`);
    },
  },
  {
    name: 'an upload destroyed, with overwritten keys',
    about: 'the job can be neither finished nor rolled back until the operator aborts it with --force',
    // The command exits before the delayed recheck of its rollback, so gc has to delete the records.
    leavesToGc: 'records',
    needsForce: true,
    async prepare({ checks }) {
      // The job overwrites the first file before it finds that the second upload is lost.
      await checks.addForeignObject('out/part-0', true);
      await checks.addForeignObject('out/part-1', true);
    },
    async run(stage) {
      await destroyed(stage);
      const [job] = stage.drivers;
      await job?.commit();
      await job?.abort();
      const isClean = stage.world.injector.triggered.length === 0;
      if (isClean && job?.failure?.reason !== 'FOREIGN_OBJECT')
        stage.checks.violate('the loss was not reported');
      await stage.operate('job', 'force');
    },
    check({ checks }) {
      for (const { key } of checks.published())
        checks.violate(`${key} remains although its job was aborted with --force`);
    },
  },
  {
    name: 'another object at our key',
    about: 'another writer overwrites a published file before a rollback, and that writer’s object is kept',
    needsForce: true,
    isRace: true,
    async run(stage) {
      stage.daemons(2);
      const job = stage.driver({ token: 'job' });
      await job.setup();
      // Use enough files that publication is still running when the rollback begins.
      await job.runTask(0, ['part-0', 'part-1', 'part-2', 'part-3', 'part-4', 'part-5']);
      const intruder = async (): Promise<void> => {
        await stage.untilWritten('out/part-0');
        await stage.moments(20);
        await stage.checks.addForeignObject('out/part-0');
        stage.checks.lostToOthers.add('out/part-0');
      };
      const abort = async (): Promise<void> => {
        await stage.untilWritten('/decision.json');
        await job.abort('this-and-earlier', 1);
      };
      await Promise.all([job.commit(), intruder(), abort()]);
    },
  },
  {
    name: 'another writer between HEAD and DELETE',
    about: 'another writer overwrites an object that the job plans to delete, and If-Match protects it',
    isRace: true,
    async prepare({ checks }) {
      await checks.addForeignObject('out/old', true);
      await checks.addForeignObject('out/old-too', true);
    },
    run: overwriteWhileAnotherWrites('out/old'),
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'batches, another writer',
    about: 'a batch deletes the replaced objects, except one that another writer has overwritten',
    async prepare({ checks }) {
      // A batch is used only for more files than can be deleted concurrently.
      for (const name of ['a', 'b', 'c', 'd']) await checks.addForeignObject(`out/old-${name}`, true);
    },
    run: overwriteWhileAnotherWrites('out/old-b'),
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
      for (const key of checks.expendable)
        if (checks.isThere(key)) checks.violate(`${key} remains although the job replaced it`);
    },
  },
  {
    name: 'parts that land after the end',
    about: 'a part arrives seconds after its upload was aborted, and the delayed cleanup pass removes it',
    async run(stage) {
      for (const end of ['commit', 'abort'] as const) {
        const job = stage.driver({ token: end, destination: `out-${end}` });
        await job.setup();
        await job.runTask(0, ['part-0']);
        const writing = job.attempt(1).write('part-1', { landsAfterMs: 20_000 });
        writing.catch(() => undefined);
        await stage.world.pass(2_000);
        await job[end]();
        await writing;
      }
    },
  },
  {
    name: 'parts that land after abortTask',
    about: 'a duplicate part of an aborted attempt arrives late, and the cleanup after the job removes it',
    async run(stage) {
      const job = stage.driver({ token: 'job' });
      await job.setup();
      await job.runTask(0, ['part-0']);
      const aborted = job.attempt(1);
      await aborted.write('part-1');
      const again = aborted.sendAgain({ landsAfterMs: 20_000 });
      await stage.world.pass(100);
      await aborted.abort();
      await job.commit();
      await again;
    },
    check({ checks, drivers: [job] }) {
      if (job?.told !== 'committed') checks.violate('the job was not committed');
    },
  },
  {
    name: 'parts landing after an abort',
    about: 'a slow task sends its part after its job was committed or aborted',
    leavesToGc: 'uploads',
    async run(stage) {
      for (const end of ['commit', 'abort'] as const) {
        const job = stage.driver({ token: end, destination: `out-${end}` });
        await job.setup();
        await job.runTask(0, ['part-0']);
        const slow = job.attempt(1);
        const writing = slow.write('part-1', { slowMs: 3_000 });
        writing.catch(() => undefined);
        await stage.world.pass(2_000);
        await job[end]();
        await writing;
        if (await slow.commit()) stage.checks.violate('a task was committed after the end of its job');
        await slow.abort();
      }
    },
  },
  {
    name: 'forged handles',
    about: 'a client submits another job’s upload and a foreign upload as its own',
    isSmall: true,
    async prepare({ checks }) {
      await checks.addForeignUpload('out/theirs');
    },
    async run(stage) {
      const victim = stage.driver({ token: 'victim' });
      await victim.setup();
      const own = await victim.runTask(0, ['part-0']);
      const thief = stage.driver({ token: 'thief' });
      await thief.setup();
      const forged = thief.attempt(0);
      await forged.write('part-1');
      const [mine] = forged.closed.splice(0);
      const [theirs] = own.closed;
      const stranger = stage.world.raw.uploads(data).find(({ key }) => key === 'out/theirs');
      if (mine === undefined || theirs === undefined || stranger === undefined) return;
      const { uploadId } = stranger;
      const pending = { ...mine.pending, uri: `s3a://${data}/out/theirs`, uploadId };
      for (const file of [theirs, { ...mine, pending }]) {
        forged.closed.splice(0, Infinity, file);
        if (await forged.commit()) stage.checks.violate('commitTask took a file that is not the attempt’s');
        await forged.abortFiles([file.pending]).catch((error: unknown) => {
          if (!(error instanceof Error) || !error.message.includes('is not valid for job')) throw error;
        });
      }
      await thief.abort();
      await victim.commit();
    },
    check({ checks, drivers: [victim] }) {
      if (victim?.told !== 'committed') checks.violate('the victim was not committed');
    },
  },
];

/** Commits an overwrite. Another writer replaces the object `key` after the plan has recorded its old ETag. */
function overwriteWhileAnotherWrites(key: string): Scenario['run'] {
  return async (stage) => {
    const job = stage.driver({ token: 'job', options: { conflictMode: 'replace' } });
    await job.setup();
    await job.runTask(0, ['part-0']);
    const intruder = async (): Promise<void> => {
      await stage.untilWritten('/plan-');
      stage.checks.expendable.delete(key);
      await stage.checks.addForeignObject(key, false, 'new contents');
    };
    await Promise.all([job.commit(), intruder()]);
  };
}
