import { describe, expect } from 'vitest';
import { bytes, expectKind } from './expectations.js';
import type { SuiteContext } from './suite-context.js';

/** Tests for PUTs and DELETEs that are signed first and sent later. */
export function fencedRequests(t: SuiteContext): void {
  const { capabilities, check, place, textOf } = t;

  describe('requests that are signed first and sent later', () => {
    if (!capabilities.presign) {
      check('preparePut: fails as unsupported if the store does not support presigned requests', async () => {
        await expectKind(t.store.preparePut(place()('a'), {}, 30), 'unsupported');
        await expectKind(t.store.prepareDelete(place()('a'), {}, 30), 'unsupported');
      });
      return;
    }

    check('sendPut: a presigned PUT stores the body, content type and metadata', async () => {
      const object = place()("a b+c%41'(é😀)");
      const options = { contentType: 'text/plain', metadata: { 'commitbridge-id': 'abc' } };
      const prepared = await t.store.preparePut(object, { ...options, knownBody: bytes('inline') }, 30);
      expect(await t.store.head(object)).toBeUndefined();
      const { etag } = await t.store.sendPut(prepared, bytes('inline'));
      await expect(textOf(object)).resolves.toBe('inline');
      const head = await t.store.head(object);
      expect(head?.metadata['commitbridge-id']).toBe('abc');
      expect(head?.etag.replaceAll('"', '')).toBe(etag.replaceAll('"', ''));
    });

    check('sendPut: writes an empty object', async () => {
      const object = place()('a');
      await t.store.sendPut(
        await t.store.preparePut(object, { knownBody: new Uint8Array() }, 30),
        new Uint8Array(),
      );
      await expect(t.store.head(object)).resolves.toMatchObject({ sizeBytes: 0 });
    });

    check('sendDelete: removes the object, and succeeds if it is already gone', async () => {
      const object = place()("a b+c%41'(é😀)");
      await t.store.put(object, bytes('old'), {});
      const prepared = await t.store.prepareDelete(object, {}, 30);
      await expect(textOf(object)).resolves.toBe('old');
      await t.store.sendDelete(prepared);
      expect(await t.store.head(object)).toBeUndefined();
      await t.store.sendDelete(await t.store.prepareDelete(object, {}, 30));
    });

    if (capabilities.conditionalDelete) {
      check('sendDelete: a DELETE with If-Match keeps an object whose ETag differs', async () => {
        const object = place()('a');
        const { etag } = await t.store.put(object, bytes('first'), {});
        const prepared = await t.store.prepareDelete(object, { ifMatch: etag }, 30);
        const right = await t.store.put(object, bytes('second'), {});
        await expectKind(t.store.sendDelete(prepared), 'precondition-failed');
        await expect(textOf(object)).resolves.toBe('second');
        await t.store.sendDelete(await t.store.prepareDelete(object, { ifMatch: right.etag }, 30));
        expect(await t.store.head(object)).toBeUndefined();
      });
    } else {
      check(
        'prepareDelete: If-Match fails as unsupported if the store has no conditional DELETE',
        async () => {
          await expectKind(t.store.prepareDelete(place()('a'), { ifMatch: '"x"' }, 30), 'unsupported');
        },
      );
    }

    if (!capabilities.conditionalPut) return;

    check('sendPut: a PUT with If-None-Match fails if the key already exists', async () => {
      const object = place()('a');
      const prepared = await t.store.preparePut(object, { ifNoneMatch: '*', knownBody: bytes('second') }, 30);
      await t.store.put(object, bytes('first'), {});
      await expectKind(t.store.sendPut(prepared, bytes('second')), 'precondition-failed');
      await expect(textOf(object)).resolves.toBe('first');
    });

    if (!capabilities.conditionalOverwrite) {
      check(
        'preparePut: If-Match fails as unsupported if the store cannot overwrite conditionally',
        async () => {
          await expectKind(t.store.preparePut(place()('a'), { ifMatch: '"x"' }, 30), 'unsupported');
        },
      );
      return;
    }

    check('sendPut: if-match rejects a wrong ETag and accepts the right one', async () => {
      const object = place()('a');
      const { etag } = await t.store.put(object, bytes('first'), {});
      const right = await t.store.preparePut(object, { ifMatch: etag, knownBody: bytes('right') }, 30);
      const wrong = await t.store.preparePut(
        object,
        { knownBody: bytes('wrong'), ifMatch: '"0123456789abcdef0123456789abcdef"' },
        30,
      );
      await expectKind(t.store.sendPut(wrong, bytes('wrong')), 'precondition-failed');
      await t.store.sendPut(right, bytes('right'));
      await expect(textOf(object)).resolves.toBe('right');
    });
  });
}
