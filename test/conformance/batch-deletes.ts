import { describe, expect } from 'vitest';
import { factTests } from '../../src/adapters/probe/fact-tests.js';
import { Trial } from '../../src/adapters/probe/trial.js';
import { deletesInBatches, type KeyAndEtag, type ObjectRef } from '../../src/ports/object-store.js';
import { bytes, expectKind } from './expectations.js';
import type { SuiteContext } from './suite-context.js';

/** Tests for signed batch deletes with an ETag per object. */
export function batchDeletes(t: SuiteContext): void {
  const { capabilities, check, place, textOf } = t;

  const written = async (object: ObjectRef): Promise<ObjectRef & KeyAndEtag> => ({
    ...object,
    ...(await t.store.put(object, bytes('old'), {})),
  });
  const send = async (objects: readonly KeyAndEtag[]): Promise<string[]> => {
    const prepared = await t.store.prepareDeleteMany(t.running.bucket, objects, 30);
    return [...(await t.store.sendDeleteMany(prepared))].sort();
  };

  describe('batch deletes with ETags', () => {
    if (!capabilities.conditionalDeleteMany || !capabilities.presign) {
      check(
        'prepareDeleteMany: fails as unsupported if the store has no conditional batch delete',
        async () => {
          await expectKind(send([{ ...place()('a'), etag: '"x"' }]), 'unsupported');
        },
      );
    }
    check(
      'sendDeleteMany: the capability probe detects whether the store checks ETags in a batch delete',
      async () => {
        const probed = await new Trial(t.store, place()('a')).run(factTests.conditionalDeleteMany);
        expect(probed.value, probed.seen).toBe(deletesInBatches(capabilities));
      },
    );
    if (!deletesInBatches(capabilities)) return;

    check('sendDeleteMany: deletes the unchanged objects and keeps a changed one', async () => {
      const at = place();
      const [first, changed, last] = [await written(at('a')), await written(at('b')), await written(at('c'))];
      const prepared = await t.store.prepareDeleteMany(t.running.bucket, [first, changed, last], 30);
      await t.store.put(changed, bytes('new'), {});
      expect(await t.store.sendDeleteMany(prepared)).toEqual(new Set([first.key, last.key]));
      expect((await t.listAll(at('').key)).keys).toEqual([changed.key]);
      await expect(textOf(changed)).resolves.toBe('new');
    });

    check('sendDeleteMany: deletes a multipart object using the ETag that a listing returned', async () => {
      const at = place();
      await t.completed(at('a'));
      const { objects } = await t.store.list(t.running.bucket, at('').key, {});
      expect(await send(objects)).toEqual([at('a').key]);
      expect(await t.store.head(at('a'))).toBeUndefined();
    });

    check('sendDeleteMany: a missing object does not stop the batch', async () => {
      const at = place();
      const present = await written(at('b'));
      expect(await send([{ ...present, key: at('a').key }, present])).toContain(present.key);
      expect(await t.store.head(present)).toBeUndefined();
    });

    check('sendDeleteMany: an empty ETag does not make the delete unconditional', async () => {
      const object = await written(place()('a'));
      expect(await send([{ ...object, etag: '' }])).toEqual([]);
      await expect(textOf(object)).resolves.toBe('old');
    });

    check('sendDeleteMany: handles keys with special characters', async () => {
      const object = await written(place()(`a b+c%41'"<&amp;>(é😀)`));
      expect(await send([object])).toEqual([object.key]);
      expect(await t.store.head(object)).toBeUndefined();
    });

    check('sendDeleteMany: never deletes the wrong object if XML encoding alters a key', async () => {
      const at = place();
      const [bystander, doomed] = [await written(at('a')), await written(at('b'))];
      const odd = ['a ', 'a\r', 'a\u0001'].map((name) => ({ ...at(name), etag: bystander.etag }));
      const gone = await send([...odd, doomed]);
      expect(gone).toContain(doomed.key);
      expect(gone).not.toContain(bystander.key);
      expect((await t.listAll(at('').key)).keys).toEqual([bystander.key]);
    });
  });
}
