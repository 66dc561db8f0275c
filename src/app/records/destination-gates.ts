import type { StoreUri } from '../../core/uri.js';
import type { JobAttempt } from './job-attempt.js';

/** Holds a job back from files that the repair of an earlier job may still change. */
export interface DestinationGate {
  beforeReading(): Promise<void>;
  beforeWriting(files: readonly StoreUri[]): Promise<void>;
  beforeAppending(fileCount: number): Promise<void>;
}

/** A gate matters for a few minutes, so the oldest can be dropped if many jobs never commit. */
const maxJobs = 1_000;

/** The gates of the jobs that this daemon set up while another commit was in progress in their destination. */
export class DestinationGates {
  readonly #gates = new Map<string, readonly DestinationGate[]>();

  set({ name }: JobAttempt, gates: readonly DestinationGate[]): void {
    this.#gates.delete(name);
    if (gates.length > 0) this.#gates.set(name, gates);
    const [oldest = ''] = this.#gates.keys();
    if (this.#gates.size > maxJobs) this.#gates.delete(oldest);
  }

  /** Usually empty. A job has at most one gate per staging root. */
  of(job: JobAttempt): readonly DestinationGate[] {
    return (this.#gates.size > 0 ? this.#gates.get(job.name) : undefined) ?? [];
  }
}
