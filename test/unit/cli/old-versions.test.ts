import { readFileSync } from 'node:fs';
import { PutBucketLifecycleConfigurationCommand, type LifecycleRule } from '@aws-sdk/client-s3';
import { expect, it, onTestFinished } from 'vitest';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { checkExpirationRules } from '../../../src/cli/check/lifecycle-rules.js';
import { checkOldVersions } from '../../../src/cli/check/old-versions.js';
import type { RootConfig } from '../../../src/config/config.js';
import { prefixPolicy, S3Double, type S3DoubleOptions } from '../../support/s3-double/index.js';
import { s3Client } from '../../support/servers/index.js';

const bucket = 'lake';
const root = { index: 0, staging: { scheme: 's3', bucket, key: '.commitbridge/jobs' } } as RootConfig;
const documented = JSON.parse(
  /```json\n(\{\s*"Status": "Enabled".*?)```/s.exec(readFileSync('docs/tasks/operations.md', 'utf8'))![1]!,
) as LifecycleRule;

async function checked(options: Partial<S3DoubleOptions>, Rules?: LifecycleRule[]) {
  const double = await S3Double.start({ buckets: [bucket], ...options });
  const { endpoint, region, accessKey: accessKeyId, secretKey: secretAccessKey } = double;
  const credentials = { kind: 'static', accessKeyId, secretAccessKey } as const;
  const store = new S3ObjectStore({ endpoint, region, pathStyle: true, credentials }, new SystemClock());
  onTestFinished(() => store.close().then(() => double.stop()));
  if (Rules !== undefined)
    await s3Client(double).send(
      new PutBucketLifecycleConfigurationCommand({ Bucket: bucket, LifecycleConfiguration: { Rules } }),
    );
  const outcome = await checkOldVersions(root, store, { bucket, key: `${root.staging.key}/test` });
  return { ...outcome, expiration: (await checkExpirationRules(root, store)).status };
}

it('`check` advises the documented lifecycle rule on a versioned bucket, and accepts that rule', async () => {
  const { status, message } = await checked({ versioned: true });
  expect(status).toBe('warn');
  expect(JSON.parse(message.slice(message.indexOf('{')))).toEqual(documented);
  expect(await checked({ versioned: true }, [documented])).toMatchObject({ status: 'ok', expiration: 'ok' });
});

it('`check` asks for no rule on a bucket without versioning', async () => {
  expect(await checked({})).toMatchObject({ status: 'ok' });
});

it('`check` gives the rule also if it may not read the bucket’s rules', async () => {
  const { message } = await checked({ versioned: true, policy: prefixPolicy(bucket, '.commitbridge/') });
  expect(message).toMatch(/cannot be read.*ExpiredObjectDeleteMarker/);
});

const onlyMarkers = { NoncurrentVersionExpiration: undefined };
const onlyVersions = { Expiration: undefined };

it.each<[string, string, Partial<LifecycleRule>[]]>([
  ['ok', 'a rule for the whole bucket', [{ Filter: {} }]],
  ['ok', 'one rule for versions and one for markers', [onlyMarkers, onlyVersions]],
  ['warn', 'a rule for versions only', [onlyVersions]],
  ['warn', 'a rule for markers only', [onlyMarkers]],
  ['warn', 'a disabled rule', [{ Status: 'Disabled' }]],
  ['warn', 'a rule for a part of the staging root', [{ Filter: { Prefix: '.commitbridge/jobs/a' } }]],
  [
    'warn',
    'a rule for large versions',
    [onlyMarkers, { ...onlyVersions, Filter: { ObjectSizeGreaterThan: 1e6 } }],
  ],
  [
    'warn',
    'a rule that keeps some versions',
    [{ NoncurrentVersionExpiration: { NoncurrentDays: 1, NewerNoncurrentVersions: 2 } }],
  ],
])('`check` reports %s for a versioned bucket with %s', async (status, _name, changes) => {
  const rules = changes.map((change) => ({ ...documented, ...change }));
  expect(await checked({ versioned: true }, rules)).toMatchObject({ status });
});
