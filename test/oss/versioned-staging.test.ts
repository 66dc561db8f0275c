import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { StoreProbe } from '../../src/adapters/probe/store-probe.js';
import { checkRoot } from '../../src/cli/check/check-root.js';
import { unfitStaging } from '../../src/cli/check/staging-roots.js';
import type { RootConfig } from '../../src/config/config.js';
import { OssObjectStore } from '../../src/adapters/oss/oss-object-store.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { SystemRandom } from '../../src/adapters/system/random.js';
import { OssDouble } from '../support/oss-double/index.js';
import { silent } from '../support/silent.js';

const bucket = 'lake';
const root: RootConfig = {
  index: 0,
  uri: `oss://${bucket}/`,
  store: 'main',
  principals: undefined,
  dataPlane: 'direct',
  listing: 'never',
  location: { scheme: 'oss', bucket, key: '' },
  staging: { scheme: 'oss', bucket, key: '.commitbridge/jobs' },
};

const deps = { clock: new SystemClock(), random: new SystemRandom(), configured: {} };

let double: OssDouble;
let store: OssObjectStore;
beforeEach(async () => {
  double = await OssDouble.start({ buckets: [bucket] });
  store = new OssObjectStore(
    {
      region: double.region,
      endpoint: double.endpoint,
      addressing: 'path',
      credentials: { kind: 'static', ...double.accessKey },
    },
    new SystemClock(),
  );
});
afterEach(async () => {
  await store.close();
  await double.stop();
});

describe('a staging root', () => {
  it('a staging root is accepted in a bucket without versioning', async () => {
    const findings = await checkRoot(root, store, deps);
    expect(findings.filter(({ status }) => status !== 'ok' && status !== 'warn')).toEqual([]);
    const warned = findings.filter(({ status }) => status === 'warn').map(({ check }) => check);
    expect(warned).toEqual(['conditional overwrite', 'conditional delete']);
  });

  it.each(['Enabled', 'Suspended'] as const)(
    'serve and check reject a staging root if bucket versioning is %s, and the error names the setting',
    async (versioning) => {
      double.setVersioning(bucket, versioning);
      const probe = new StoreProbe(store, {
        name: 'main',
        places: [root.staging],
        configured: {},
        documented: [],
        outputs: [],
        random: deps.random,
        logger: silent,
      });
      await probe.run(undefined);
      const message = unfitStaging(root, 'conditionalPut', probe.lacks('conditionalPut') ?? '');
      expect(message).toMatch(/^roots\[0\]\.staging \(oss:\/\/lake\/\.commitbridge\/jobs\)/);
      expect(message).toContain('bucket lake has versioning enabled or suspended');
      expect(message).toContain('Put the staging root in a bucket that supports conditional PUT');
      const findings = await checkRoot(root, store, deps);
      expect(findings.find(({ check }) => check === 'conditional put')).toMatchObject({
        status: 'unmet',
        message,
      });
    },
  );
});
