/**
 * A memory budget that calls share. Requests are granted in order, so small ones cannot starve a large one.
 */
export class MemoryBudget {
  readonly #waiting: { readonly bytes: number; readonly begin: () => void }[] = [];

  constructor(private freeBytes: number) {}

  /** The number of calls that are waiting for memory. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** @param bytes must not exceed the whole budget, or the call waits forever. */
  async run<T>(bytes: number, work: () => Promise<T>): Promise<T> {
    await new Promise<void>((begin) => {
      this.#waiting.push({ bytes, begin });
      this.#admit();
    });
    try {
      return await work();
    } finally {
      this.freeBytes += bytes;
      this.#admit();
    }
  }

  /** Like {@link run}, but returns a function that frees the bytes. Only its first call has an effect. */
  reserve(bytes: number): Promise<() => void> {
    return new Promise((grant) => void this.run(bytes, () => new Promise<void>((release) => grant(release))));
  }

  #admit(): void {
    for (
      let [next] = this.#waiting;
      next !== undefined && next.bytes <= this.freeBytes;
      [next] = this.#waiting
    ) {
      this.#waiting.shift();
      this.freeBytes -= next.bytes;
      next.begin();
    }
  }
}
