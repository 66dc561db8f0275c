import { expect, it, vi } from 'vitest';
import { MemoryObjectStore } from '../../../../src/adapters/memory/memory-object-store.js';
import { Trial } from '../../../../src/adapters/probe/trial.js';

it('a probe aborts its upload on a store that needs ten seconds per abort', async () => {
  const store = new MemoryObjectStore({ buckets: ['b'] });
  const abort = store.abort.bind(store);
  vi.spyOn(store, 'abort').mockImplementation((upload, call) =>
    (call?.withinMs ?? Infinity) < 10_000 ? Promise.reject(new Error('timeout')) : abort(upload),
  );
  const trial = (): Trial => new Trial(store, { bucket: 'b', key: 'k' });
  await trial().run(async (t) => t.part(await t.open()));
  expect(store.uploads()).toEqual([]);

  vi.spyOn(store, 'uploadPart').mockRejectedValue(new Error('refused'));
  await expect(trial().run((t) => t.upload())).rejects.toThrow('refused');
  expect(store.uploads()).toEqual([]);
});
