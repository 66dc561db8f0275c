import { expect, it } from 'vitest';
import { eventually } from '../support/eventually.js';
import { requireNoRunningPoll } from '../support/running-polls.js';

it.each<[string, (isDone: () => boolean) => Promise<void>]>([
  ['expect.poll', (isDone) => expect.poll(isDone).toBe(true)],
  ['a negated expect.poll', (isDone) => expect.poll(isDone).not.toBe(false)],
  ['eventually', (isDone) => eventually(() => expect(isDone()).toBe(true))],
])('%s fails its test only if it is still running at the end', async (_, poll) => {
  await poll(() => true);
  expect(requireNoRunningPoll).not.toThrow();

  let isDone = false;
  const stray = poll(() => isDone);
  expect(requireNoRunningPoll).toThrow(/still running/);
  isDone = true;
  await stray;
});

it('a tracked poll still fails if its state never comes', async () => {
  await expect(expect.poll(() => 1, { timeout: 1 }).toBe(2)).rejects.toThrow(/expected 1 to be 2/);
});
