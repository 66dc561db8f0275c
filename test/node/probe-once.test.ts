import { afterEach, beforeEach, expect, it } from 'vitest';
import { probePrefix } from '../../src/core/layout/staging-layout.js';
import { runJob } from '../../src/index.js';
import { prefixPolicy, S3Double } from '../support/s3-double/index.js';

let s3: S3Double;

beforeEach(async () => {
  s3 = await S3Double.start({ buckets: ['lake'] });
  s3.keys.set('other', { secretKey: s3.secretKey });
});
afterEach(() => s3.stop());

/** Runs a job of one file, and counts its probe requests. Jobs with different access keys share only the store. */
async function write(path: string, accessKeyId: string = s3.accessKey): Promise<number> {
  const credentials = { accessKeyId, secretAccessKey: s3.secretKey };
  const store = { endpoint: s3.endpoint, region: s3.region, credentials };
  const before = s3.log.length;
  await runJob(`s3://lake/${path}`, { store }, (job) => job.writeFile(`file-${before}`, 'a'));
  const sent = s3.log.slice(before);
  return sent.filter(({ key }) => key.includes(probePrefix)).length;
}

it('five jobs of one process share a short probe of a store that another writer has probed', async () => {
  expect(await write('t', 'other')).toBeGreaterThan(100);
  expect(await write('t', 'other')).toBe(1);
  expect(await write('t')).toBeLessThanOrEqual(30);
  // The search for the staging root tests the right to write.
  for (let job = 1; job < 5; job++) expect(await write('t')).toBe(1);
});

it.each([
  ['another destination', 'u', undefined],
  ['other credentials', 't', 'other'],
])('the permissions are tested again for %s', async (_, path, accessKeyId) => {
  await write('t');
  s3.options.policy = prefixPolicy('lake', '.commitbridge/');
  await expect(write(path, accessKeyId)).rejects.toThrow(`the store refuses files at s3://lake/${path}`);
});
