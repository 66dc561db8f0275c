// The retry contract of proto/README.md. daemon/call-failure.ts decides which failures are transient.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection.js';
import { hasReason, TransientError } from './errors.js';

export interface RetryOptions {
  /** How long after the first failure another try may begin. */
  readonly patienceMs?: number | undefined;
  /** Ends the wait between two tries. A try that is in flight is always awaited. */
  readonly signal?: AbortSignal | undefined;
}

/** Long enough for a daemon to restart. */
const windowMs = 120_000;
/** After this time, no try starts a new window. */
const renewalsMs = 3_600_000;

export function isTransient(error: unknown): boolean {
  // The engine in this process and the PUT of a part report only a reason.
  return (
    error instanceof TransientError ||
    hasReason(error, 'STORE_UNAVAILABLE', 'DRAINING', 'CONCURRENT_OPERATION')
  );
}

/** Repeats a call while its failure is transient, with exponential backoff and jitter. */
export function retry<T>(call: () => Promise<T>, options: RetryOptions = {}): Promise<T> {
  return repeat(call, options, undefined);
}

/** Like {@link retry}, for a job's commit or abort. Their work survives a cut, which starts a new window. */
export function retryJobEnd<T>(
  { ping }: Connection,
  call: () => Promise<T>,
  options: RetryOptions = {},
): Promise<T> {
  // A caller that has chosen its own patience does not want to wait for an hour.
  return repeat(call, options, options.patienceMs === undefined ? ping : undefined);
}

async function repeat<T>(
  call: () => Promise<T>,
  { patienceMs = windowMs, signal }: RetryOptions,
  ping: Connection['ping'],
): Promise<T> {
  const startMs = performance.now();
  let answeredMs = startMs;
  let giveUpMs: number | undefined;
  for (let failures = 0; ; failures++) {
    signal?.throwIfAborted();
    const tryMs = performance.now();
    try {
      return await call();
    } catch (error) {
      if (!isTransient(error)) throw error;
      const transient = error instanceof TransientError ? error : undefined;
      const nowMs = performance.now();
      const continues = ping !== undefined && transient?.isCut === true;
      const wasLong = transient !== undefined && nowMs - tryMs > windowMs;
      if ((continues || wasLong) && nowMs - startMs < renewalsMs) {
        // A proxy that waits in vain for a connection to a daemon cuts calls too.
        if (continues && nowMs - answeredMs > windowMs) {
          await retry(ping, { signal });
          answeredMs = performance.now();
        }
        [giveUpMs, failures] = [undefined, 0];
      }
      giveUpMs ??= performance.now() + patienceMs;
      const leftMs = giveUpMs - performance.now();
      if (leftMs <= 0) throw error;
      const backoffMs = (Math.min(200 * 2 ** failures, 5_000) * (1 + Math.random())) / 2;
      const pauseMs = Math.max(backoffMs, Math.min(transient?.retryAfterMs ?? 0, leftMs));
      // The next iteration throws the signal's own reason.
      await sleep(pauseMs, undefined, { signal }).catch(() => undefined);
    }
  }
}
