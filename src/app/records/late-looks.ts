import type { Clock } from '../../ports/clock.js';
import type { Background } from '../support/background.js';
import type { Job } from './job.js';

/**
 * What CommitTask wrote and answered before anybody looked whether the job has ended. The look comes a little later, one
 * for all of a job that were answered meanwhile.
 */
export class LateLooks<Written> {
  readonly #waiting = new Map<string, Written[]>();

  constructor(
    private readonly clock: Clock,
    private readonly background: Background,
    private readonly delayMs: number,
    /** Looks whether the job had ended when these were written, and clears them where it had. */
    private readonly settle: (job: Job, answered: readonly Written[]) => Promise<void>,
  ) {}

  add(job: Job, written: Written): void {
    const waiting = this.#waiting.get(job.name);
    if (waiting !== undefined) {
      waiting.push(written);
      return;
    }
    const answered = [written];
    this.#waiting.set(job.name, answered);
    this.background.start('look whether a job has ended', async (closing) => {
      // A daemon that closes looks at once.
      await this.clock.sleep(this.delayMs, closing).catch(() => undefined);
      this.#waiting.delete(job.name);
      await this.settle(job, answered);
    });
  }
}
