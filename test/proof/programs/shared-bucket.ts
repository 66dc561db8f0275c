import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { SeededRandom } from '../seeded-random.js';
import { VirtualTime } from '../virtual-clock.js';
import { bucket, Hung } from '../world.js';

export const dayMs = 86_400_000;

/** A bucket in virtual time, which several programs use. */
export class SharedBucket {
  readonly time = new VirtualTime();
  readonly random: SeededRandom;
  readonly memory = new MemoryObjectStore({
    buckets: [bucket],
    clock: { nowMs: () => this.time.nowMs },
    capabilities: { minPartBytes: 1 },
  });

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  pass(ms: number): Promise<undefined> {
    return new Promise((resolve) => this.time.add(this.time.nowMs + ms, () => resolve(undefined)));
  }

  /** Advances the time whenever nothing is runnable, until the work has ended. */
  async settle<T>(work: Promise<T>): Promise<T> {
    const state = { isDone: false };
    const mark = (): void => void (state.isDone = true);
    work.then(mark, mark);
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve));
      if (state.isDone) return work;
      if (!this.time.advance()) throw new Hung('the simulation is deadlocked');
    }
  }
}
