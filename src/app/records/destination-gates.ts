import { LRUCache } from 'lru-cache';
import type { StoreUri } from '../../core/uri.js';
import type { JobAttempt } from './job-attempt.js';
import type { Job } from './job.js';

/**
 * A gate makes a job wait before it reads or writes files that the repair of an earlier job may still change.
 * `Predecessors` (repair/repair-first.ts) implements it.
 */
export interface DestinationGate {
  beforeReading(): Promise<void>;
  beforeWriting(files: readonly StoreUri[]): Promise<void>;
  beforeAppending(fileCount: number): Promise<void>;
}

/** A gate matters for a few minutes, so the oldest can be dropped if many jobs never commit. */
const maxJobs = 1_000;

/** The gates of the jobs that were set up while another commit was in progress in their destination. */
export class DestinationGates {
  readonly #gates = new LRUCache<string, readonly DestinationGate[]>({ max: maxJobs });
  readonly #searches = new LRUCache<string, Promise<void>>({ max: maxJobs });

  constructor(private readonly find: (job: Job) => Promise<readonly DestinationGate[]>) {}

  /** Finds the gates of a job that another daemon may have set up. It costs one listing per job. */
  async search(job: Job): Promise<void> {
    if (this.#gates.has(job.name)) return;
    const search = this.#searches.get(job.name) ?? this.find(job).then((gates) => this.set(job, gates));
    this.#searches.set(job.name, search);
    await search.catch((error: unknown) => {
      this.#searches.delete(job.name);
      throw error;
    });
  }

  set({ name }: JobAttempt, gates: readonly DestinationGate[]): void {
    this.#gates.delete(name);
    if (gates.length > 0) this.#gates.set(name, gates);
  }

  /** Usually empty. A job has at most one gate per staging root. */
  of(job: JobAttempt): readonly DestinationGate[] {
    return (this.#gates.size > 0 ? this.#gates.get(job.name) : undefined) ?? [];
  }
}
