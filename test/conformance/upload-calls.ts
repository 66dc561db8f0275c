import { randomBytes } from 'node:crypto';
import { describe, expect } from 'vitest';
import type { PartInfo } from '../../src/ports/object-store.js';
import { lazyBodyOf } from '../support/lazy-body.js';
import {
  bytes,
  expectKind,
  expectOneWinner,
  ignoreKinds,
  kindOf,
  otherId,
  read,
  times,
} from './expectations.js';
import type { SuiteContext } from './suite-context.js';

/** Tests for starting uploads, sending parts and completing uploads. */
export function uploadCalls(t: SuiteContext): void {
  const { capabilities, check, place, open, openWithPart, completed, textOf, listAll } = t;

  describe('initiate', () => {
    check('initiate: each call starts a separate multipart upload', async () => {
      const object = place()('a');
      const [first, second] = [await open(object), await open(object)];
      expect(first.uploadId).not.toBe(second.uploadId);
      await expect(t.store.abort(first)).resolves.toBe('aborted');
      await expect(t.store.listParts(second, {})).resolves.toEqual({ parts: [] });
    });

    check('initiate: no object is visible until the multipart upload is completed', async () => {
      const object = place()('a');
      await openWithPart(object);
      await expect(t.store.head(object)).resolves.toBeUndefined();
      await expect(t.store.get(object)).resolves.toBeUndefined();
      expect((await listAll(object.key)).keys).toEqual([]);
    });

    check('initiate: fails with key-too-long if the key exceeds the store’s length limit', async () => {
      const { key } = place()('');
      const long = {
        bucket: t.running.bucket,
        key: key + 'x'.repeat(capabilities.maxKeyBytes - key.length + 1),
      };
      await expectKind(t.store.initiate(long, {}), 'key-too-long');
      await expectKind(t.store.put(long, bytes('x'), {}), 'key-too-long');
    });

    check('initiate: the key length limit is measured in UTF-8 bytes', async () => {
      const { key } = place()('');
      const long = {
        bucket: t.running.bucket,
        key: key + '日'.repeat(Math.ceil(capabilities.maxKeyBytes / 3)),
      };
      await expectKind(t.store.initiate(long, {}), 'key-too-long');
    });

    check('initiate: a key as long as the limit works', async () => {
      const { key } = place()('');
      // The segments are long, because a hierarchical namespace also limits the depth of a key.
      const filler = `${'a'.repeat(49)}/`
        .repeat(capabilities.maxKeyBytes)
        .slice(0, capabilities.maxKeyBytes - key.length - 1);
      const object = { bucket: t.running.bucket, key: `${key}${filler}z` };
      await completed(object);
      await expect(textOf(object)).resolves.toBe('content');
    });

    check('initiate: an empty key is refused', async () => {
      await expectKind(t.store.initiate({ bucket: t.running.bucket, key: '' }, {}), 'invalid');
    });
  });

  describe('uploadPart', () => {
    check('uploadPart: the last part sent with a given number wins', async () => {
      const object = place()('a');
      const upload = await open(object);
      await t.store.uploadPart(upload, 1, bytes('first'));
      const second = await t.store.uploadPart(upload, 1, bytes('second'));
      expect((await t.store.listParts(upload, {})).parts).toHaveLength(1);
      await t.store.complete(upload, [second], {});
      await expect(textOf(object)).resolves.toBe('second');
    });

    check('uploadPart: returns the number, size and ETag of the part', async () => {
      const upload = await open(place()('a'));
      const part = await t.store.uploadPart(upload, 7, bytes('seven'));
      expect(part).toEqual({ partNumber: 7, sizeBytes: 5, etag: expect.stringMatching(/\S/) as string });
    });

    check('uploadPart: stores a lazy body, or is unsupported without the capability lazyParts', async () => {
      const object = place()('a');
      const upload = await open(object);
      const content = randomBytes(600_000);
      const sent = t.store.uploadPart(upload, 1, lazyBodyOf(content));
      if (t.store.capabilities.lazyParts !== true) return expectKind(sent, 'unsupported');
      await t.store.complete(upload, [await sent], {});
      expect(content.equals((await read(t.store, object)).body)).toBe(true);
    });

    check('uploadPart: no-such-upload after the abort', async () => {
      const upload = await open(place()('a'));
      await t.store.abort(upload);
      await expectKind(t.store.uploadPart(upload, 1, bytes('late')), 'no-such-upload');
    });

    check('uploadPart: no-such-upload after the Complete', async () => {
      const object = place()('a');
      const upload = await completed(object);
      await expectKind(t.store.uploadPart(upload, 1, bytes('late')), 'no-such-upload');
      await expect(textOf(object)).resolves.toBe('content');
    });

    check('uploadPart: fails with invalid-parts if the part number is out of range', async () => {
      const upload = await open(place()('a'));
      for (const partNumber of [0, -1, capabilities.maxParts + 1, 1.5]) {
        await expectKind(t.store.uploadPart(upload, partNumber, bytes('x')), 'invalid-parts');
      }
    });

    check('uploadPart: the caller may reuse its buffer after the call', async () => {
      const object = place()('a');
      const upload = await open(object);
      const body = Buffer.from('before');
      const part = await t.store.uploadPart(upload, 1, body);
      body.fill('x');
      await t.store.complete(upload, [part], {});
      await expect(textOf(object)).resolves.toBe('before');
    });
  });

  describe('complete', () => {
    check('complete: joins the parts in the order of their numbers', async () => {
      const object = place()('a');
      const upload = await open(object);
      const bodies = [
        randomBytes(capabilities.minPartBytes),
        randomBytes(capabilities.minPartBytes),
        bytes('end'),
      ];
      const parts = new Map<number, PartInfo>();
      for (const number of [3, 1, 2]) {
        parts.set(number, await t.store.uploadPart(upload, number, bodies[number - 1] ?? bytes('')));
      }
      const { etag } = await t.store.complete(
        upload,
        [1, 2, 3].map((number) => parts.get(number) as PartInfo),
        {},
      );
      const whole = await read(t.store, object);
      expect(Buffer.concat(bodies).equals(whole.body)).toBe(true);
      // The port allows a Complete to return no ETag.
      expect([whole.etag, '']).toContain(etag);
      expect(whole.sizeBytes).toBe(2 * capabilities.minPartBytes + 3);
      await expect(t.store.head(object)).resolves.toMatchObject({
        etag: whole.etag,
        sizeBytes: whole.sizeBytes,
      });
    });

    check('complete: part numbers may have gaps and need not start at 1', async () => {
      const object = place()('a');
      const upload = await open(object);
      const first = await t.store.uploadPart(upload, 2, randomBytes(capabilities.minPartBytes));
      const last = await t.store.uploadPart(upload, capabilities.maxParts, bytes('end'));
      await t.store.complete(upload, [first, last], {});
      await expect(t.store.head(object)).resolves.toMatchObject({ sizeBytes: capabilities.minPartBytes + 3 });
    });

    check('complete: parts that the request omits are dropped', async () => {
      const object = place()('a');
      const upload = await open(object);
      const first = await t.store.uploadPart(upload, 1, bytes('kept'));
      await t.store.uploadPart(upload, 2, bytes('dropped'));
      await t.store.complete(upload, [first], {});
      await expect(textOf(object)).resolves.toBe('kept');
    });

    check('complete: an empty part makes an empty object', async () => {
      const object = place()('a');
      const upload = await open(object);
      const empty = t.store.uploadPart(upload, 1, new Uint8Array());
      if (!capabilities.emptyParts) {
        await expectKind(empty, 'invalid-parts');
        return;
      }
      await t.store.complete(upload, [await empty], {});
      await expect(t.store.head(object)).resolves.toMatchObject({ sizeBytes: 0 });
      expect((await read(t.store, object)).body).toHaveLength(0);
    });

    const sizes = capabilities.equalParts ? 'is invalid-parts' : 'is accepted';
    check(`complete: a second part that is larger than the first ${sizes}`, async () => {
      const object = place()('a');
      const upload = await open(object);
      const parts = [
        await t.store.uploadPart(upload, 1, randomBytes(capabilities.minPartBytes)),
        await t.store.uploadPart(upload, 2, randomBytes(capabilities.minPartBytes + 1)),
        await t.store.uploadPart(upload, 3, bytes('end')),
      ];
      const completed = t.store.complete(upload, parts, {});
      if (capabilities.equalParts) await expectKind(completed, 'invalid-parts');
      else await expect(completed).resolves.toHaveProperty('etag');
    });

    check('complete: parts listed out of order are invalid-parts', async () => {
      const upload = await open(place()('a'));
      const first = await t.store.uploadPart(upload, 1, randomBytes(capabilities.minPartBytes));
      const second = await t.store.uploadPart(upload, 2, randomBytes(capabilities.minPartBytes));
      await expectKind(t.store.complete(upload, [second, first], {}), 'invalid-parts');
    });

    check('complete: a part listed twice is invalid-parts', async () => {
      const { upload, parts } = await openWithPart(place()('a'), randomBytes(capabilities.minPartBytes));
      await expectKind(t.store.complete(upload, [...parts, ...parts], {}), 'invalid-parts');
    });

    check('complete: a wrong part ETag fails with invalid-parts and leaves the upload open', async () => {
      const { upload, parts } = await openWithPart(place()('a'));
      const wrong = { ...(parts[0] as PartInfo), etag: `"${'0'.repeat(32)}"` };
      await expectKind(t.store.complete(upload, [wrong], {}), 'invalid-parts');
      await t.store.complete(upload, parts, {});
    });

    check('complete: fails with invalid-parts if a listed part was never uploaded', async () => {
      const { upload, parts } = await openWithPart(place()('a'), randomBytes(capabilities.minPartBytes));
      const missing = { ...(parts[0] as PartInfo), partNumber: 2 };
      await expectKind(t.store.complete(upload, [...parts, missing], {}), 'invalid-parts');
    });

    check('complete: a part that is too small and not the last is invalid-parts', async () => {
      const object = place()('a');
      const upload = await open(object);
      const parts = [
        await t.store.uploadPart(upload, 1, bytes('small')),
        await t.store.uploadPart(upload, 2, bytes('end')),
      ];
      const result = t.store.complete(upload, parts, {});
      if (capabilities.minPartBytes <= 5) {
        await result;
        return;
      }
      await expectKind(result, 'invalid-parts');
      await expect(t.store.head(object)).resolves.toBeUndefined();
      await expect(t.store.abort(upload)).resolves.toBe('aborted');
    });

    check('complete: fails with invalid-parts if the list of parts is empty', async () => {
      const { upload } = await openWithPart(place()('a'));
      await expectKind(t.store.complete(upload, [], {}), 'invalid-parts');
      await expect(t.store.abort(upload)).resolves.toBe('aborted');
    });

    check('complete: accepts ETags with and without quotes', async () => {
      const objects = place();
      for (const [name, change] of [
        ['bare', (etag: string) => etag.replaceAll('"', '')],
        ['quoted', (etag: string) => `"${etag.replaceAll('"', '')}"`],
      ] as const) {
        const { upload, parts } = await openWithPart(objects(name));
        await t.store.complete(
          upload,
          parts.map((part) => ({ ...part, etag: change(part.etag) })),
          {},
        );
      }
    });

    check('complete: replaces an existing object and its metadata', async () => {
      const object = place()('a');
      await t.store.put(object, bytes('old and longer'), { metadata: { old: 'yes' } });
      await completed(object, bytes('new'));
      await expect(textOf(object)).resolves.toBe('new');
      expect((await t.store.head(object))?.metadata).toEqual({});
    });

    check(
      'complete: overwriting an object replaces the value of a metadata entry with the same name',
      async () => {
        const object = place()('a');
        for (const value of ['first', 'second']) {
          const upload = await open(object, { 'commitbridge-id': value });
          await t.store.complete(upload, [await t.store.uploadPart(upload, 1, bytes(value))], {});
          expect((await t.store.head(object))?.metadata).toEqual({ 'commitbridge-id': value });
        }
      },
    );

    check('complete: the object has the metadata that was given to initiate', async () => {
      const object = place()('a');
      const metadata = { 'commitbridge-id': '0123456789abcdef', other: 'x-y_z 1' };
      const uploadId = await t.store.initiate(object, { metadata, contentType: 'text/csv' });
      const upload = { ...object, uploadId };
      await t.store.complete(upload, [await t.store.uploadPart(upload, 1, bytes('x'))], {});
      expect((await t.store.head(object))?.metadata).toEqual(metadata);
      expect((await read(t.store, object)).metadata).toEqual(metadata);
    });

    check('complete: metadata names are returned in lower case', async () => {
      const object = place()('a');
      const upload = await open(object, { 'Commitbridge-ID': 'v' });
      await t.store.complete(upload, [await t.store.uploadPart(upload, 1, bytes('x'))], {});
      expect((await t.store.head(object))?.metadata).toEqual({ 'commitbridge-id': 'v' });
    });

    check('complete: fails with no-such-upload for an unknown upload ID', async () => {
      const { upload, parts } = await openWithPart(place()('a'));
      const unknown = { ...upload, uploadId: otherId(upload.uploadId) };
      await expectKind(t.store.complete(unknown, parts, {}), 'no-such-upload');
    });

    check('complete: fails with no-such-upload if the upload ID belongs to a different key', async () => {
      const objects = place();
      const { upload, parts } = await openWithPart(objects('a'));
      await expectKind(t.store.complete({ ...upload, ...objects('b') }, parts, {}), 'no-such-upload');
      await expect(t.store.head(objects('b'))).resolves.toBeUndefined();
      await t.store.complete(upload, parts, {});
    });

    check('complete: always fails with no-such-upload after the upload was aborted', async () => {
      const object = place()('a');
      const { upload, parts } = await openWithPart(object);
      await t.store.abort(upload);
      for (let i = 0; i < 3; i += 1) {
        await expectKind(t.store.complete(upload, parts, {}), 'no-such-upload');
      }
      await expect(t.store.head(object)).resolves.toBeUndefined();
    });

    check('complete: a repeated Complete returns the same result or no-such-upload', async () => {
      const object = place()('a');
      const { upload, parts } = await openWithPart(object);
      const { etag } = await t.store.complete(upload, parts, {});
      const second = t.store.complete(upload, parts, {});
      if (capabilities.idempotentComplete)
        await expect(second).resolves.toMatchObject(etag === '' ? {} : { etag });
      else await expectKind(second, 'no-such-upload');
      await expect(textOf(object)).resolves.toBe('content');
    });

    check('complete: a repeated Complete never overwrites a newer object', async () => {
      const object = place()('a');
      const { upload, parts } = await openWithPart(object);
      await t.store.complete(upload, parts, {});
      await t.store.put(object, bytes('newer'), {});
      await t.store.complete(upload, parts, {}).catch(ignoreKinds('no-such-upload'));
      await expect(textOf(object)).resolves.toBe('newer');
    });

    check('complete: a repeated Complete never restores a deleted object', async () => {
      const object = place()('a');
      const { upload, parts } = await openWithPart(object);
      await t.store.complete(upload, parts, {});
      await t.store.delete(object, {});
      await t.store.complete(upload, parts, {}).catch(ignoreKinds('no-such-upload'));
      await expect(t.store.head(object)).resolves.toBeUndefined();
    });

    check(
      'complete: at least one of several concurrent Completes succeeds, and the object is correct',
      async () => {
        const object = place()('a');
        const { upload, parts } = await openWithPart(object);
        const results = await Promise.allSettled(times(8, () => t.store.complete(upload, parts, {})));
        expect(results.some(({ status }) => status === 'fulfilled')).toBe(true);
        for (const result of results) {
          if (result.status === 'rejected') expect(kindOf(result.reason)).toBe('no-such-upload');
        }
        await expect(textOf(object)).resolves.toBe('content');
      },
    );
  });

  describe('complete with ifNoneMatch', () => {
    if (!capabilities.conditionalComplete) {
      check(
        'conditional complete: fails as unsupported if the store cannot complete an upload conditionally',
        async () => {
          const { upload, parts } = await openWithPart(place()('a'));
          await expectKind(t.store.complete(upload, parts, { ifNoneMatch: '*' }), 'unsupported');
        },
      );
      return;
    }

    check('conditional complete: succeeds if the key does not exist', async () => {
      const object = place()('a');
      const { upload, parts } = await openWithPart(object);
      await t.store.complete(upload, parts, { ifNoneMatch: '*' });
      await expect(textOf(object)).resolves.toBe('content');
    });

    check(
      'conditional complete: precondition-failed if the key exists, and the upload stays open',
      async () => {
        const object = place()('a');
        await t.store.put(object, bytes('theirs'), {});
        const { upload, parts } = await openWithPart(object);
        await expectKind(t.store.complete(upload, parts, { ifNoneMatch: '*' }), 'precondition-failed');
        await expect(textOf(object)).resolves.toBe('theirs');
        expect((await t.store.listParts(upload, {})).parts).toHaveLength(1);
        await t.store.complete(upload, parts, {});
        await expect(textOf(object)).resolves.toBe('content');
      },
    );

    check('conditional complete: exactly one of 8 concurrent requests succeeds', async () => {
      const objects = place();
      for (let round = 0; round < 5; round += 1) {
        const object = objects(`round-${round}`);
        const opened = await Promise.all(times(8, (i) => openWithPart(object, bytes(`writer ${i}`))));
        const results = await Promise.allSettled(
          opened.map(({ upload, parts }) => t.store.complete(upload, parts, { ifNoneMatch: '*' })),
        );
        const winner = expectOneWinner(results, 'precondition-failed', 'conflict');
        await expect(textOf(object)).resolves.toBe(`writer ${winner}`);
      }
    });
  });
}
