/** Says when the next item may begin. */
interface Turns {
  turn(): Promise<void>;
}

/**
 * Runs `work` over `items`, at most `limit` at once. After the first error no further item is begun, those under
 * way are waited for, and the first error is thrown: nothing of a failed batch goes on behind its caller's back.
 *
 * @param turns only the next item waits for its turn, so that a small batch doesn't queue behind hundreds of a large one.
 */
export async function eachLimit<T>(
  items: Iterable<T> | AsyncIterable<T>,
  limit: number,
  work: (item: T, index: number) => Promise<unknown>,
  turns?: Turns,
): Promise<void> {
  const iterator = Symbol.asyncIterator in items ? items[Symbol.asyncIterator]() : items[Symbol.iterator]();
  const running = new Running();
  try {
    for (let index = 0; !running.hasFailed(); index++) {
      const next = iterator.next();
      const taken = next instanceof Promise ? await next : next;
      if (taken.done === true) break;
      if (turns !== undefined) await turns.turn();
      if (running.hasFailed()) break;
      running.add(work(taken.value, index));
      while (running.count >= Math.max(1, limit)) await running.nextEnd();
    }
  } catch (error) {
    running.failure ??= { error };
  }
  while (running.count > 0) await running.nextEnd();

  if (running.failure === undefined) return;
  if (Symbol.asyncIterator in items) await iterator.return?.();
  throw running.failure.error;
}

/** The work of a batch that is under way, and its first error. */
class Running {
  count = 0;
  failure: { readonly error: unknown } | undefined;
  #wake: (() => void) | undefined;

  hasFailed(): boolean {
    return this.failure !== undefined;
  }

  add(work: Promise<unknown>): void {
    work.then(this.#ended, this.#failed);
    this.count++;
  }

  /** For one caller at a time. */
  nextEnd(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  readonly #ended = (): void => {
    this.count--;
    this.#wake?.();
  };

  readonly #failed = (error: unknown): void => {
    this.failure ??= { error };
    this.#ended();
  };
}

/** {@link eachLimit}, with the results in the order of the items: for few enough to be held. */
export async function mapLimit<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  limit: number,
  work: (item: T, index: number) => Promise<R>,
  turns?: Turns,
): Promise<R[]> {
  const results: R[] = [];
  const keep = async (item: T, index: number): Promise<void> => {
    results[index] = await work(item, index);
  };
  await eachLimit(items, limit, keep, turns);
  return results;
}

/** {@link eachLimit}, where `take` is given the results in the order of the items, each as soon as those before it are there. */
export async function eachInOrder<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  limit: number,
  work: (item: T) => Promise<R>,
  take: (result: R) => void,
): Promise<void> {
  const early = new Map<number, R>();
  let next = 0;
  await eachLimit(items, limit, async (item, index) => {
    early.set(index, await work(item));
    for (; early.has(next); next++) {
      take(early.get(next) as R);
      early.delete(next);
    }
  });
}

/** Both, or the first error once both have come to an end: nothing goes on behind the caller's back. */
export async function allDone<A, B>(a: A | Promise<A>, b: B | Promise<B>): Promise<[A, B]> {
  await Promise.allSettled([a, b]);
  return Promise.all([a, b]);
}
