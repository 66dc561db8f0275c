import { expect, it, onTestFinished } from 'vitest';
import { runJob } from '../../src/index.js';
import { S3Double } from '../support/s3-double/index.js';

it("runJob returns its result while its share of gc goes on, and the share's requests are not cancelled", async () => {
  const s3 = await S3Double.start({ buckets: ['lake'] });
  onTestFinished(() => s3.stop());
  let respond = (): void => undefined;
  const held = new Promise<void>((resolve) => (respond = resolve));
  let afterLease = Infinity;
  s3.options.before = async ({ kind, key }) => {
    if (kind !== 'put' || !key.includes('/.gc-')) return;
    await held;
    afterLease = s3.log.length;
  };
  const credentials = { accessKeyId: s3.accessKey, secretAccessKey: s3.secretKey };
  const store = { endpoint: s3.endpoint, region: s3.region, credentials };
  expect(await runJob('s3://lake/t', { store }, (job) => job.writeFile('a', 'a'))).toMatchObject({
    files: 1,
  });
  respond();
  await expect.poll(() => s3.log.slice(afterLease).map(({ kind }) => kind)).toContain('list');
});
