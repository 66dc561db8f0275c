import type { CallSignal } from '../../ports/call-signal.js';
import type { Clock } from '../../ports/clock.js';
import type { CallOptions } from '../../ports/object-store.js';
import { StoreError } from '../../ports/object-store.js';
import { Cancellation } from '../http/cancellation.js';

/**
 * Runs a call that must end in this time. When it is over the call's signal fires, and the caller hears `timeout`
 * at once, whether or not the call takes notice.
 */
export function withDeadline<T>(
  clock: Pick<Clock, 'after'>,
  ms: number,
  call: CallOptions,
  run: (call: CallOptions) => Promise<T>,
): Promise<T> {
  const signal = new Cancellation();
  const stopPassingOn = call.signal && passOn(call.signal, signal);
  return new Promise((resolve, reject) => {
    const ended = (): void => {
      callOff();
      stopPassingOn?.();
    };
    const callOff = clock.after(ms, () => {
      ended();
      const timedOut = new StoreError('timeout', `no answer in time: after_ms=${ms}`);
      reject(timedOut);
      signal.abort(timedOut);
    });
    const fail = (error: unknown): void => {
      ended();
      reject(error instanceof Error ? error : new Error(String(error)));
    };
    try {
      // What comes after the deadline finds nobody waiting.
      run(Object.assign({}, call, { signal })).then((value) => {
        ended();
        resolve(value);
      }, fail);
    } catch (error) {
      fail(error);
    }
  });
}

/** @returns what ends it. */
function passOn(from: CallSignal, to: Cancellation): () => void {
  const abort = (): void => to.abort(from.reason);
  if (from.aborted) abort();
  else from.addEventListener('abort', abort, { once: true });
  return () => from.removeEventListener('abort', abort);
}
