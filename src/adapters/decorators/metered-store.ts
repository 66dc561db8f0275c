import type { Clock } from '../../ports/clock.js';
import type { Metrics } from '../../ports/metrics.js';
import type { CallOptions, ObjectStore } from '../../ports/object-store.js';
import { StoreError } from '../../ports/object-store.js';
import { InterceptedStore } from './intercepted-store.js';
import type { RequestKind, Send, StoreRequest } from './intercepted-store.js';

export interface MeterParts {
  /** The store's name in the configuration. */
  readonly store: string;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly metrics: Metrics;
}

/** Counts requests by kind and result, and measures their duration. */
export class MeteredStore extends InterceptedStore {
  constructor(
    inner: ObjectStore,
    private readonly parts: MeterParts,
  ) {
    super(inner);
  }

  protected around<T>({ kind }: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    const startedMs = this.parts.clock.monotonicMs();
    return send(call).then(
      (answer) => {
        // A missing object is not a failure, but operators want to see hits and misses separately.
        const isAbsent = kind === 'get' && answer === undefined;
        this.record(kind, isAbsent ? 'not-found' : 'ok', startedMs);
        return answer;
      },
      (error: unknown) => {
        this.record(kind, resultOf(error), startedMs);
        throw error;
      },
    );
  }

  private record(op: RequestKind, result: string, startedMs: number): void {
    const { store, clock, metrics } = this.parts;
    metrics.count('commitbridge_store_requests_total', { store, op, result });
    const seconds = (clock.monotonicMs() - startedMs) / 1_000;
    metrics.observe('commitbridge_store_request_duration_seconds', seconds, { store, op });
  }
}

function resultOf(error: unknown): string {
  if (!(error instanceof StoreError)) return 'error';
  // Released dashboards and alerts count missing credentials as denials.
  return error.kind === 'no-credentials' ? 'access-denied' : error.kind;
}
