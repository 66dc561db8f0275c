import { expect, it, vi } from 'vitest';
import { MemoryObjectStore } from '../../../../src/adapters/memory/memory-object-store.js';
import { text, withUpload } from '../../../../src/adapters/probe/probe-basics.js';

it('a probe that is cancelled while its upload starts leaves no upload open', async () => {
  const store = new MemoryObjectStore({ buckets: ['b'] });
  const controller = new AbortController();
  const initiate = store.initiate.bind(store);
  vi.spyOn(store, 'initiate').mockImplementation(async (object, options, call) => {
    const uploadId = await initiate(object, options, call);
    controller.abort();
    call?.signal?.throwIfAborted();
    return uploadId;
  });
  const call = { signal: controller.signal };
  const probe = withUpload(store, { bucket: 'b', key: 'k' }, call, (upload) =>
    store.uploadPart(upload, 1, text, call),
  );
  await expect(probe).rejects.toThrow();
  expect(store.uploads()).toEqual([]);
});
