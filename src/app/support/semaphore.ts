/**
 * Units that calls share, such as bytes of memory. Requests are granted in order, so small ones cannot starve
 * a large one.
 */
export class Semaphore {
  readonly #waiting: { readonly units: number; readonly begin: () => void }[] = [];

  constructor(private free: number) {}

  /** The number of calls that are waiting. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** @param units must not exceed the total, or the call waits forever. */
  async run<T>(units: number, work: () => Promise<T>): Promise<T> {
    if (this.#waiting.length === 0 && units <= this.free) this.free -= units;
    else await new Promise<void>((begin) => this.#waiting.push({ units, begin }));
    try {
      return await work();
    } finally {
      this.free += units;
      this.#admit();
    }
  }

  /** Like {@link run}, but returns a function that frees the units. Only its first call has an effect. */
  reserve(units: number): Promise<() => void> {
    return new Promise((grant) => void this.run(units, () => new Promise<void>((release) => grant(release))));
  }

  #admit(): void {
    for (let [next] = this.#waiting; next !== undefined && next.units <= this.free; [next] = this.#waiting) {
      this.#waiting.shift();
      this.free -= next.units;
      next.begin();
    }
  }
}
