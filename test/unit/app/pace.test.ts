import { expect, it } from 'vitest';
import { eachLimit } from '../../../src/app/support/map-limit.js';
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

/** How many requests begin in the next turns, while no time passes. */
async function inNextTurns(clock: VirtualClock, begun: () => number, turns: number): Promise<number> {
  await settle();
  const before = begun();
  for (let turn = 0; turn < turns; turn++) {
    clock.turn();
    await settle();
  }
  return begun() - before;
}

it.each([100, 1_500, 3_000, 20_000])('sends %i requests a second while calls keep coming', async (rate) => {
  const clock = new VirtualClock();
  const pace = new Pace(clock, rate);
  let begun = 0;
  for (let count = 0; count < 2 * rate; count++) void pace.turn().then(() => begun++);
  for (let calls = 0; calls < 20; calls++) {
    pace.giveWay();
    await clock.advance(50);
  }
  // It is ahead by two turns before the first rest, by the rest that it is taking, and by the 4 ms that it may make up.
  expect(begun).toBeGreaterThanOrEqual(rate);
  expect(begun).toBeLessThanOrEqual(rate + 8 + (16 * rate) / 1_000);
});

it('saves rests up until they are 10 ms, and not the time in which nothing was sent', async () => {
  const clock = new VirtualClock();
  const pace = new Pace(clock, 1_000);
  await pace.turn();
  pace.giveWay();
  clock.turn();
  await pace.turn();
  await clock.advance(80);
  let begun = 0;
  for (let count = 0; count < 100; count++) void pace.turn().then(() => begun++);
  await clock.advance(11);
  expect(begun).toBe(16);
  await clock.advance(1);
  expect(begun).toBe(28);
});

it('rests between turns until calls have ceased for 100 ms', async () => {
  const clock = new VirtualClock();
  const pace = new Pace(clock, 200);
  let begun = 0;
  for (let count = 0; count < 1_000; count++) void pace.turn().then(() => begun++);
  pace.giveWay();
  // The one that was awaited already.
  expect(await inNextTurns(clock, () => begun, 3)).toBe(4);
  await clock.advance(50);
  expect(begun).toBe(8 + 2 * 4);
  pace.giveWay();
  await clock.advance(100);
  expect(begun).toBe(8 + 7 * 4);
  await clock.advance(10);
  expect(begun).toBe(1_000);
});

it('begins nothing for 3 ms after a call has arrived', async () => {
  const clock = new VirtualClock();
  const pace = new Pace(clock, 4_000);
  await pace.turn();
  pace.giveWay();
  let begun = 0;
  for (let count = 0; count < 100; count++) void pace.turn().then(() => begun++);
  expect(await inNextTurns(clock, () => begun, 5)).toBe(20);
  pace.makeRoom();
  expect(await inNextTurns(clock, () => begun, 5)).toBe(0);
  await clock.advance(2);
  expect(begun).toBe(23);
  await clock.advance(1);
  expect(begun).toBeGreaterThan(23);
});

it.each([100, 1_000, 20_000])('keeps a rate of %i where a call arrives every millisecond', async (rate) => {
  const clock = new VirtualClock();
  const pace = new Pace(clock, rate);
  let begun = 0;
  for (let count = 0; count < rate; count++) void pace.turn().then(() => begun++);
  for (let calls = 0; calls < 500; calls++) {
    pace.makeRoom();
    pace.giveWay();
    await clock.advance(1);
  }
  expect(Math.abs(begun - rate / 2)).toBeLessThanOrEqual(8 + (14 * rate) / 1_000);
});

it('has a small batch take turns with a large one that began before it', async () => {
  const clock = new VirtualClock();
  const pace = new Pace(clock);
  const begun = { large: 0, small: 0 };
  const batch = (name: keyof typeof begun, length: number) =>
    eachLimit(Array.from({ length }), 256, () => new Promise(() => begun[name]++), pace);
  void batch('large', 1_000);
  await settle();
  void batch('small', 4);
  await inNextTurns(clock, () => 0, 4);
  expect(begun).toEqual({ large: 16, small: 4 });
});

it('does not rest for the last call before a commit', async () => {
  const clock = new VirtualClock();
  const pace = new Pace(clock, 200);
  pace.makeRoom();
  pace.giveWay();
  let begun = 0;
  for (let count = 0; count < 100; count++) void pace.turn().then(() => begun++);
  expect(await inNextTurns(clock, () => begun, 3)).toBe(12);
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
