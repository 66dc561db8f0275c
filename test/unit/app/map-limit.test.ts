import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { SingleFlight } from '../../../src/app/support/single-flight.js';
import { Limit } from '../../../src/app/support/limit.js';
import { allDone, eachInOrder, mapLimit } from '../../../src/app/support/map-limit.js';
import { VirtualClock } from '../adapters/virtual-clock.js';

/** Takes `count` turns of the event loop. */
async function turns(count: number): Promise<void> {
  for (let done = 0; done < count; done++) await turn();
}

describe('mapLimit', () => {
  it('mapLimit returns results in item order and respects the concurrency limit', async () => {
    let running = 0;
    let most = 0;
    const results = await mapLimit([5, 1, 4, 2, 3], 2, async (item) => {
      most = Math.max(most, ++running);
      await turns(item);
      running--;
      return item * 10;
    });
    expect(results).toEqual([50, 10, 40, 20, 30]);
    expect(most).toBe(2);
  });

  it('after the first error, mapLimit starts no more items and throws once the running items finish', async () => {
    const begun: number[] = [];
    let over = 0;
    const failing = mapLimit([1, 2, 3, 4, 5, 6], 2, async (item) => {
      begun.push(item);
      await turns(item === 1 ? 5 : 20);
      over++;
      if (item <= 2) throw new Error(`no ${item}`);
    });
    await expect(failing).rejects.toThrow('no 1');
    expect([begun, over]).toEqual([[1, 2], 2]);
  });

  it('after an error, mapLimit closes the input iterator and does not start the item that it was waiting for', async () => {
    const begun: number[] = [];
    let isClosed = false;
    async function* source(): AsyncGenerator<number> {
      try {
        yield 1;
        fail();
        await turn();
        yield* [2, 3];
      } finally {
        isClosed = true;
      }
    }
    let fail = (): void => undefined;
    const work = (item: number): Promise<void> => {
      begun.push(item);
      return new Promise((_, reject) => (fail = () => reject(new Error(`no ${item}`))));
    };
    await expect(mapLimit(source(), 4, work)).rejects.toThrow('no 1');
    expect([begun, isClosed]).toEqual([[1], true]);
  });

  it('mapLimit waits for running items to finish if the input iterator throws', async () => {
    let isOver = false;
    function* broken(): Generator<number> {
      yield 5;
      throw new Error('source');
    }
    const work = async (count: number): Promise<void> => {
      await turns(count);
      isOver = true;
    };
    await expect(mapLimit(broken(), 4, work)).rejects.toThrow('source');
    expect(isOver).toBe(true);
  });

  it('mapLimit accepts an empty input, and propagates the error of an async iterator', async () => {
    expect(await mapLimit([], 4, () => Promise.resolve(1))).toEqual([]);
    async function* broken(): AsyncGenerator<number> {
      yield 1;
      await turn();
      throw new Error('source');
    }
    await expect(mapLimit(broken(), 4, (item) => Promise.resolve(item))).rejects.toThrow('source');
  });
});

describe('eachInOrder', () => {
  it('eachInOrder delivers results in item order, each as soon as all earlier ones are ready', async () => {
    const clock = new VirtualClock();
    const seen: string[] = [];
    const work = async (item: number): Promise<number | undefined> => {
      await clock.sleep(item);
      seen.push(`done ${item}`);
      return item === 1 ? undefined : item;
    };
    const done = eachInOrder([20, 1, 40, 2], 4, work, (result) => seen.push(`took ${result}`));
    await clock.advance(40);
    await done;
    expect(seen).toEqual([
      'done 1',
      'done 2',
      'done 20',
      'took 20',
      'took undefined',
      'done 40',
      'took 40',
      'took 2',
    ]);
  });

  it('eachInOrder delivers no results after a failed item', async () => {
    const taken: number[] = [];
    const work = async (item: number): Promise<number> => {
      if (item === 2) throw new Error('no 2');
      return item;
    };
    await expect(eachInOrder([1, 2, 3], 3, work, (item) => taken.push(item))).rejects.toThrow('no 2');
    expect(taken).toEqual([1]);
  });
});

describe('Limit', () => {
  it('nested loops that share a Limit stay within one concurrency limit', async () => {
    const limit = new Limit(3);
    let [running, most] = [0, 0];
    const work = async (item: number): Promise<number> => {
      most = Math.max(most, ++running);
      await turn();
      running--;
      return item;
    };
    const results = await mapLimit([1, 2, 3, 4], 3, async (item) => {
      await limit.run(() => work(item));
      return mapLimit([1, 2, 3, 4], 3, (inner) => limit.run(() => work(item * inner)));
    });
    expect(results[3]).toEqual([4, 8, 12, 16]);
    expect(most).toBe(3);
  });

  it('Limit starts no queued work after a failure', async () => {
    const limit = new Limit(1);
    const begun: number[] = [];
    const works = [1, 2, 3].map((item) =>
      limit.run(async () => {
        begun.push(item);
        await turn();
        throw new Error(`no ${item}`);
      }),
    );
    expect(await Promise.allSettled(works)).toMatchObject(works.map(() => ({ reason: { message: 'no 1' } })));
    expect(begun).toEqual([1]);
  });
});

describe('SingleFlight', () => {
  it('SingleFlight shares one execution, even a failing one, among concurrent calls, and runs again for later calls', async () => {
    const joined = new SingleFlight();
    let runs = 0;
    const work = async (): Promise<number> => {
      await turn();
      if (++runs === 1) throw new Error('first');
      return runs;
    };
    const both = await Promise.allSettled([joined.run('a', work), joined.run('a', work)]);
    expect(both.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
    expect(
      await Promise.all([joined.run('a', work), joined.run('a', work), joined.run('b', work)]),
    ).toHaveLength(3);
    expect(runs).toBe(3);
  });
});

describe('allDone', () => {
  it('allDone returns the results of both promises', async () => {
    expect(await allDone(1, Promise.resolve('a'))).toEqual([1, 'a']);
  });

  it('allDone rejects with the first error only after the other promise has settled', async () => {
    let end = (): void => undefined;
    const slow = new Promise<void>((resolve) => (end = resolve));
    let isOver = false;
    const both = allDone(Promise.reject(new Error('first')), slow).catch((error: unknown) => {
      isOver = true;
      return error;
    });
    await new Promise((resolve) => setImmediate(resolve));
    expect(isOver).toBe(false);
    end();
    expect(await both).toMatchObject({ message: 'first' });
  });
});
