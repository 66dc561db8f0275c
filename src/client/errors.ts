import type { ErrorReasonName } from '../core/errors.js';
import { reword, type Advice, type Wording } from '../core/text/advice.js';

/** The protocol's reasons, and those that only a client can detect. */
export type Reason =
  | ErrorReasonName
  | 'DAEMON_UNREACHABLE'
  | 'UPLOAD_FAILED'
  | 'INCOMPLETE_FILE'
  | 'MISSING_RECEIPT'
  | 'ALREADY_ENDED'
  | 'STALLED'
  | 'OUTCOME_UNKNOWN';

export class CommitbridgeError extends Error {
  override readonly name: string = 'CommitbridgeError';

  constructor(
    readonly reason: string,
    message: string,
    options?: { readonly cause?: unknown },
  ) {
    super(message, options);
  }
}

/** The failure of a call to a daemon that may succeed if it is sent again. */
export class TransientError extends CommitbridgeError {
  readonly retryAfterMs: number;
  /** Whether the call had been running for a while, and then ended without a daemon's response. */
  readonly isCut: boolean;

  constructor(
    { reason, message, cause }: CommitbridgeError,
    { retryAfterMs = 0, isCut = false }: { readonly retryAfterMs?: number; readonly isCut?: boolean },
  ) {
    super(reason, message, { cause });
    this.retryAfterMs = retryAfterMs;
    this.isCut = isCut;
  }
}

export function failure(reason: Reason, message: string, cause?: unknown): CommitbridgeError {
  return new CommitbridgeError(reason, message, cause === undefined ? undefined : { cause });
}

export function hasReason(error: unknown, ...reasons: readonly Reason[]): error is CommitbridgeError {
  return error instanceof CommitbridgeError && reasons.includes(error.reason as Reason);
}

/** Converts an error of the engine, whose message has the daemon's names for settings. */
export function engineFailure(
  {
    reason,
    message,
    advice,
  }: { readonly reason: string; readonly message: string; readonly advice?: Advice[] },
  wording: Wording,
  cause: unknown,
): CommitbridgeError {
  return new CommitbridgeError(reason, reword(message, wording, advice), { cause });
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function emitWarnings(warnings: readonly string[]): void {
  for (const warning of warnings) process.emitWarning(warning, 'CommitbridgeWarning');
}
