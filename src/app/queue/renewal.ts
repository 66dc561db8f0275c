import type { RecoveryOptions, Context } from '../context.js';

function renewalIntervalMs({ afterMs }: RecoveryOptions): number {
  return Math.min(5_000, afterMs / 10);
}

/** A daemon that is alive and can reach the store renews its intents within this time. */
export function renewalDueMs(options: RecoveryOptions): number {
  return 2 * renewalIntervalMs(options);
}

/** Repeats a write to the store at intervals, which tells other daemons that this daemon is alive. */
export class Renewal {
  readonly #inFlight = new Set<Promise<unknown>>();
  #cancel: () => void;

  constructor(
    private readonly ctx: Pick<Context, 'clock' | 'options'>,
    private readonly renew: () => Promise<unknown>,
  ) {
    this.#cancel = this.#schedule();
  }

  /** Waits for writes in flight, which could otherwise recreate an object that the caller deletes next. */
  async stop(): Promise<void> {
    this.#cancel();
    await Promise.all(this.#inFlight);
  }

  /** The next write does not wait for the last one, which may hang until its timeout after an outage of the store. */
  #schedule(): () => void {
    return this.ctx.clock.after(renewalIntervalMs(this.ctx.options.recovery), () => {
      const write: Promise<unknown> = this.renew()
        .catch(() => undefined)
        .finally(() => this.#inFlight.delete(write));
      this.#inFlight.add(write);
      this.#cancel = this.#schedule();
    });
  }
}
