import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Stage } from './stage.js';
import { versions } from './versions.js';

/** Defines tests that share a YARN cluster. The nodes do not have Commitbridge's jar, so each job ships it. */
export function onYarn(name: string, tests: (stage: () => Stage) => void): void {
  describe.each(versions())(`Hadoop %s, ${name}`, { timeout: 900_000 }, (version) => {
    let stage: Stage;
    beforeAll(async () => {
      stage = await Stage.start({ version, cluster: true });
    }, 900_000);
    afterAll(() => stage.stop());

    tests(() => stage);

    it('no application master or task is still running after the last job', async () => {
      await expect.poll(() => stage.cluster.containers()).toEqual([]);
    });
  });
}
