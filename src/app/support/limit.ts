import { Semaphore } from './semaphore.js';

/**
 * A concurrency limit that nested loops can share. As in {@link mapLimit}, no new work starts after the first
 * error. Work must not wait for other work under the same limit, or it can deadlock.
 */
export class Limit {
  readonly #slots: Semaphore;
  #failure: { readonly error: unknown } | undefined;

  constructor(slots: number) {
    this.#slots = new Semaphore(slots);
  }

  run<T>(work: () => Promise<T>): Promise<T> {
    return this.#slots.run(1, async () => {
      try {
        if (this.#failure !== undefined) throw this.#failure.error;
        return await work();
      } catch (error) {
        this.#failure ??= { error };
        throw error;
      }
    });
  }
}
