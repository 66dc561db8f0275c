import type { Clock } from '../../ports/clock.js';
import type { Findings } from './facts.js';

/** What the probes of engines with the same settings and credentials have found. */
export interface ProbeMemory {
  /** The findings by the name of the store. */
  readonly stores: Map<string, Findings>;
  /** The tests of `OutputProbe` that have passed. */
  readonly outputs: Set<string>;
}

/** This is short, because the memory also covers permissions and the settings of buckets. */
const lifeMs = 300_000;

/** Lets a process that builds an engine for each job probe once, as a daemon does. */
export class RecentProbes {
  readonly #memories = new Map<string, ProbeMemory & { readonly sinceMs: number }>();

  constructor(private readonly clock: Pick<Clock, 'nowMs'>) {}

  of(settings: string): ProbeMemory {
    // A monotonic clock may stop while the process is suspended.
    const nowMs = this.clock.nowMs();
    for (const [key, { sinceMs }] of this.#memories)
      if (Math.abs(nowMs - sinceMs) >= lifeMs) this.#memories.delete(key);
    const memory = this.#memories.get(settings) ?? { sinceMs: nowMs, stores: new Map(), outputs: new Set() };
    this.#memories.set(settings, memory);
    return memory;
  }
}
