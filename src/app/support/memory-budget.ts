/** Bytes that calls may hold together. They get them in the order in which they ask, so that a large one isn't passed for ever. */
export class MemoryBudget {
  readonly #waiting: { readonly bytes: number; readonly begin: () => void }[] = [];

  constructor(private freeBytes: number) {}

  /** Calls that wait for room. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** @param bytes no more than the whole budget. */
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
