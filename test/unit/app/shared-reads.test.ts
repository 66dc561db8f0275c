import { expect, it, vi } from 'vitest';
import { SharedReads } from '../../../src/app/support/shared-reads.js';

function setUp() {
  const clock = { ms: 0, monotonicMs: (): number => clock.ms };
  const reads = new SharedReads<string>(clock);
  const fetch = vi.fn<() => Promise<string>>();
  return { clock, fetch, read: () => reads.read('key', fetch, (value) => value === 'final') };
}

it('a final value is read once, and is forgotten after a while', async () => {
  const { clock, fetch, read } = setUp();
  fetch.mockResolvedValue('final');
  expect([...(await Promise.all([read(), read()])), await read()]).toEqual(['final', 'final', 'final']);
  expect(fetch).toHaveBeenCalledTimes(1);
  clock.ms = 60_000;
  await read();
  expect(fetch).toHaveBeenCalledTimes(2);
});

it('a value that may change is shared only by the calls that began before its read', async () => {
  const { fetch, read } = setUp();
  fetch.mockResolvedValueOnce('first').mockResolvedValueOnce('second').mockResolvedValueOnce('third');
  expect(await Promise.all([read(), read(), read()])).toEqual(['first', 'second', 'second']);
  expect(await read()).toBe('third');
});

it('a failed read does not fail a later call', async () => {
  const { fetch, read } = setUp();
  fetch.mockRejectedValueOnce(new Error('down')).mockResolvedValue('final');
  expect(await Promise.all([read().catch(String), read()])).toEqual(['Error: down', 'final']);
});
