import { ErrorWithParts, type Text } from '../core/text/message.js';

/**
 * Classifies a failed store call by what the caller can do about it. Each adapter maps its errors to these
 * kinds.
 */
export type StoreErrorKind =
  | 'not-found' // the object does not exist
  | 'no-such-upload'
  | 'no-such-bucket'
  | 'precondition-failed' // HTTP 412, or the store's equivalent
  | 'conflict' // 409: a concurrent conditional write
  | 'immutable' // a retention policy, or a rule against overwrites, protects the object
  | 'invalid-parts' // the parts have a wrong order, size, count or ETag
  | 'key-too-long'
  | 'access-denied' // the store's own answer, so a caller may choose a fallback
  | 'no-credentials' // their source gave none, so the store never received the request
  | 'expired-credentials' // refresh the credentials, then retry once
  | 'throttled' // back off, then retry
  | 'unavailable' // 5xx, connection refused or reset; the effect is unknown
  | 'timeout' // no response in time; the effect is unknown
  | 'cancelled' // the caller's signal was aborted; the effect is unknown
  | 'unsupported' // the store does not support this call
  | 'invalid'; // any other error that a retry would not fix

export class StoreError extends ErrorWithParts {
  override readonly name = 'StoreError';

  constructor(
    readonly kind: StoreErrorKind,
    message: Text,
    readonly details: {
      readonly status?: number;
      readonly code?: string;
      /** The message already says how to fix the problem, so callers should not add generic advice. */
      readonly hasAdvice?: boolean;
      /** A transient failure is that of the source of credentials, and not of the store. */
      readonly isOfCredentials?: boolean;
      /** The response has no sign of a store, so it may be the error page of a proxy. */
      readonly isFromOtherServer?: boolean;
      /** The store does not know the keys. That says nothing about what their owner may do. */
      readonly rejectsKeys?: boolean;
      /** The store knows the credentials, but does not allow them this request. */
      readonly deniedByPolicy?: { readonly key: string; readonly isDelete: boolean };
      /** A file has the name of a directory that the request needs, or the reverse. */
      readonly isNameClash?: boolean;
      /** A service that signs URLs has no quota left. The adapter has already waited for some seconds. */
      readonly isSigningQuota?: boolean;
      /** The daemon rejected the store's TLS certificate. */
      readonly isUntrusted?: boolean;
      readonly retryAfterMs?: number;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, { cause: details.cause });
  }

  /** True if a response arrived that is neither a usable result nor the store's report of an error. */
  get isGarbled(): boolean {
    const { status, code, isFromOtherServer = false } = this.details;
    if (this.kind !== 'unavailable') return isFromOtherServer;
    return code === undefined ? status !== undefined && status < 500 : /^(?:HTTP_SYNTAX|HPE_)/.test(code);
  }

  /**
   * True if the store itself has answered, and would answer the same again. Any other failure says nothing
   * about the store or the caller's rights, so it must not select a fallback or become a finding.
   */
  get isAnswer(): boolean {
    if (this.isTransient || this.isGarbled || this.details.rejectsKeys === true) return false;
    return !['no-credentials', 'expired-credentials', 'cancelled'].includes(this.kind);
  }

  /** True if a retry may succeed. The failed call may still have taken effect. */
  get isTransient(): boolean {
    switch (this.kind) {
      case 'throttled':
      case 'unavailable':
      case 'timeout':
        return true;
      case 'not-found':
      case 'no-such-upload':
      case 'no-such-bucket':
      case 'precondition-failed':
      case 'conflict':
      case 'immutable':
      case 'invalid-parts':
      case 'key-too-long':
      case 'access-denied':
      case 'no-credentials':
      case 'expired-credentials':
      case 'cancelled':
      case 'unsupported':
      case 'invalid':
        return false;
    }
  }
}

export function isStoreError(error: unknown, ...kinds: readonly StoreErrorKind[]): error is StoreError {
  return error instanceof StoreError && (kinds.length === 0 || kinds.includes(error.kind));
}
