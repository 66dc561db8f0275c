import { expect, it, vi } from 'vitest';
import { Pace } from '../../../src/app/support/pace.js';
import { settle, VirtualClock } from '../adapters/virtual-clock.js';

it('has few begin in each turn of the event loop, in the order in which they came', async () => {
  const clock = new VirtualClock();
  const pace = new Pace(clock);
  const begun: number[] = [];
  const begin = async (number: number): Promise<void> => {
    await pace.turn();
    begun.push(number);
  };
  for (let number = 0; number < 9; number++) void begin(number);
  await settle();
  expect(begun).toEqual([0, 1, 2, 3]);

  clock.turn();
  await settle();
  expect(begun).toHaveLength(8);
  void begin(9);
  await settle();
  expect(begun).toHaveLength(8);

  clock.turn();
  await settle();
  expect(begun).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);

  clock.turn();
  expect(clock.sleeping).toBe(0);
  void begin(10);
  await settle();
  expect(begun).toHaveLength(11);
});

it('after a call rests once, makes up for it, and has one begin in each turn until calls have ceased', async () => {
  const clock = new VirtualClock();
  const pace = new Pace(clock);
  let begun = 0;
  for (let count = 0; count < 1_000; count++) void pace.turn().then(() => begun++);
  const inNextTurn = async () => {
    await settle();
    begun = 0;
    clock.turn();
    await settle();
    return begun;
  };
  let laterMs = 0;
  clock.monotonicMs = () => laterMs;
  const after = vi.spyOn(clock, 'after');
  pace.giveWay();
  expect(await inNextTurn()).toBe(0);
  const [ms, wake] = after.mock.lastCall!;
  expect(ms).toBe(1);
  wake();
  await settle();
  expect(begun).toBe(4);
  expect([await inNextTurn(), await inNextTurn()]).toEqual([1, 1]);
  laterMs = 100;
  expect(await inNextTurn()).toBe(4);
});

it('does as many pieces of work in a turn as fit, and goes on after one that fails', async () => {
  const clock = new VirtualClock();
  let done = 0;
  clock.monotonicMs = () => done / 4;
  const pace = new Pace(clock);
  const work = () => {
    if (++done === 3) throw new Error('unreadable');
  };
  const all = Promise.allSettled(Array.from({ length: 5 }, () => pace.run(work)));
  for (const expected of [2, 4, 5]) {
    await settle();
    expect(done).toBe(expected);
    clock.turn();
  }
  expect((await all).filter(({ status }) => status === 'rejected')).toHaveLength(1);
});
