import { describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { factTests } from '../../../src/adapters/probe/fact-tests.js';
import { Trial } from '../../../src/adapters/probe/trial.js';
import type { CompleteOptions } from '../../../src/ports/object-store.js';

const object = { bucket: 'lake', key: 't/part-0' };

/** Uploads one part, and returns the function that completes the upload. */
async function upload(
  store: MemoryObjectStore,
  text: string,
): Promise<(options?: CompleteOptions) => Promise<unknown>> {
  const ref = { ...object, uploadId: await store.initiate(object, { metadata: {} }) };
  const part = await store.uploadPart(ref, 1, Buffer.from(text));
  return (options = {}) => store.complete(ref, [part], options);
}

it.each([
  ['unversioned', true],
  [undefined, false],
] as const)(
  'the probe of a store with start order %s reports %s, and leaves nothing',
  async (startOrder, value) => {
    const store = new MemoryObjectStore({ buckets: ['lake'], startOrder });
    expect(await new Trial(store, object).run(factTests.ranksUploadsByStart)).toMatchObject({ value });
    expect([store.objects(), store.uploads()]).toEqual([[], []]);
  },
);

describe.each(['unversioned', 'versioned'] as const)(
  'the memory store with start order, %s',
  (startOrder) => {
    it('keeps the upload that began last', async () => {
      const store = new MemoryObjectStore({ buckets: ['lake'], startOrder });
      const [first, second, third] = [
        await upload(store, '1'),
        await upload(store, '2'),
        await upload(store, '3'),
      ];
      await second();
      await first();
      expect(String(store.peek(object)?.body)).toBe('2');
      await third();
      expect(String(store.peek(object)?.body)).toBe('3');
    });

    it('rejects a conditional Complete after a delete, and drops a plain one', async () => {
      const store = new MemoryObjectStore({ buckets: ['lake'], startOrder });
      await store.put(object, Buffer.from('old'), {});
      const complete = await upload(store, 'new');
      await store.delete(object, {});
      await expect(complete({ ifNoneMatch: '*' })).rejects.toMatchObject({ kind: 'conflict' });
      await complete();
      await complete();
      expect([store.objects(), store.uploads()]).toEqual([[], []]);
    });

    it('counts the delete of an absent key only in a versioned bucket', async () => {
      const store = new MemoryObjectStore({ buckets: ['lake'], startOrder });
      const complete = await upload(store, 'new');
      await store.deleteMany('lake', [object.key]);
      await complete();
      expect(store.objects()).toHaveLength(startOrder === 'versioned' ? 0 : 1);
    });
  },
);
