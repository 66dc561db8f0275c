import { expect, it } from 'vitest';
import { holding, startS3 } from '../support/gateway/gateway-lake.js';
import { errorReply, without, type Behaviour } from '../support/gateway/gateway.js';

/**
 * A HEAD of a gzipped object has no length (rclone/rclone#8137), and a PUT gets a version ID (rustfs/rustfs#7999). The weak
 * ETag is an assumption.
 */
const likeR2: Behaviour = async ({ kind, key }, forward) => {
  const reply = await forward();
  const { headers } = reply;
  if (kind === 'put') return { ...reply, headers: { ...headers, 'x-amz-version-id': '7e6d' } };
  // The fake does not return the Content-Encoding, so every data file counts as gzipped.
  if (kind !== 'head' || reply.status !== 200 || !/^t\/[a-z]/.test(key)) return reply;
  const weak = { ...reply, headers: { ...headers, etag: `W/${headers.etag}` } };
  return without(weak, 'content-length');
};

it.each([true, false])(
  'an overwrite replaces gzipped files on R2 (conditional DELETE: %s)',
  async (isConditional) => {
    const lake = await startS3();
    lake.fake.become(isConditional ? [] : ['ignores-if-match-on-delete']);
    lake.gateway.behaviour = likeR2;
    const first = await lake.publish(
      holding('first', ['gone', 'same', 'inline']),
      '--content-encoding',
      'gzip',
    );
    expect(first.code, first.stderr).toBe(0);
    const names = ['new', 'same', 'inline'];
    expect([await lake.job('second', names), lake.files()]).toEqual(['committed', holding('second', names)]);
  },
);

it('`check` does not call a bucket of R2 versioned', async () => {
  const lake = await startS3();
  lake.gateway.behaviour = likeR2;
  expect((await lake.run('check')).stdout).toMatch(/^ok .*old versions/m);
});

it('`check` names the setting that takes the place of a lifecycle rule on MinIO', async () => {
  const lake = await startS3();
  const body = '<ListMultipartUploadsResult><IsTruncated>false</IsTruncated></ListMultipartUploadsResult>';
  lake.gateway.behaviour = ({ kind }, forward) =>
    kind === 'list_uploads' ? { status: 200, headers: {}, body } : forward();
  const { stdout } = await lake.run('check');
  expect(stdout).toMatch(/listing of uploads.*MINIO_API_STALE_UPLOADS_EXPIRY/);
  expect(stdout).toMatch(/no rule aborts uploads.*MINIO_API_STALE_UPLOADS_EXPIRY/);
});

it('if Tencent COS refuses path style, the advice is about that setting and not about credentials', async () => {
  const lake = await startS3();
  lake.gateway.behaviour = () => errorReply(403, 'PathStyleDomainForbidden');
  for (const text of [(await lake.publish({ a: 'a' })).stderr, (await lake.run('check')).stdout]) {
    expect(text).toContain('pathStyle');
    expect(text).not.toContain('credentials');
  }
});
