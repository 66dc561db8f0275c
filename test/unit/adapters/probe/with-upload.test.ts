import { expect, it, vi } from 'vitest';
import { MemoryObjectStore } from '../../../../src/adapters/memory/memory-object-store.js';
import { writeParts } from '../../../../src/adapters/probe/capability-probes.js';
import { text, withUpload } from '../../../../src/adapters/probe/probe-basics.js';

it('a probe aborts its upload on a store that needs ten seconds per abort', async () => {
  const store = new MemoryObjectStore({ buckets: ['b'] });
  const abort = store.abort.bind(store);
  vi.spyOn(store, 'abort').mockImplementation((upload, call) =>
    (call?.withinMs ?? Infinity) < 10_000 ? Promise.reject(new Error('timeout')) : abort(upload),
  );
  await withUpload(store, { bucket: 'b', key: 'k' }, undefined, (upload) =>
    store.uploadPart(upload, 1, text),
  );
  expect(store.uploads()).toEqual([]);

  vi.spyOn(store, 'uploadPart').mockRejectedValue(new Error('refused'));
  await expect(writeParts(store, { bucket: 'b', key: 'k' }, [text], {})).rejects.toThrow('refused');
  expect(store.uploads()).toEqual([]);
});
