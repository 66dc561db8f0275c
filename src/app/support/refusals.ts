import { isCommitterError } from '../../core/errors.js';
import type { Logger } from '../../ports/logger.js';
import { isStoreError, type StoreError } from '../../ports/object-store.js';

const kinds = ['access-denied', 'immutable', 'invalid', 'unsupported', 'key-too-long'] as const;

/** A refusal: the store has rejected a request, and will do so again until a policy or a setting changes. */
export function isRefusal(error: unknown): error is StoreError & { kind: (typeof kinds)[number] } {
  return isStoreError(error, ...kinds);
}

/**
 * An impasse: the store responds, but not as the request needs, whatever the reason. All other failures are
 * outages and missing credentials, after which the same request can still succeed.
 */
export function isImpasse(error: unknown): boolean {
  return isStoreError(error) && (error.isAnswer || error.isGarbled);
}

/** True if the caller lacks the credentials for a request. Use it only to word advice, or to fail a call. */
export function isDenial(error: unknown): error is Error {
  return (
    isStoreError(error, 'access-denied', 'no-credentials') || isCommitterError(error, 'STORE_ACCESS_DENIED')
  );
}

/** True if a record is corrupt or may not be read. Another team's record may need that team's KMS key. */
export function isUnreadable(error: unknown): error is Error {
  return isCommitterError(error, 'RECORD_UNREADABLE') || isRefusal(error);
}

/** The failures that a caller tolerates. Each function reports such a failure, and rethrows any other. */
export interface Tolerance {
  /** Handles a failed read of a task record or ledger segment, which is skipped if this returns. */
  readonly leaveOut: (error: unknown) => undefined;
  /** Handles a failed request. If this returns, the job is ended without that request. */
  readonly overrule: (error: unknown) => Error;
}

function rethrow(error: unknown): never {
  throw error;
}

export const strict: Tolerance = { leaveOut: rethrow, overrule: rethrow };

/** For a job that can no longer fail. Unreadable records and their uploads stay in the store. */
export function leniently(logger: Logger, tolerance: Tolerance): Tolerance {
  const leaveOut = (error: unknown): undefined => {
    if (!isCommitterError(error, 'RECORD_UNREADABLE')) throw error;
    logger.warn('skipped an unreadable record and left it in the store', { error });
  };
  return tolerance === strict ? { ...strict, leaveOut } : tolerance;
}

/** Logs a refused cleanup request, because the call's result does not depend on it. Rethrows other errors. */
export function skipCleanup(logger: Logger, job: string, thrown: unknown, { overrule } = strict): void {
  const error = isRefusal(thrown) ? thrown : overrule(thrown);
  logger.warn('cleanup refused', {
    job,
    why: `Unused uploads of job ${job} may stay open: ${error.message}. Allow the request, and run commitbridge gc.`,
  });
}
