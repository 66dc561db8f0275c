import type { CallSignal } from '../../../ports/call-signal.js';
import type { HttpAnswer, OnHead } from './http.js';

/** A request as it goes to a socket. */
export interface Wire {
  readonly head: string;
  readonly body: Uint8Array | undefined;
}

/** A request that waits for its answer. A commit has hundreds of them, so it holds little. */
export class Exchange {
  /** Once one is chosen. */
  connection: { destroy(error: Error): void } | undefined;
  /** It has its answer, or never gets one. */
  isOver = false;
  private signal: CallSignal | undefined;
  private onAbort: (() => void) | undefined;

  constructor(
    readonly method: string,
    private wire: Wire | undefined,
    readonly onHead: OnHead | undefined,
    private readonly onAnswer: (answer: HttpAnswer) => void,
    private readonly onError: (error: Error) => void,
  ) {}

  /** Until it is over. */
  listenTo(signal: CallSignal, onAbort: () => void): void {
    this.signal = signal;
    this.onAbort = onAbort;
    signal.addEventListener('abort', onAbort, { once: true });
  }

  /** It is sent once. */
  takeRequest(): Wire {
    const { wire } = this;
    if (wire === undefined) throw new Error('the request was sent before');
    this.wire = undefined;
    return wire;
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
