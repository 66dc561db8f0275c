import type { CallSignal } from '../../../ports/call-signal.js';
import type { PartBody } from '../../../ports/part-body.js';
import type { HttpAnswer, OnHead } from './http.js';

/** A serialized request, ready to be written to a socket. */
export interface Wire {
  readonly head: string;
  readonly body: PartBody | undefined;
}

/**
 * A request that is waiting for its response. It is kept small, because a job commit has hundreds in flight.
 */
export class Exchange {
  /** The connection that carries the request, once the pool has assigned one. */
  connection: { destroy(error: Error): void } | undefined;
  /** Whether the request has received its response or has failed. */
  isOver = false;
  signal: CallSignal | undefined;
  private onAbort: (() => void) | undefined;

  constructor(
    readonly method: string,
    private wire: Wire | undefined,
    readonly onHead: OnHead | undefined,
    private readonly onAnswer: (answer: HttpAnswer) => void,
    private readonly onError: (error: Error) => void,
  ) {}

  /** Calls `onAbort` if the signal is aborted before the request ends. */
  listenTo(signal: CallSignal, onAbort: () => void): void {
    this.signal = signal;
    this.onAbort = onAbort;
    signal.addEventListener('abort', onAbort, { once: true });
  }

  /** Returns the serialized request and drops the reference to it. A request can be sent only once. */
  takeRequest(): Wire {
    const { wire } = this;
    if (wire === undefined) throw new Error('the request was already sent');
    this.wire = undefined;
    return wire;
  }

  progressed(): void {
    this.signal?.progressed?.();
  }

  resolve(answer: HttpAnswer): void {
    this.end();
    this.onAnswer(answer);
  }

  reject(error: Error): void {
    this.end();
    this.onError(error);
  }

  private end(): void {
    this.isOver = true;
    if (this.onAbort !== undefined) this.signal?.removeEventListener('abort', this.onAbort);
  }
}
