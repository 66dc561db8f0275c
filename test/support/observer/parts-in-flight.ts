import { setTimeout as sleep } from 'node:timers/promises';
import { pollingMs } from '../patience.js';
import type { ObservedRequest } from './observed-request.js';
import type { Observer } from './observer.js';
import { errorBody } from './rules.js';

export interface Peak {
  parts: number;
  mebibytes: number;
}

/**
 * Records the most parts of one file that were in flight together, and their most bytes. No part gets its
 * response until the server has stored `count` of them.
 */
export function watchParts(observer: Observer, key: string | RegExp, count: number): Peak {
  const peak = { parts: 0, mebibytes: 0 };
  const inFlight = new Set<ObservedRequest>();
  const allStored = barrier(count);
  observer.on(
    { kind: 'part', key },
    {
      before(request) {
        inFlight.add(request);
        const bytes = [...inFlight].reduce((sum, { bodyBytes = 0 }) => sum + bodyBytes, 0);
        peak.parts = Math.max(peak.parts, inFlight.size);
        peak.mebibytes = Math.max(peak.mebibytes, bytes / 2 ** 20);
      },
      async after(request) {
        await allStored();
        inFlight.delete(request);
      },
    },
  );
  return peak;
}

/** Rejects the first `count` parts of a file with 503, once all of them have arrived. */
export function throttleParts(observer: Observer, key: string | RegExp, count: number): void {
  const allArrived = barrier(count);
  observer.on({ kind: 'part', key, times: count }, async () => {
    await allArrived();
    return { do: 'respond', status: 503, body: errorBody('SlowDown', 'by a test') };
  });
}

/** The barrier also opens if too few callers come, so that the test fails with the number that did. */
function barrier(count: number): () => Promise<unknown> {
  let arrived = 0;
  let open = (): void => undefined;
  const opened = Promise.race([
    new Promise<void>((resolve) => (open = resolve)),
    sleep(pollingMs, undefined, { ref: false }),
  ]);
  return () => {
    if (++arrived === count) open();
    return opened;
  };
}
