import { isCommitterError } from '../../core/errors.js';
import { isStoreError, type StoreError } from '../../ports/object-store.js';
import type { AppContext } from '../context.js';

const kinds = ['access-denied', 'immutable', 'invalid', 'unsupported', 'key-too-long'] as const;

/** True if the store has rejected a request, and will do so again until someone changes a policy or a setting. */
export function isRefusal(error: unknown): error is StoreError & { kind: (typeof kinds)[number] } {
  return isStoreError(error, ...kinds) && error.details.hasNoCredentials !== true;
}

/**
 * True if the store responds, but not as the request needs, whatever the reason. The other failures are outages and
 * missing credentials, after which the same request can still succeed.
 */
export function isImpasse(error: unknown): boolean {
  if (!isStoreError(error) || error.details.hasNoCredentials === true) return false;
  if (error.kind === 'cancelled' || error.kind === 'expired-credentials') return false;
  return !error.isTransient || error.isGarbled;
}

/** Rethrows a failure, unless an operator's command goes on despite it. */
export function throwUnlessOverruled(
  overrule: AppContext['overrule'],
  error: unknown,
): asserts error is Error {
  if (overrule?.(error) !== true) throw error;
}

/** True if a record is corrupt or may not be read. Another team's record may be encrypted with that team's key. */
export function isUnreadable(error: unknown): error is Error {
  return isCommitterError(error, 'RECORD_UNREADABLE') || isRefusal(error);
}

/** Logs a refused cleanup request, because the call's result does not depend on it. Rethrows any other error. */
export function skipCleanup(
  { logger, overrule }: Pick<AppContext, 'logger' | 'overrule'>,
  job: string,
  error: unknown,
): void {
  if (!isRefusal(error)) throwUnlessOverruled(overrule, error);
  logger.warn('cleanup refused', {
    job,
    why: `Unused uploads of job ${job} may stay open: ${error.message}. Allow the request, and run commitbridge gc.`,
  });
}
