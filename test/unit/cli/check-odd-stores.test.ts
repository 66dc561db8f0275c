import { expect, it } from 'vitest';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import type { S3StoreOptions } from '../../../src/adapters/s3/s3-options.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { SystemRandom } from '../../../src/adapters/system/random.js';
import { checkRoot } from '../../../src/cli/check/check-root.js';
import type { RootConfig } from '../../../src/config/config.js';
import { S3Double, type Oddity } from '../../support/s3-double/index.js';

const root: RootConfig = {
  index: 0,
  uri: 's3a://lake/t',
  store: 'main',
  principals: undefined,
  dataPlane: 'direct',
  listing: 'never',
  location: { scheme: 's3', bucket: 'lake', key: 't' },
  staging: { scheme: 's3', bucket: 'lake', key: '.commitbridge/jobs' },
};

it.each<[Oddity, string, string, RegExp, Partial<S3StoreOptions>?]>([
  ['ignores-if-match-on-delete', 'conditional delete', 'warn', /ignores If-Match on DELETE/],
  ['ignores-conditions', 'conditional put', 'unmet', /^roots\[0\]\.staging .* ignores If-None-Match on PUT/],
  ['equal-parts', 'sizes of parts', 'ok', /requires all parts but the last to have the same size/],
  ['object-lock', 'presigned part', 'ok', /only with Content-MD5 .*Object Lock/],
  [
    'archives',
    'file of a job',
    'warn',
    /stores\.main\.storageClass is an archive class/,
    { storageClass: 'GLACIER' },
  ],
  ['wants-acl', 'overwrite', 'failed', /a bucket policy may also require stores\.main\.acl/],
  ['wants-acl', 'file of a job', 'failed', /^for the same reason as "overwrite" above\.$/],
  ['requester-pays', 'reach', 'failed', /stores\.main\.acl, encryption or requesterPays/],
  ['key-disabled', 'sizes of parts', 'failed', /^for the same reason as "conditional complete" above/],
  ['key-disabled', 'file of a job', 'unmet', /KMS key is not enabled.*stores\.main\.encryption/],
])(
  '`commitbridge check` reports an S3 server with the quirk %s, and leaves no test data behind',
  async (oddity, check, status, message, options) => {
    const double = await S3Double.start({ buckets: ['lake'], oddities: [oddity] });
    const { endpoint, region, accessKey, secretKey } = double;
    const clock = new SystemClock();
    const store = new S3ObjectStore(
      {
        endpoint,
        region,
        pathStyle: true,
        credentials: { kind: 'static', accessKeyId: accessKey, secretAccessKey: secretKey },
        ...options,
      },
      clock,
    );
    try {
      const findings = await checkRoot(root, store, { clock, random: new SystemRandom(), configured: {} });
      expect(findings.filter((finding) => finding.check === check)).toMatchObject([
        { status, message: expect.stringMatching(message) as string },
      ]);
      expect(double.memory.objects()).toEqual([]);
      expect(double.memory.uploads()).toEqual([]);
    } finally {
      await store.close();
      await double.stop();
    }
  },
);
