import { msg } from '../../core/text/message.js';
import type { Clock, Random } from '../../ports/clock.js';
import type { Metrics } from '../../ports/metrics.js';
import type { CallOptions, ObjectStore } from '../../ports/object-store.js';
import { StoreError } from '../../ports/object-store.js';
import { InterceptedStore } from './intercepted-store.js';
import type { Send, StoreRequest } from './intercepted-store.js';
import { withDeadline } from './deadline.js';

export interface RetryOptions {
  /** The number of attempts per request, including the first. A call with `patienceMs` may get more. */
  readonly attempts: number;
  /** The longest wait before the second attempt. It doubles with each further attempt. */
  readonly baseDelayMs: number;
  readonly maxDelayMs: number;
}

export interface RetryParts {
  readonly store: string;
  readonly clock: Clock;
  readonly random: Pick<Random, 'fraction'>;
  readonly metrics: Metrics;
}

/**
 * Retries requests that fail with a transient error. It uses exponential backoff with full jitter, or the
 * delay that the store asked for, but never waits longer than `maxDelayMs`.
 *
 * If the credentials have expired or their source gave none, it retries once, because the adapter then
 * fetches them again. A request that was signed in advance still carries the old credentials, so it is not
 * retried and its caller must sign it again. A refusal that may be a proxy's is retried once too.
 *
 * Every kind of request is retried, even if the first attempt may have succeeded and only its response was
 * lost:
 * - A retried `initiate` may leave an orphaned upload. A metric counts such retries.
 * - A retried `complete`, `abort`, `delete` or conditional `put` may run into its own earlier success, and
 *   get `no-such-upload`, `precondition-failed` or `absent`. The caller must then check the state of the
 *   store, except after `absent`. It can learn of a retry through `onRepeat`.
 * - All other requests are idempotent.
 */
export class RetryingStore extends InterceptedStore {
  constructor(
    inner: ObjectStore,
    private readonly options: RetryOptions,
    private readonly parts: RetryParts,
  ) {
    super(inner);
  }

  protected around<T>(request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    const { withinMs } = call;
    if (withinMs === undefined) return this.attempts(request, call, send);
    return withDeadline(this.parts.clock, withinMs, call, (limited) => this.attempts(request, limited, send));
  }

  private attempts<T>(request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    const startedMs = this.parts.clock.monotonicMs();
    const first = send(call);
    return first.catch(() => this.repeat(request, call, send, first, startedMs));
  }

  private async repeat<T>(
    request: StoreRequest,
    call: CallOptions,
    send: Send<T>,
    first: Promise<T>,
    startedMs: number,
  ): Promise<T> {
    let hasTriedAtOnce = false;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await (attempt === 1 ? first : send(call));
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        const lacksCredentials = error.kind === 'expired-credentials' || error.kind === 'no-credentials';
        const mayPassAtOnce =
          (lacksCredentials && !request.isPrepared) || error.details.isFromOtherServer === true;
        if (mayPassAtOnce && !hasTriedAtOnce) {
          hasTriedAtOnce = true;
        } else {
          if (!error.isTransient || call.isExpected?.(error) === true) throw error;
          const waitMs = this.waitMs(attempt, error);
          const laterMs = this.parts.clock.monotonicMs() - startedMs + waitMs;
          if (attempt >= this.options.attempts && laterMs > (call.patienceMs ?? 0)) throw error;
          await this.wait(waitMs, call, error);
        }
        this.count(request, error);
        call.onRepeat?.(error);
      }
    }
  }

  private waitMs(attempt: number, { details }: StoreError): number {
    const { baseDelayMs, maxDelayMs } = this.options;
    const ceilingMs = Math.min(maxDelayMs, baseDelayMs * 2 ** (attempt - 1));
    return Math.max(
      this.parts.random.fraction() * ceilingMs,
      Math.min(maxDelayMs, details.retryAfterMs ?? 0),
    );
  }

  private async wait(ms: number, { signal }: CallOptions, error: StoreError): Promise<void> {
    try {
      await this.parts.clock.sleep(ms, signal);
    } catch (reason) {
      throw new StoreError(
        'cancelled',
        msg`the request was cancelled while it waited for a retry: ${error}`,
        { cause: reason },
      );
    }
  }

  private count({ kind }: StoreRequest, error: StoreError): void {
    const { store, metrics } = this.parts;
    metrics.count('commitbridge_store_retries_total', { store, op: kind, reason: error.kind });
    if (kind === 'initiate' && (error.kind === 'timeout' || error.kind === 'unavailable')) {
      metrics.count('commitbridge_store_uploads_maybe_orphaned_total', { store });
    }
  }
}
