import type { Clock } from '../../ports/clock.js';
import { signatureSeconds } from '../../core/queue/rules.js';

/** Requests per check of the fence. A group must be small enough to send before its signatures expire. */
export const groupSize = 128;
/** The number of groups in flight. */
export const groupConcurrency = 4;
const minGroupSize = 2;

/**
 * The group size that a store keeps up with. A slow store queues requests until their signatures expire, and
 * would do the same to as many retries. The concurrent groups of a commit share one limit, because they share
 * that queue.
 */
export class GroupLimit {
  size = groupSize;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {}

  /**
   * Call this before signing a group of at most `size` items. Call the result after a denial. If the denial
   * came late and groups can be smaller, the result lowers the limit and returns true.
   */
  watch(size: number): () => boolean {
    // The store's clock may be ahead, so a signature can expire before its time.
    const lateMs = this.clock.monotonicMs() + (signatureSeconds * 1_000) / 2;
    return () => {
      if (size <= minGroupSize || this.clock.monotonicMs() < lateMs) return false;
      this.size = Math.min(this.size, size / 4);
      return true;
    };
  }
}
