import { leaseMs } from '../../core/queue/caller.js';
import type { Clock } from '../../ports/clock.js';

/** Stores round dates down to whole seconds, so a call gives up its lease before other daemons consider it expired. */
const heldMs = leaseMs - 2_000;

/** Tracks whether other daemons can tell from a call's intent that the call is still running. */
export class Lease {
  #renewed: { readonly monotonicMs: number; readonly wallMs: number } | undefined;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs' | 'nowMs'>) {}

  /** The monotonic clock stops while a machine is suspended, and the wall clock can be set back, so both must agree. */
  get isHeld(): boolean {
    const { clock } = this;
    if (this.#renewed === undefined) return false;
    const { monotonicMs, wallMs } = this.#renewed;
    return Math.max(clock.monotonicMs() - monotonicMs, clock.nowMs() - wallMs) <= heldMs;
  }

  /** The lease counts from the start of the write, because the store may date the intent at any moment after that. */
  async renew(write: () => Promise<unknown>): Promise<void> {
    const started = { monotonicMs: this.clock.monotonicMs(), wallMs: this.clock.nowMs() };
    await write();
    if (started.monotonicMs >= (this.#renewed?.monotonicMs ?? -Infinity)) this.#renewed = started;
  }
}
