import { LRUCache } from 'lru-cache';
import type { JobToken } from '../../core/ids.js';
import type { Wait } from '../../core/queue/wait.js';
import type { Decision } from '../../core/records/decision.js';
import type { Ticket } from '../../core/records/ticket.js';
import type { Clock } from '../../ports/clock.js';
import { SharedReads } from '../support/shared-reads.js';
import { Callers } from './callers.js';

/**
 * Tracks the jobs that this daemon is committing. The job's records do not show this.
 */
export class RunningCommits {
  readonly #running = new Set<{ readonly token: JobToken; readonly sinceMs: number }>();
  /** When this daemon's last call for each recent commit ended, on the monotonic clock. */
  readonly endedMs = new LRUCache<JobToken, number>({ max: 1_000 });
  /** What each waiting job waits for, by root and token. */
  readonly waits = new Map<string, Wait>();
  /** The names of the job attempts whose last repair by this daemon has failed. */
  readonly unrepaired = new Set<string>();
  readonly callers = new Callers(() => this.clock.monotonicMs());
  /** Each commit reads the same records of every other job in its table, so the commits share these reads. */
  readonly tickets: SharedReads<{ readonly value: Ticket; readonly etag: string } | undefined>;
  readonly milestones: SharedReads<boolean>;
  readonly decisions: SharedReads<Decision | undefined>;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {
    this.tickets = new SharedReads(clock);
    this.milestones = new SharedReads(clock);
    this.decisions = new SharedReads(clock);
  }

  async during<T>(token: JobToken, work: () => Promise<T>): Promise<T> {
    const commit = { token, sinceMs: this.clock.monotonicMs() };
    this.#running.add(commit);
    try {
      return await work();
    } finally {
      this.#running.delete(commit);
      this.endedMs.set(token, this.clock.monotonicMs());
    }
  }

  /** When the earliest running call of each job began, on the monotonic clock. */
  since(): Map<JobToken, number> {
    const since = new Map<JobToken, number>();
    for (const { token, sinceMs } of this.#running) if (!since.has(token)) since.set(token, sinceMs);
    return since;
  }
}
