import { expect, it, onTestFinished } from 'vitest';
import { factTests } from '../../../../src/adapters/probe/fact-tests.js';
import { Trial } from '../../../../src/adapters/probe/trial.js';
import { S3ObjectStore } from '../../../../src/adapters/s3/s3-object-store.js';
import { SystemClock } from '../../../../src/adapters/system/clock.js';
import { S3Double } from '../../../support/s3-double/index.js';

it('the capability probe detects a store that ignores ETags in a batch delete, and removes its test objects', async () => {
  const server = await S3Double.start({ buckets: ['data'], quirks: ['ignores-etags-in-batches'] });
  const { endpoint, region, accessKey: accessKeyId, secretKey: secretAccessKey } = server;
  const credentials = { kind: 'static', accessKeyId, secretAccessKey } as const;
  const store = new S3ObjectStore({ endpoint, region, pathStyle: true, credentials }, new SystemClock());
  onTestFinished(() => store.close().then(() => server.stop()));
  const probed = await new Trial(store, { bucket: 'data', key: 'probe' }).run(
    factTests.conditionalDeleteMany,
  );
  expect(probed).toEqual({ value: false, seen: 'ignores ETags in DeleteObjects' });
  expect(server.memory.objects('data')).toEqual([]);
});
