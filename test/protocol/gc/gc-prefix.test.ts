import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { day, GcScene } from '../../support/gc-scene.js';
import { bucket, closeAllDaemons } from '../../support/memory-daemon/index.js';

let scene: GcScene;
beforeEach(async () => {
  scene = await GcScene.start();
});
afterEach(closeAllDaemons);

describe('gc with a prefix', () => {
  it('gc with a prefix ends only jobs whose destination is under the prefix', async () => {
    const inside = scene.newJob({ destination: `s3a://${bucket}/w/t1` });
    const beside = scene.newJob({ destination: `s3a://${bucket}/w/t10` });
    for (const job of [inside, beside]) {
      await job.setup();
      await job.runTask(0, { a: 'a' });
    }
    scene.later(8 * day);
    const report = await scene.gc({ prefix: `s3://${bucket}/w/t1` });
    expect(report.jobs.map(({ token }) => token)).toEqual([inside.token]);
    expect(inside.openUploads()).toEqual([]);
    expect(beside.openUploads()).toEqual(['a']);
    expect(beside.fact('decision.json')).toBeUndefined();
  });

  it('gc aborts old unrecorded uploads under the prefix, and keeps those of running jobs', async () => {
    const destination = `s3a://${bucket}/w/t2`;
    const initiate = (key: string) => scene.memory.initiate({ bucket, key }, {});
    for (const key of ['w/t2/orphan-1', 'w/t2/orphan-2', 'w/t2/orphan-3', 'w/t20/neighbour'])
      await initiate(key);
    const running = scene.newJob({ destination });
    await running.setup();
    await running.runTask(0, { recorded: 'x' });
    scene.later(7 * day);
    await initiate('w/t2/young');
    await running.runTask(1, { recent: 'x' });

    const dry = await scene.gc({ prefix: destination, dryRun: true });
    expect(dry.uploads?.aborted.map(({ uri }) => uri)).toEqual(
      [1, 2, 3].map((n) => `s3://${bucket}/w/t2/orphan-${n}`),
    );
    expect(scene.memory.uploads(bucket)).toHaveLength(7);
    const report = await scene.gc({ prefix: destination });
    expect(report.jobs).toEqual([]);
    expect(report.uploads).toEqual(dry.uploads);
    expect(report.uploads?.kept).toMatchObject([
      { token: running.token, ageMs: 7 * day, isOfRunningJob: true },
    ]);
    expect(scene.memory.uploads(bucket).map(({ key }) => key)).toEqual([
      'w/t2/recent',
      'w/t2/recorded',
      'w/t2/young',
      'w/t20/neighbour',
    ]);
    expect(await running.commit()).toMatchObject({ files: '2' });
  });

  it('gc aborts unrecorded uploads only if it is given a prefix', async () => {
    await scene.memory.initiate({ bucket, key: 'w/t3/orphan' }, {});
    scene.later(30 * day);
    expect((await scene.gc()).uploads).toBeUndefined();
    expect(scene.memory.uploads(bucket)).toHaveLength(1);
  });

  it('gc still ends jobs, and reports the problem, if the store lists uploads only by exact key', async () => {
    await closeAllDaemons();
    scene = await GcScene.start({ listUploadsByPrefix: false });
    const job = scene.newJob();
    await job.setup();
    scene.later(8 * day);
    const report = await scene.gc({ prefix: `s3a://${bucket}/tables` });
    expect(report.uploadsProblem).toMatch(/exact key only.*lifecycle/);
    expect(report.jobs).toHaveLength(1);
  });
});

describe('the probe object that reads the store’s clock', () => {
  it('the temporary object that gc writes to read the store’s clock is deleted after use, or by a later gc', async () => {
    const names = () => scene.memory.objects(bucket).map(({ key }) => key);
    await scene.gc();
    expect(names()).toEqual([]);
    scene.operator.faults.watch(({ op, key }) =>
      op === 'delete' && key.includes('.commitbridge-gc-') ? { fail: 'before' } : undefined,
    );
    await scene.gc();
    expect(names()).toHaveLength(1);
    scene.operator.faults.watch();
    await scene.gc();
    expect(names()).toHaveLength(1);
    scene.later(2 * 3_600_000);
    await scene.gc();
    expect(names()).toEqual([]);
  });
});
