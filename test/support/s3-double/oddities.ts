import { checkRequest, Refusal, type KnownCall } from '../aws-rules/index.js';

export { Refusal };

const otherRegion = 'eu-central-1';

/** Returns the call as the store interprets it, or throws if the store rejects it. */
type Heed = (call: KnownCall) => KnownCall;

/**
 * Documented behaviours in which S3-compatible stores, or buckets with certain settings, differ from a default S3
 * bucket.
 */
export const oddities = {
  /** MinIO ignores If-Match on DELETE. */
  'ignores-if-match-on-delete': () => (call) => (call.method === 'DELETE' ? withoutConditions(call) : call),

  /** Older servers ignore conditional writes, which S3 added only in 2024. */
  'ignores-conditions': () => withoutConditions,

  /** Cloudflare R2 requires all parts except the last to have the same size. The in-memory store enforces that. */
  'equal-parts': () => (call) => call,

  /** S3 with Object Lock and a default retention period requires a checksum on every upload. */
  'object-lock': () => (call) => {
    checkRequest(call, { objectLock: true });
    return call;
  },

  /** S3 does not allow reading an object in an archive storage class. */
  archives: () => {
    const archived = new Set<string>();
    return (call) => {
      const { method, key, query, headers } = call;
      const isCreation = (method === 'PUT' && !query.has('partNumber')) || query.has('uploads');
      if (isCreation && headers['x-amz-storage-class'] === 'GLACIER') archived.add(key);
      if (method !== 'GET' || key === '' || query.size > 0 || !archived.has(key)) return call;
      throw new Refusal(
        403,
        'InvalidObjectState',
        "The operation is not valid for the object's storage class",
      );
    };
  },

  /** S3 with a common cross-account bucket policy, which requires the ACL bucket-owner-full-control. */
  'wants-acl': () => (call) => {
    const isCreation = call.key !== '' && (call.method === 'PUT' || call.query.has('uploads'));
    const isPart = call.query.has('partNumber');
    const acl = call.headers['x-amz-acl'];
    if (!isCreation || isPart || acl === 'bucket-owner-full-control') return call;
    throw new Refusal(403, 'AccessDenied', 'Access Denied');
  },

  /** S3 with a policy that lacks s3:PutObjectTagging. */
  'denies-tagging': () => (call) => {
    if (call.headers['x-amz-tagging'] === undefined) return call;
    throw new Refusal(403, 'AccessDenied', 'Access Denied');
  },

  /** S3 with a policy that lacks s3:GetObjectTagging. */
  'denies-reading-tags': () => (call) => {
    if (!call.query.has('tagging')) return call;
    throw new Refusal(403, 'AccessDenied', 'Access Denied');
  },

  /** S3 with Requester Pays enabled on the bucket. */
  'requester-pays': () => (call) => {
    const isCreation = call.method === 'PUT' && call.key === '';
    if (isCreation || call.headers['x-amz-request-payer'] === 'requester') return call;
    throw new Refusal(403, 'AccessDenied', 'Access Denied');
  },

  /** S3 redirects a request that is signed for another region than the bucket's. */
  elsewhere: (buckets) => (call) => {
    const signedFor = call.headers['authorization'] ?? call.query.get('X-Amz-Credential') ?? '';
    const isKnown = buckets.includes(call.bucket) && !(call.method === 'PUT' && call.key === '');
    if (!isKnown || signedFor.includes(`/${otherRegion}/s3/`)) return call;
    const headers = { 'x-amz-bucket-region': otherRegion };
    throw new Refusal(301, 'PermanentRedirect', 'The bucket must be addressed in its region.', headers);
  },

  /** S3 returns 409 if a conditional Complete races with another write. Here a retry succeeds. */
  'conflicts-once': () => conflictOnce(() => undefined),

  /** The same 409 as S3 documents it: the upload is lost and has to be started again. */
  'gives-up-at-conflicts': () => {
    const givenUp = new Set<string | null>();
    const heed = conflictOnce((uploadId) => givenUp.add(uploadId));
    return (call) => {
      if (givenUp.has(call.query.get('uploadId'))) throw new Refusal(404, 'NoSuchUpload', 'No such upload.');
      return heed(call);
    };
  },

  /** S3 while the bucket's KMS key is disabled. */
  'key-disabled': () => (call) => {
    if (call.method !== 'POST' || !call.query.has('uploadId')) return call;
    throw new Refusal(400, 'KMS.DisabledException', 'The specified KMS key is not enabled.');
  },

  /** S3 with a policy that lets the daemon write files but delete only its own state. */
  'keeps-files': () => (call) => {
    const isDeletion = call.method === 'DELETE' && !call.query.has('uploadId');
    if (!isDeletion || call.key.startsWith('.commitbridge/')) return call;
    throw new Refusal(403, 'AccessDenied', 'Access Denied');
  },
} as const satisfies Readonly<Record<string, (buckets: readonly string[]) => Heed>>;

export type Oddity = keyof typeof oddities;

function conflictOnce(onConflict: (uploadId: string) => unknown): Heed {
  const seen = new Set<string>();
  return (call) => {
    const uploadId = call.query.get('uploadId');
    const isConditional = call.method === 'POST' && call.headers['if-none-match'] !== undefined;
    const isProbe = call.key.includes('commitbridge-check');
    if (!isConditional || uploadId === null || isProbe || seen.has(uploadId)) return call;
    seen.add(uploadId);
    onConflict(uploadId);
    throw new Refusal(409, 'ConditionalRequestConflict', 'A conflicting operation took place.');
  };
}

function withoutConditions(call: KnownCall): KnownCall {
  const { 'if-match': _ifMatch, 'if-none-match': _ifNoneMatch, ...headers } = call.headers;
  return { ...call, headers };
}
