import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../src/config/load.js';
import { isProbeKey } from '../../../src/core/layout/staging-layout.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { fakeClouds, fakeS3 } from '../../support/fake-clouds.js';
import { silent, unmeasured } from '../../support/silent.js';

// A failed rehearsal only makes jobs slower, so no other test would notice it.
it.each([...fakeClouds, fakeS3(['elsewhere', 'object-lock', 'ignores-if-match-on-delete'])])(
  'on $name, the rehearsal of a later process confirms the stored findings and leaves nothing',
  async ({ start }) => {
    const cloud = await start();
    onTestFinished(cloud.stop);
    const loaded = loadConfig({ env: cloud.settings }).config;
    // After a search, the rehearsal sends the engine's first requests.
    const config = { ...loaded, roots: loaded.roots.map((root) => ({ ...root, absentStagings: [] })) };
    const found: unknown[] = [];
    const isConfirmed = async (): Promise<boolean> => {
      const app = await buildApp({ config, logger: silent, metrics: unmeasured, driverPid: process.pid });
      await app.probes.get(0)!.run(undefined);
      await app.close();
      found.push(app.probes.get(0)!.capabilities);
      return app.probes.get(0)!.isConfirmed;
    };
    expect(await isConfirmed()).toBe(false);
    // The requests for the findings have a short deadline, which a busy machine can miss.
    expect((await isConfirmed()) || (await isConfirmed()) || (await isConfirmed())).toBe(true);
    expect(found.at(-1)).toEqual(found[0]);
    expect(cloud.contents().filter(isProbeKey)).toEqual([]);
  },
);
