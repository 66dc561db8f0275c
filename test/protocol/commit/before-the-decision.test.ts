import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { StoreError } from '../../../src/ports/object-store.js';
import { startServed, type Settings } from '../../support/daemon/served-daemon.js';
import {
  bucket,
  closeAllDaemons,
  DaemonClient,
  expectError,
  startMemoryDaemon,
  TestJob,
  type TestAttempt,
} from '../../support/memory-daemon/index.js';
import { withoutProbeResults } from '../../support/probe-results.js';
import { S3Double } from '../../support/s3-double/index.js';

/** A failure after the commit's decision can leave a table half overwritten. These causes are known earlier. */

afterEach(closeAllDaemons);

function addInline(attempt: TestAttempt, name: string, content: string, contentType = ''): void {
  const uri = `${attempt.job.destination}/${name}`;
  attempt.files.push({ inline: { uri, content: Buffer.from(content), contentType } });
}

describe('an empty inline file on a store that cannot presign', () => {
  it.each(['no', 'before', 'after'] as const)(
    'an overwrite publishes empty inline files on a store without presigned URLs (PUT failure: %s)',
    async (when) => {
      const daemon = await startMemoryDaemon({ capabilities: { presign: false }, retry: true });
      const job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/t` });
      for (const key of ['t/old', 't/same']) await daemon.memory.put({ bucket, key }, Buffer.from('old'), {});
      await job.setup({ conflictMode: 'CONFLICT_MODE_REPLACE' });
      const attempt = job.attempt(0);
      for (const name of ['new', 'same']) addInline(attempt, name, '');
      await attempt.commit();

      const unfailed = new Set(['t/new', 't/same']);
      daemon.faults.watch(({ op, key }) =>
        when !== 'no' && op === 'put' && unfailed.delete(key) ? { fail: when } : undefined,
      );
      await job.commit();
      expect(job.visible()).toEqual({ new: '', same: '' });
      expect(unfailed.size).toBe(when === 'no' ? 2 : 0);
    },
  );
});

it.each([
  ['of different sizes', { equalParts: true }, [16, 17, 1], /part 2 has 17 bytes and part 1 has 16/],
  ['with a larger last one', { equalParts: true }, [16, 17], /only the last may be smaller/],
  [
    'that exceed the largest object',
    { maxObjectBytes: 40 },
    [16, 16, 9],
    /41 bytes.*maximum object size is 40/,
  ],
])(
  'CommitTask rejects parts %s if the store does not allow them',
  async (_, capabilities, sizes, message) => {
    const daemon = await startMemoryDaemon({ capabilities });
    const job = new TestJob(daemon.client, daemon.memory);
    await job.setup();
    const attempt = job.attempt(0);
    const { file } = await attempt.open('a');
    const parts = sizes.map((sizeBytes, index) => ({ partNumber: index + 1, etag: '"e"', sizeBytes }));
    attempt.files.push({ pending: file!, parts });
    await expectError(attempt.commit(), 'INVALID_PARTS', message);
  },
);

it('an inline file’s content type is trimmed before signing, so it matches what the store receives', async () => {
  const daemon = await startMemoryDaemon();
  const job = new TestJob(daemon.client, daemon.memory, { destination: `s3a://${bucket}/t` });
  await job.setup();
  const attempt = job.attempt(0);
  addInline(attempt, 'a', 'rows', ' text/csv ');
  await attempt.commit();
  await job.commit();
  expect(daemon.memory.peek({ bucket, key: 't/a' })?.contentType).toBe('text/csv');
});

describe('a bucket whose policy denies signed URLs', () => {
  const stagedElsewhere = {
    COMMITBRIDGE_ROOTS: `[{uri: s3a://${bucket}/, store: main, dataPlane: stream, staging: s3a://state/jobs}]`,
  };

  async function newJob(settings: Settings): Promise<TestJob> {
    const double = await S3Double.start({
      buckets: [bucket, 'state'],
      before(call) {
        if (call.bucket === bucket && call.query.has('X-Amz-Signature'))
          throw new StoreError('invalid', 'Access Denied', { status: 403, code: 'AccessDenied' });
      },
    });
    const daemon = await startServed({
      COMMITBRIDGE_STORES_MAIN_TYPE: 's3',
      COMMITBRIDGE_STORES_MAIN_ENDPOINT: double.endpoint,
      COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: double.accessKey,
      COMMITBRIDGE_STORES_MAIN_CREDENTIALS_SECRET_ACCESS_KEY: double.secretKey,
      COMMITBRIDGE_ROOTS: `[{uri: s3a://${bucket}/, store: main, dataPlane: stream}]`,
      ...settings,
    });
    const client = new DaemonClient(daemon.address);
    onTestFinished(async () => {
      client.close();
      await daemon.stop();
      await double.stop();
    });
    return new TestJob(client, double.memory);
  }

  it.each([
    ['the same bucket', {}],
    ['another bucket', stagedElsewhere],
  ])('SetupJob fails and names the setting to change, if the staging root is in %s', async (_, settings) => {
    const job = await newJob(settings);
    await expectError(
      job.setup(),
      'STORE_ACCESS_DENIED',
      /needs signed URLs.*capabilities\.presign to false\. Without signed URLs, a stalled daemon can delete/,
    );
    expect([withoutProbeResults(job.memory.objects(bucket)), job.memory.uploads()]).toEqual([[], []]);
  });

  it('a job works with capabilities.presign=false if the bucket policy denies presigned URLs', async () => {
    const job = await newJob({ COMMITBRIDGE_STORES_MAIN_CAPABILITIES_PRESIGN: 'false' });
    await job.setup();
    const attempt = job.attempt(0);
    addInline(attempt, 'empty', '');
    await attempt.commit();
    await job.commit();
    expect(job.visible()).toEqual({ empty: '' });
  });
});
