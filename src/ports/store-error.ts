/** What a caller can do about a failed store call; the adapter's one classify function chooses. */
export type StoreErrorKind =
  | 'not-found' // no object of that key
  | 'no-such-upload'
  | 'no-such-bucket'
  | 'precondition-failed' // 412, or the store's word for it
  | 'conflict' // 409: a concurrent conditional write
  | 'immutable' // a retention policy keeps the object as it is
  | 'invalid-parts' // order, size, number, ETag of parts
  | 'key-too-long'
  | 'access-denied'
  | 'expired-credentials' // fetch them again, then once more
  | 'throttled' // slow down, then repeat
  | 'unavailable' // 5xx, connection refused or reset; the effect is unknown
  | 'timeout' // no answer in time; the effect is unknown
  | 'cancelled' // by the caller's signal; the effect is unknown
  | 'unsupported' // this store has no such call
  | 'invalid'; // anything else that a repeat would not cure

export class StoreError extends Error {
  override readonly name = 'StoreError';

  constructor(
    readonly kind: StoreErrorKind,
    message: string,
    readonly details: {
      readonly status?: number;
      readonly code?: string;
      /** The message says what to do: nobody needs to add a guess. */
      readonly hasAdvice?: boolean;
      readonly retryAfterMs?: number;
      /**
       * An earlier attempt at this call may have had its effect: `precondition-failed`, `no-such-upload` and the like may
       * be the answer to our own success. Look before concluding.
       */
      readonly afterAmbiguousAttempt?: boolean;
      readonly cause?: unknown;
    } = {},
  ) {
    super(message, { cause: details.cause });
  }

  /** Repeating the same call may succeed. Its effect may have happened all the same. */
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
