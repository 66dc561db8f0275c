import type { Clock } from '../../ports/clock.js';
import type { CallOptions, ObjectStore } from '../../ports/object-store.js';
import { withDeadline } from './deadline.js';
import { InterceptedStore } from './intercepted-store.js';
import type { Send, StoreRequest } from './intercepted-store.js';

/** The longest time that a repeatable request may be in flight. The protocol relies on this bound and calls it "T". */
export const MAX_REQUEST_MS = 45_000;

export interface TimeoutOptions {
  /** The timeout for an ordinary request. It must not exceed {@link MAX_REQUEST_MS}. */
  readonly requestMs: number;
  /**
   * The timeout for a Complete. It may be longer, because a Complete with many parts can take minutes and takes effect
   * at most once.
   */
  readonly completeMs: number;
}

/** A part upload gets `requestMs` plus the time to transfer its bytes at this rate. */
const MIN_BYTES_PER_SECOND = 256 * 1024;

/** Gives each request a deadline. A request that times out after it was sent may or may not have taken effect. */
export class TimeoutStore extends InterceptedStore {
  constructor(
    inner: ObjectStore,
    private readonly options: TimeoutOptions,
    private readonly clock: Clock,
  ) {
    super(inner);
    if (options.requestMs > MAX_REQUEST_MS) {
      throw new RangeError(
        `the request timeout must not exceed ${MAX_REQUEST_MS} ms; got ${options.requestMs} ms`,
      );
    }
  }

  protected around<T>(request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    return withDeadline(this.clock, this.deadlineMs(request), call, send);
  }

  private deadlineMs({ kind, bodyBytes }: StoreRequest): number {
    const { requestMs, completeMs } = this.options;
    if (kind === 'complete') return completeMs;
    if (kind !== 'part') return requestMs;
    return requestMs + (bodyBytes / MIN_BYTES_PER_SECOND) * 1_000;
  }
}
