import type { JobWatch, WatchedRoot } from '../app/operator/job-watch.js';
import type { Clock } from '../ports/clock.js';

/** The longest time that a page request waits for the stores. */
const maxWaitMs = 2_000;
/** How long a scan's result is reused, so that many visitors cause only one scan of the stores. */
const freshMs = 5_000;

export interface Seen {
  readonly roots: readonly WatchedRoot[];
  /** When the current scan began, in milliseconds since the epoch. Unset if no scan is in progress. */
  readonly readingSinceMs?: number;
}

/**
 * Supplies the page's data. It scans the stores only on demand, and returns the last known state if a scan is
 * slow.
 */
export class Board {
  #scan: { readonly sinceMs: number; readonly over: Promise<void> } | undefined;
  #nextMs = -Infinity;
  /** When the next scan may begin if the last one is known to be outdated. */
  #earliestMs = -Infinity;

  constructor(
    private readonly watch: Pick<JobWatch, 'look' | 'seen'>,
    private readonly clock: Clock,
  ) {}

  async read(): Promise<Seen> {
    const isOutdated = this.watch.seen().some(({ jobs }) => jobs.some((job) => job.isOutdated));
    const dueMs = isOutdated ? this.#earliestMs : this.#nextMs;
    if (this.#scan === undefined && this.clock.monotonicMs() >= dueMs) this.#begin();
    if (this.#scan !== undefined) await this.#wait(this.#scan.over);
    const roots = this.watch.seen();
    return this.#scan === undefined ? { roots } : { roots, readingSinceMs: this.#scan.sinceMs };
  }

  #begin(): void {
    const startedMs = this.clock.monotonicMs();
    const over = this.watch.look().then(() => {
      const nowMs = this.clock.monotonicMs();
      this.#scan = undefined;
      // Pause for at least as long as the scan took, so that a very large staging root is scanned at most
      // half of the time.
      this.#earliestMs = nowMs + (nowMs - startedMs);
      this.#nextMs = Math.max(nowMs + freshMs, this.#earliestMs);
    });
    this.#scan = { sinceMs: this.clock.nowMs(), over };
  }

  async #wait(over: Promise<void>): Promise<void> {
    let cancelTimer = (): void => undefined;
    const timeout = new Promise<void>((resolve) => {
      cancelTimer = this.clock.after(maxWaitMs, resolve);
    });
    await Promise.race([over, timeout]);
    cancelTimer();
  }
}
