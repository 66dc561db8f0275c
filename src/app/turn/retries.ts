// Which items a fence leaves for a later group or round. The fence signs and checks each of them again.
import { isStoreError, type StoreError } from '../../ports/object-store.js';
import { isSigningQuota, maxExpiries, maxQuotaWaits, mayHaveExpired } from '../../ports/signed-writes.js';
import { mapLimit } from '../support/map-limit.js';

export type Recovery = 'retry' | 'done';

export interface RetryPolicy<T> {
  /** Handles a failed write, which is otherwise thrown. `tries` omits those that may have expired. */
  readonly recover?: (error: StoreError, tries: number, item: T) => Recovery | Promise<Recovery>;
  readonly maxExpiries?: number;
}

/** Decides whether the writes of one item are sent again after a failure. */
export class Retries<T> {
  #expiries = 0;
  /** How many of the expiries made the groups smaller. They do not count towards `maxExpiries`. */
  #delays = 0;

  constructor(
    private readonly policy: RetryPolicy<T>,
    private readonly item: T,
  ) {}

  after(error: unknown, round: number, shrinks?: () => boolean): Recovery | Promise<Recovery> {
    const { policy } = this;
    if (mayHaveExpired(error)) {
      if (shrinks?.() === true) this.#delays++;
      if (this.#expiries++ < (policy.maxExpiries ?? maxExpiries) + this.#delays) return 'retry';
    }
    if (policy.recover === undefined || !isStoreError(error)) throw error;
    return policy.recover(error, round - this.#expiries, this.item);
  }
}

/** Signs a group. If the quota runs out, returns the items signed so far, which would expire in a wait. */
export async function signSome<T>(
  group: readonly T[],
  concurrency: number,
  sign: (item: T) => Promise<void>,
): Promise<readonly T[]> {
  const signed: T[] = [];
  for (let waits = 1; signed.length === 0; waits++) {
    try {
      await mapLimit(group, concurrency, async (item) => {
        await sign(item);
        signed.push(item);
      });
      return group;
    } catch (error) {
      if (!isSigningQuota(error) || waits === maxQuotaWaits) throw error;
    }
  }
  return signed;
}
