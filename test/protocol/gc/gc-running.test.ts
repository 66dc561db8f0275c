import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type GcReport } from '../../../src/app/gc/collect-garbage.js';
import { GcScene } from '../../support/gc-scene.js';
import { closeAllDaemons, type TestJob } from '../../support/memory-daemon/index.js';

let scene: GcScene;
beforeEach(async () => {
  scene = await GcScene.start({}, { isDirect: true });
});
afterEach(closeAllDaemons);

describe('gc concurrent with a running job', () => {
  it('if gc treats a running job as abandoned at any point, the job publishes all files or none', async () => {
    for (let k = 1, isOver = false; !isOver; k++) {
      const job = scene.newJob();
      let ran: Promise<unknown> | undefined;
      scene.daemon.faults.watch(({ index }) => {
        if (index !== k) return undefined;
        ran = scene.gc({ olderThanMs: -1 });
        return { hold: 'before', until: ran };
      });
      const result = await runJob(job);
      isOver = ran === undefined;
      await ran;
      await scene.daemon.idle();
      expect(job.visible(), `gc before request ${k}`).toEqual(
        result === 'committed' ? { a: 'a', b: 'b' } : {},
      );
      await scene.gc({ olderThanMs: -1 });
      expect(job.visible(), `gc before request ${k}`).toEqual(
        result === 'committed' ? { a: 'a', b: 'b' } : {},
      );
      expect(job.recordsLeft()).toEqual([]);
      // Close the daemon to flush its ledger, which holds the uploads that were opened after gc ended the job.
      await scene.daemon.close();
      // The entries of a job that gc has finished stay in the queue until signed requests have expired.
      scene.later(1_000);
      await scene.gc({ olderThanMs: -1 });
      expect(job.openUploads(), `gc before request ${k}`).toEqual([]);
      scene.daemon = await scene.startDaemon();
    }
  });

  it('gc does not affect a running job that is younger than the age limit', async () => {
    for (let k = 1, isOver = false; !isOver; k++) {
      const job = scene.newJob();
      let ran: Promise<GcReport> | undefined;
      scene.daemon.faults.watch(({ index }) => {
        if (index !== k) return undefined;
        ran = scene.gc();
        return { hold: 'before', until: ran };
      });
      expect(await runJob(job), `gc before request ${k}`).toBe('committed');
      isOver = ran === undefined;
      expect(job.visible()).toEqual({ a: 'a', b: 'b' });
      await scene.daemon.idle();
      expect(job.recordsLeft()).toEqual([]);
    }
  });

  async function runJob(job: TestJob): Promise<'committed' | 'failed'> {
    try {
      await job.setup();
      await job.runTask(0, { a: 'a' });
      await job.runTask(1, { b: 'b' });
      await job.commit();
      return 'committed';
    } catch {
      return 'failed';
    }
  }
});
