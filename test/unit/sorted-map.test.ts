import { expect, it } from 'vitest';
import { SortedMap } from '../../src/adapters/memory/sorted-map.js';
import fc from '../support/fast-check.js';

it('SortedMap behaves like a Map with sorted keys', () => {
  const key = fc.string({ unit: 'binary', maxLength: 3 });
  const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));
  const model = (steps: [string, boolean][], from: string): void => {
    const [map, wanted] = [new SortedMap<number>(), new Map<string, number>()];
    steps.forEach(([name, adds], i) => {
      if (adds) map.set(name, i);
      else map.delete(name);
      if (adds) wanted.set(name, i);
      else wanted.delete(name);
    });
    const names = [...wanted.keys()].filter((name) => byBytes(name, from) >= 0).sort(byBytes);
    expect([...map.entriesFrom(from)]).toEqual(names.map((name) => [name, wanted.get(name)]));
    expect(map.size).toBe(wanted.size);
  };
  const step = fc.tuple(key, fc.boolean());
  fc.assert(fc.property(fc.array(step, { maxLength: 2000, size: 'max' }), key, model), { numRuns: 30 });
  // Use more keys than fit in one block of the SortedMap.
  model(
    Array.from({ length: 5000 }, (_, i) => [String((i * 7919) % 5000), true]),
    '3',
  );
});
