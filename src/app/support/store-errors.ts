import { CommitterError } from '../../core/errors.js';
import { defaultStagingKey } from '../../core/layout/staging-layout.js';
import { isSuccessMarker } from '../../core/records/success-marker.js';
import { settings, storeKey } from '../../core/text/advice.js';
import { msg, type Text } from '../../core/text/message.js';
import { isStoreError, type StoreError } from '../../ports/object-store.js';

/** The error codes with which a disk, Ceph and MinIO say that they are full or over a quota. */
const noSpace: ReadonlySet<string | undefined> = new Set([
  'ENOSPC',
  'EDQUOT',
  'QuotaExceeded',
  'XMinioAdminBucketQuotaExceeded',
]);

export function isOutOfSpace({ details }: StoreError): boolean {
  return noSpace.has(details.code);
}

/**
 * Converts the clash of a file with a directory, and returns any other error as it is. Use it only before the
 * decision, because clients conclude from DESTINATION_EXISTS that nothing was published.
 */
export function explainNameClash(cause: unknown, uri: string): unknown {
  if (!isStoreError(cause) || cause.details.isNameClash !== true) return cause;
  return new CommitterError('DESTINATION_EXISTS', msg`cannot write ${uri}: ${cause}`, { cause });
}

/** Returns a handler for `catch` that gives this value after an expected error, and rethrows any other. */
export function fallback<T>(isExpected: (error: unknown) => boolean, value: T): (error: unknown) => T {
  return (error) => {
    if (!isExpected(error)) throw error;
    return value;
  };
}

/** Returns a handler for `catch` that ignores store errors of these kinds, or all if none is given. */
export function ignoring(...kinds: readonly StoreError['kind'][]): (error: unknown) => undefined {
  return fallback((error) => isStoreError(error, ...kinds), undefined);
}

/** Converts a thrown value to the error that the client receives. It hides the details of internal errors. */
export function toError(error: unknown, where: string): CommitterError {
  if (error instanceof CommitterError) return error;
  if (isStoreError(error)) return toCommitterError(error, where);
  return new CommitterError('INTERNAL', 'internal error in the daemon; see its log for details', {
    cause: error,
  });
}

/**
 * Converts an unhandled store error to a client error whose message names the location and the setting to
 * check.
 */
export function toCommitterError(error: StoreError, where: string): CommitterError {
  const options = { cause: error };
  if (isOutOfSpace(error))
    return new CommitterError(
      'LIMIT_EXCEEDED',
      msg`there is no space left for ${where}: ${error}; free some space or raise the quota, and try again`,
      options,
    );
  if (error.details.hasAdvice === true && ['access-denied', 'immutable', 'invalid'].includes(error.kind))
    return new CommitterError(
      'STORE_ACCESS_DENIED',
      msg`the store of ${where} rejected the request: ${error}`,
      options,
    );
  switch (error.kind) {
    case 'throttled':
    case 'unavailable':
    case 'timeout':
    case 'cancelled':
      return new CommitterError(
        'STORE_UNAVAILABLE',
        msg`the store of ${where} is unavailable or overloaded: ${error}; ${adviceOnOutage(error)}`,
        { ...options, retryAfterMs: error.details.retryAfterMs ?? 1_000 },
      );
    case 'conflict':
      return new CommitterError(
        'STORE_UNAVAILABLE',
        msg`the store of ${where} reported a conflict with a concurrent write: ${error}; retry the call`,
        options,
      );
    case 'no-credentials':
      return new CommitterError(
        'STORE_ACCESS_DENIED',
        msg`there are no usable credentials for ${where}: ${error}`,
        options,
      );
    case 'access-denied':
    case 'expired-credentials':
      return new CommitterError(
        'STORE_ACCESS_DENIED',
        msg`the store of ${where} denied access: ${error}; ${adviceOnDenial(error)}`,
        options,
      );
    case 'no-such-bucket':
      return new CommitterError(
        'BUCKET_NOT_FOUND',
        msg`the bucket of ${where} does not exist: ${error}; create the bucket, or check ${settings.root}, ${storeKey('endpoint', '*')} and ${settings.staging}`,
        options,
      );
    case 'key-too-long':
      return new CommitterError(
        'KEY_TOO_LONG',
        msg`the store of ${where} rejected a key because it is too long: ${error}`,
        options,
      );
    case 'immutable':
      return new CommitterError(
        'UNSUPPORTED',
        msg`a retention policy prevents an object in ${where} from being overwritten or deleted: ${error}; write to a new directory, or to a bucket without such a policy`,
        options,
      );
    case 'unsupported':
      return new CommitterError(
        'UNSUPPORTED',
        msg`the store of ${where} does not support this operation: ${error}`,
        options,
      );
    case 'not-found':
    case 'no-such-upload':
    case 'precondition-failed':
    case 'invalid-parts':
    case 'invalid':
      return new CommitterError('INTERNAL', msg`the store of ${where} rejected a request: ${error}`, options);
  }
}

function adviceOnOutage({ details: { code, hasAdvice } }: StoreError): Text {
  if (hasAdvice === true) return 'try again';
  if (code === 'EMFILE')
    return msg`raise the limit of open files, or lower ${storeKey('maxConnections', '*')}`;
  if (code === 'EPROTO')
    return msg`check ${storeKey('endpoint', '*')}, which may need http:// instead of https://`;
  return msg`try again, and check ${storeKey('endpoint', '*')} if the error persists`;
}

function adviceOnDenial({ kind, details: { rejectsKeys, deniedByPolicy: denied } }: StoreError): Text {
  if (kind === 'expired-credentials' || rejectsKeys === true)
    return msg`check ${storeKey('credentials', '*')}`;
  if (denied?.isDelete === true && isSuccessMarker(denied.key))
    return msg`a commit must first delete the old _SUCCESS. Allow that, or have that file deleted once and then always use ${settings.skipSuccessMarker}`;
  const policy = msg`check ${storeKey('credentials', '*')} and the bucket's policy, which may also require ${storeKey('acl', '*')}, encryption or requesterPays`;
  const stagingAt = denied?.key.indexOf(`${defaultStagingKey}/`) ?? -1;
  if (denied === undefined || stagingAt === -1) return policy;
  // A role that was made for another committer covers the table, but not the staging root.
  const stagingRoot = `${denied.key.slice(0, stagingAt)}${defaultStagingKey}/`;
  return msg`allow these credentials to list, read, write and delete objects below ${stagingRoot}. That prefix holds job state, which you can move with ${settings.staging}. If the credentials already have those permissions, ${policy}. No policy may require If-None-Match for job state`;
}

/** Runs `work` and reports its result: `ok`, or the error reason that the client will receive. */
export async function reportResult<T>(report: (result: string) => void, work: () => Promise<T>): Promise<T> {
  try {
    const value = await work();
    report('ok');
    return value;
  } catch (error) {
    report(toError(error, '').reason);
    throw error;
  }
}
