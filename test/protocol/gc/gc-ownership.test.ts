import { afterEach, describe, expect, it } from 'vitest';
import { Maintenance } from '../../../src/app/gc/maintenance.js';
import { day, GcScene } from '../../support/gc-scene.js';
import { bucket, closeAllDaemons, staging } from '../../support/memory-daemon/index.js';

afterEach(closeAllDaemons);

describe('a staging root that also holds other data', () => {
  it.each([
    'runs/17/plan-a.csv',
    `runs/17/plan-${'a'.repeat(64)}`,
    'orders/2024/part-0.parquet',
    'orders/2024/job.json',
    'orders/2024/decision.json',
    'orders/2024/outcome.json',
    'orders/2024/tasks/a-1/0',
    'orders/2024/files/list.csv',
    '.metadata/version.ini',
  ])('gc and the job commands leave %s alone', async (name) => {
    const scene = await GcScene.start({ metadataInStaging: true });
    await scene.memory.put({ bucket, key: `${staging}/${name}` }, Buffer.from('{"rows":1}'), {});
    const before = scene.everything();
    for (let run = 0; run < 2; run++) {
      scene.later(8 * day);
      expect((await scene.gc()).jobs.filter(({ problem }) => problem === undefined)).toEqual([]);
    }
    const { admin } = scene.operator.app;
    expect((await admin.list()).filter(({ state }) => state !== 'unreadable')).toEqual([]);
    expect(scene.everything()).toEqual(before);
  });

  it('gc does not take a file in the directory of a job for its plan', async () => {
    const scene = await GcScene.start();
    const job = scene.newJob();
    await job.setup();
    await job.abort();
    await scene.daemon.idle();
    await scene.memory.put({ bucket, key: `${staging}/${job.token}/0/plan-a.csv` }, Buffer.from('a'), {});
    scene.later(8 * day);
    await scene.gc();
    expect(job.staged()).toEqual(['0/decision.json', '0/job.json', '0/plan-a.csv']);
  });
});

describe('automatic gc by a daemon with other settings', () => {
  async function collect({ operator }: GcScene, intervalMs = 3_600_000): Promise<void> {
    const { context } = operator.app;
    await new Maintenance(context, context.roots.all[0]!, { intervalMs, ttlMs: 7 * day }).poll();
    await operator.idle();
  }

  it('keeps an idle job whose own daemon has automatic gc off, until an operator runs gc', async () => {
    const scene = await GcScene.start({}, { retention: { automaticGc: false, ttlMs: 7 * day } });
    const job = scene.newJob();
    await job.setup();
    await job.runTask(0, { a: 'a' });
    scene.later(8 * day);
    await collect(scene);
    expect(await scene.operator.app.admin.show(job.token)).toMatchObject({ state: 'undecided' });
    expect((await scene.gc()).jobs).toMatchObject([{ ending: 'abort' }]);
  });

  it('keeps an ended job for the TTL of its own daemon', async () => {
    const scene = await GcScene.start({}, { retention: { automaticGc: true, ttlMs: 30 * day } });
    const job = scene.newJob();
    await job.setup();
    await job.abort();
    scene.later(29 * day);
    await collect(scene);
    expect(job.staged()).toContain('0/decision.json');
    scene.later(day);
    await collect(scene, 1);
    expect(job.staged()).toEqual([]);
  });
});
