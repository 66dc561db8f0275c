import type { Clock } from '../../ports/clock.js';
import type { ListedChange } from '../records/change-records.js';
import { stagedName } from '../records/roots.js';

const maxJobs = 20_000;

/**
 * Remembers when this process first saw that a job had ended. The last change records of a staging root can
 * stay for days, and this tells a reader without a further request that they are older than its listing.
 */
export class EndedJobs {
  readonly #seenMs = new Map<string, number>();

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {}

  add(job: ListedChange): void {
    if (this.#seenMs.has(nameOf(job))) return;
    if (this.#seenMs.size === maxJobs) this.#seenMs.clear();
    this.#seenMs.set(nameOf(job), this.clock.monotonicMs());
  }

  /** False if that is not known. */
  hadEnded(job: ListedChange, atMs: number): boolean {
    return (this.#seenMs.get(nameOf(job)) ?? Infinity) <= atMs;
  }
}

function nameOf({ root, key, writtenMs }: ListedChange): string {
  return `${stagedName(root, key)} ${writtenMs}`;
}
