import { msg } from '../../core/text/message.js';
import { isStoreError, StoreError, type StoreErrorKind } from '../../ports/object-store.js';

/** Changes the kind of an error, for calls where its code has a different meaning than usual. */

export function as(kind: StoreErrorKind, error: StoreError): StoreError {
  return new StoreError(kind, error, Object.assign({}, error.details, { cause: error }));
}

/** Waits for a request. Returns false if it fails with the error kind `absent`, and true if it succeeds. */
export async function isThere(sent: Promise<unknown>, absent: StoreErrorKind): Promise<boolean> {
  try {
    await sent;
    return true;
  } catch (error) {
    if (isStoreError(error, absent)) return false;
    throw error;
  }
}

/** Ceph 16 responds to a Complete with 500 if the upload no longer exists, and no retry would change that. */
export async function failureOfComplete(error: unknown, listParts: () => Promise<unknown>): Promise<unknown> {
  if (!isStoreError(error) || error.details.status !== 500) return error;
  const mayBeOpen = await isThere(listParts(), 'no-such-upload').catch(() => true);
  if (mayBeOpen) return error;
  return new StoreError('no-such-upload', msg`the upload no longer exists (${error})`, { cause: error });
}

/**
 * Garage and Ozone refuse an expired URL with 400 instead of 403. The engine signs again only after
 * `access-denied`.
 */
export function failureOfSignedUrl(error: unknown): unknown {
  if (!isStoreError(error, 'invalid')) return error;
  const isExpired =
    error.details.code === 'AuthorizationHeaderMalformed' || error.message.includes('Date is too old');
  return isExpired ? as('access-denied', error) : error;
}

/** Marks a refusal that may be a proxy's. Some stores report a failed condition with a bare status. */
export function failureOfOtherServer(error: StoreError): StoreError {
  if (!error.isAnswer || error.kind === 'precondition-failed') return error;
  return new StoreError(error.kind, error, { isFromOtherServer: true, ...error.details });
}

/** OSS reports a failed condition and a bucket's rule against overwrites with the same code. */
export function failureOfOverwrite(
  error: StoreError,
  sent: Readonly<Record<string, string>> = {},
): StoreError {
  const isConditional = 'x-oss-forbid-overwrite' in sent || 'if-none-match' in sent;
  if (error.details.code !== 'FileAlreadyExists' || isConditional) return error;
  return new StoreError(
    'immutable',
    msg`${error} (a rule of the bucket prevents overwrites: exclude this path from that rule)`,
    { ...error.details, hasAdvice: true },
  );
}
