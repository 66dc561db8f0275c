import { expect, it } from 'vitest';
import { eachLimit } from '../../../src/app/support/map-limit.js';
import { CommitThrottle } from '../../../src/app/publication/commit-throttle.js';
import { settle, VirtualClock } from '../adapters/virtual-clock.js';

it('CommitThrottle starts four requests per event loop iteration, in arrival order', async () => {
  const clock = new VirtualClock();
  const throttle = new CommitThrottle(clock);
  const begun: number[] = [];
  const begin = async (number: number): Promise<void> => {
    await throttle.turn();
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

/** Runs a commit for one second while another call is answered every 50 ms, and returns the number of files sent. */
async function sentBesideCalls(clock: VirtualClock, throttle: CommitThrottle) {
  const sent = { files: 0 };
  void (async () => {
    for (; sent.files < 4_000; sent.files++) await throttle.turn();
  })();
  for (let calls = 0; calls < 20; calls++) {
    throttle.noteOtherCall();
    await clock.advance(50);
  }
  return sent;
}

it('by default, CommitThrottle does not slow down a job commit while the daemon serves other calls', async () => {
  const clock = new VirtualClock();
  expect((await sentBesideCalls(clock, new CommitThrottle(clock))).files).toBe(4_000);
});

it.each([100, 1_500])(
  'CommitThrottle limits a job commit to the configured %i files per second until other calls stop arriving',
  async (rate) => {
    const clock = new VirtualClock();
    const sent = await sentBesideCalls(clock, new CommitThrottle(clock, rate));
    expect(sent.files).toBeGreaterThanOrEqual(rate);
    expect(sent.files).toBeLessThanOrEqual(rate * 1.02 + 2);
    await clock.advance(300);
    expect(sent.files).toBe(4_000);
  },
);

it('CommitThrottle interleaves the requests of a small job commit with those of a large one that began earlier', async () => {
  const clock = new VirtualClock();
  const throttle = new CommitThrottle(clock);
  const begun = { large: 0, small: 0 };
  const batch = (name: keyof typeof begun, length: number) =>
    eachLimit(throttle.paced(Array.from({ length })), 256, () => new Promise(() => begun[name]++));
  void batch('large', 1_000);
  await settle();
  void batch('small', 4);
  await inNextTurns(clock, () => 0, 4);
  expect(begun).toEqual({ large: 16, small: 4 });
});

it('CommitThrottle does not rate-limit a job commit because of a single call that arrived just before it', async () => {
  const clock = new VirtualClock();
  const throttle = new CommitThrottle(clock, 200);
  throttle.noteOtherCall();
  let begun = 0;
  for (let count = 0; count < 100; count++) void throttle.turn().then(() => begun++);
  expect(await inNextTurns(clock, () => begun, 3)).toBe(12);
});
