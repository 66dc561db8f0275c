import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { headers, serveRoot, tags } from '../../support/attribute-job.js';
import { GcsDouble } from '../../support/gcs-double/gcs-double.js';
import { bucket, expectError } from '../../support/memory-daemon/index.js';
import { OssDouble } from '../../support/oss-double/oss-double.js';
import { withoutProbeResults } from '../../support/probe-results.js';
import type { S3DoubleOptions } from '../../support/s3-double/index.js';
import { S3Scene, startDouble, storeSettings } from '../s3-scene.js';

const files = ['t/inline', 't/streamed'];
const metadata = [{ key: 'Run-ID', value: 'a "b",  c' }];
const lowered = { 'run-id': 'a "b",  c' };

function temporaryDirectory(): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'commitbridge-attributes-')));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

describe('on S3', () => {
  async function start(options: Partial<S3DoubleOptions> = {}) {
    const double = await startDouble(options);
    const commit = await serveRoot(`s3://${bucket}`, {
      TYPE: 's3',
      ENDPOINT: double.endpoint,
      CREDENTIALS_ACCESS_KEY_ID: double.accessKey,
      CREDENTIALS_SECRET_ACCESS_KEY: double.secretKey,
    });
    return { double, commit };
  }

  it('on S3, files get all object attributes, and tags keep non-ASCII letters', async () => {
    const { double, commit } = await start();
    const all = [...tags, { key: 'équipe', value: '日本@x' }];
    await commit({ ...headers, tags: all, metadata });
    for (const key of files) {
      expect(double.memory.peek({ bucket, key })).toMatchObject({
        attributes: { ...headers, tags: all },
        metadata: lowered,
      });
    }
  });

  it.each([
    ['a,b', /does not allow "," \(U\+002C\) in the tag "a,b"/],
    ['AWS:a', /reserves tag keys that begin with aws:/],
  ])('on S3, the tag key %s is rejected', async (key, message) => {
    const { commit } = await start();
    await expectError(commit({ tags: [{ key }] }), 'UNSUPPORTED', message);
  });

  it('job setup fails and leaves nothing behind if the server silently drops tags', async () => {
    const { double, commit } = await start({ quirks: ['drops-tags-of-uploads'] });
    await expectError(commit({ tags }), 'UNSUPPORTED', /did not keep them/);
    expect([withoutProbeResults(double.memory.objects(bucket)), double.memory.uploads(bucket)]).toEqual([
      [],
      [],
    ]);
  });

  it('job setup fails without the permission to tag objects, and succeeds once it is granted', async () => {
    const { double, commit } = await start({ oddities: ['denies-tagging'] });
    await commit(headers);
    await expectError(commit({ tags }), 'STORE_ACCESS_DENIED', /s3:PutObjectTagging/);
    double.become(['denies-reading-tags']);
    await commit({ tags });
    expect(double.memory.peek({ bucket, key: 't/inline' })?.attributes?.tags).toEqual(tags);
  });

  it('tag support is checked on the destination store if the staging root is on a local disk', async () => {
    const double = await startDouble({ quirks: ['drops-tags-of-uploads'] });
    const staging = { staging: `file://${temporaryDirectory()}`, stagingStore: 'disk' };
    const newJob = await new S3Scene(double, staging, { COMMITBRIDGE_STORES_DISK_TYPE: 'file' }).serve();
    const setup = newJob().setup({ objectAttributes: { tags } }, { protocolVersion: 2 });
    await expectError(setup, 'UNSUPPORTED', /did not keep them/);
    expect(double.memory.objects(bucket)).toEqual([]);
  });

  it('a task cannot write to another root whose store drops object tags', async () => {
    const [main, other] = await Promise.all([
      startDouble(),
      startDouble({ buckets: ['other'], quirks: ['drops-tags-of-uploads'] }),
    ]);
    const roots = [
      { uri: `s3a://${bucket}/`, store: 'main' },
      { uri: 's3a://other/', store: 'other' },
    ];
    const settings = { ...storeSettings('other', other), COMMITBRIDGE_ROOTS: JSON.stringify(roots) };
    const job = (await new S3Scene(main, {}, settings).serve())();
    await job.setup({ objectAttributes: { tags }, allowOtherLocations: true }, { protocolVersion: 2 });
    const [attempt, uri] = [job.attempt(0), 's3a://other/p=1/a'];
    await expectError(job.client.openFile({ job: job.ref, attempt: attempt.ref, uri }), 'UNSUPPORTED');
    attempt.files.push({ inline: { uri } });
    await expectError(attempt.commit(), 'UNSUPPORTED', /s3:\/\/other\/p=1 cannot apply/);
  });
});

it('on OSS, files get all attributes, and characters that OSS forbids are refused', async () => {
  const double = await OssDouble.start({ buckets: [bucket] });
  onTestFinished(() => double.stop());
  const commit = await serveRoot(`oss://${bucket}`, {
    TYPE: 'oss',
    REGION: double.region,
    PATH_STYLE: 'true',
    ENDPOINT: double.endpoint,
    CREDENTIALS_ACCESS_KEY_ID: double.accessKey.accessKeyId,
    CREDENTIALS_SECRET_ACCESS_KEY: double.accessKey.accessKeySecret,
  });
  await commit({ ...headers, tags, metadata });
  for (const key of files) {
    expect(double.stateOf(bucket).current(key)).toMatchObject({
      tags,
      entries: {
        'content-type': headers.contentType,
        'content-encoding': headers.contentEncoding,
        'cache-control': headers.cacheControl,
        'x-oss-meta-run-id': lowered['run-id'],
      },
    });
  }
  await expectError(commit({ tags: [{ key: 'é' }] }), 'UNSUPPORTED', /"é".*ASCII letters/);
  await expectError(commit({ metadata: [{ key: 'a_b', value: 'c' }] }), 'UNSUPPORTED', /Use "-"/);
});

it('on Cloud Storage, files get headers and metadata, and tags are refused', async () => {
  const double = await GcsDouble.start({ limitsRewrites: false });
  onTestFinished(() => double.stop());
  const commit = await serveRoot(`gs://${bucket}`, {
    TYPE: 'gcs',
    ENDPOINT: double.endpoint,
    CREDENTIALS_ACCESS_KEY_ID: double.identity.hmac.accessKeyId,
    CREDENTIALS_SECRET_ACCESS_KEY: double.identity.hmac.secretAccessKey,
  });
  await commit({ ...headers, metadata });
  for (const key of files)
    expect(double.memory.peek({ bucket, key })).toMatchObject({ attributes: headers, metadata: lowered });
  await expectError(commit({ tags }), 'UNSUPPORTED', /does not support object tags/);
});

it('on a local disk, every object attribute is rejected', async () => {
  const commit = await serveRoot(`file://${temporaryDirectory()}`, { TYPE: 'file' });
  for (const attributes of [headers, { tags }, { metadata }])
    await expectError(commit(attributes), 'UNSUPPORTED', /does not support object headers, tags or metadata/);
});
