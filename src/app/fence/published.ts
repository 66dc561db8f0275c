import type { Outcome } from '../../core/records/outcome.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Stored } from '../records/record-store.js';

type Seen = Stored<Outcome> | undefined;

/**
 * The fence's check for every write after the point of no return: the job's outcome must be `published`. Any call that
 * ends the job replaces that outcome. Only {@link write} creates it, and all checks wait for that.
 */
export class PublishedOutcome {
  /** The PUT has begun or is about to, so it may precede any further signature. */
  #mayBeSent = false;
  #onWaiter!: (state: 'waiting') => void;
  #onWrite!: (writing: Promise<Seen>) => void;
  /** Resolves when the first step waits for the outcome. */
  readonly firstWaiter = new Promise<'waiting'>((resolve) => (this.#onWaiter = resolve));
  readonly #written = new Promise<Seen>((resolve) => (this.#onWrite = resolve));

  /** @param isReached this call has found the job published, or has made it so. */
  constructor(
    private readonly deciding: JobAttempt,
    public isReached: boolean,
  ) {}

  /** The outcome is write-once, so another call or a rollback may win. The waiting steps get the result or the error. */
  async write(at: string): Promise<void> {
    this.#mayBeSent = true;
    const writing = this.deciding.createOutcome({ outcome: 'published', at }).then((stored) => {
      if (stored.status !== 'created') return undefined;
      this.isReached = true;
      return stored;
    });
    this.#onWrite(writing);
    await Promise.allSettled([writing]);
  }

  /** Waits for {@link write}. Its success shows as much as a read would, for the requests that were signed before it. */
  whenWritten(): Promise<Seen> {
    this.#mayBeSent = true;
    this.#onWaiter('waiting');
    return this.#written;
  }

  /** Returns false if this call must stop, because another call has written an outcome first. */
  async whenReached(): Promise<boolean> {
    return this.isReached || (await this.whenWritten()) !== undefined;
  }

  /** Returns the outcome from a request that begins now or later, and so after the caller has signed its own. */
  async current(): Promise<Seen> {
    if (!this.isReached && !this.#mayBeSent) return this.whenWritten();
    return (await this.whenReached()) ? this.deciding.readOutcome() : undefined;
  }

  async holds(): Promise<boolean> {
    return (await this.current())?.value.outcome === 'published';
  }
}
