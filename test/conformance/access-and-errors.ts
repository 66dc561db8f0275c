import { randomBytes, randomUUID } from 'node:crypto';
import { describe, expect } from 'vitest';
import { checksumOf } from '../../src/core/uploads/part-checksum.js';
import { signsParts, type UploadRef } from '../../src/ports/object-store.js';
import { bare, bytes, expectKind, kindOf } from './expectations.js';
import type { SuiteContext } from './suite-context.js';

/** Tests for signed part URLs, for errors that do not concern a specific object, and for lifecycle rules. */
export function accessAndErrors(t: SuiteContext): void {
  const { capabilities, check, place, open, textOf } = t;

  describe('presignPart', () => {
    if (!signsParts(capabilities)) {
      check('presignPart: fails as unsupported if the store does not support presigned parts', async () => {
        await expectKind(t.store.presignPart(await open(place()('a')), 1, 60), 'unsupported');
      });
      return;
    }

    const sign = (upload: UploadRef, text: string, hasMd5 = capabilities.partsNeedMd5) =>
      t.store.presignPart(upload, 1, 600, hasMd5 ? checksumOf('md5', bytes(text)) : undefined);

    check('presignPart: the URL accepts a part with a signed MD5', async () => {
      const { url, headers } = await sign(await open(place()('a')), 'abc', true);
      expect(Object.values(headers)).toContain('kAFQmDzST7DWlj99KOF/cg==');
      expect((await t.running.putSigned(url, headers, bytes('abc'))).status).toBe(200);
    });

    check('presignPart: the URL accepts a part without credentials', async () => {
      const object = place()('a');
      const upload = await open(object);
      const signed = await sign(upload, 'signed');
      expect(signed.method).toBe('PUT');
      const { status, etag } = await t.running.putSigned(signed.url, signed.headers, bytes('signed'));
      expect(status).toBe(200);
      const { parts } = await t.store.listParts(upload, {});
      expect(parts.map(bare)).toEqual([bare({ partNumber: 1, sizeBytes: 6, etag: etag ?? 'none' })]);
      await t.store.complete(upload, [{ partNumber: 1, etag: etag ?? '' }], {});
      await expect(textOf(object)).resolves.toBe('signed');
    });

    check('presignPart: the URL accepts an empty part', async () => {
      if (!capabilities.emptyParts) return;
      const object = place()('a');
      const upload = await open(object);
      const { url, headers } = await sign(upload, '');
      const { status, etag } = await t.running.putSigned(url, headers, new Uint8Array());
      expect(status).toBe(200);
      await t.store.complete(upload, [{ partNumber: 1, etag: etag ?? '' }], {});
      await expect(t.store.head(object)).resolves.toMatchObject({ sizeBytes: 0 });
    });

    check('presignPart: the URL works for keys with special characters', async () => {
      const objects = place();
      for (const name of ["a b+c&d=e#f?g%h%41'(!*)", 'é/日本/😀', '~@:;,$']) {
        const upload = await open(objects(name));
        const { url, headers } = await sign(upload, 'signed');
        const { status } = await t.running.putSigned(url, headers, bytes('signed'));
        expect(status, name).toBe(200);
        expect((await t.store.listParts(upload, {})).parts).toHaveLength(1);
      }
    });

    check('presignPart: 403 if the signature, part number or key is altered', async () => {
      const objects = place();
      const upload = await open(objects('a'));
      const { url, headers } = await sign(upload, 'x');
      const changed = [
        url.replace(
          /([?&-]signature=(?:%[0-9a-f]{2})*)([0-9a-z])/i,
          (_, name: string, digit: string) => name + (digit === '0' ? '1' : '0'),
        ),
        url.replace('partNumber=1', 'partNumber=2'),
        url.replace(/\/a\?|%2Fa\?/, (found) => found.replace('a', 'b')),
      ];
      for (const other of changed) {
        expect(other).not.toBe(url);
        expect((await t.running.putSigned(other, headers, bytes('x'))).status).toBe(403);
      }
      expect((await t.store.listParts(upload, {})).parts).toEqual([]);
    });

    check('presignPart: the URL is valid for at most 15 minutes', async () => {
      const before = Date.now();
      const { expiresAtMs } = await t.store.presignPart(await open(place()('a')), 1, 86_400);
      expect(expiresAtMs).toBeGreaterThan(before + 800_000);
      expect(expiresAtMs).toBeLessThanOrEqual(Date.now() + 900_000);
    });

    check('presignPart: 404 after the upload was aborted', async () => {
      const upload = await open(place()('a'));
      const { url, headers } = await sign(upload, 'late');
      await t.store.abort(upload);
      expect((await t.running.putSigned(url, headers, bytes('late'))).status).toBe(404);
    });
  });

  describe('errors', () => {
    check('errors: no-such-bucket if the bucket does not exist', async () => {
      const object = { bucket: `missing-${randomUUID()}`, key: 'a' };
      const calls = [
        t.store.initiate(object, {}),
        t.store.put(object, bytes('x'), {}),
        t.store.get(object),
        t.store.list(object.bucket, '', {}),
      ];
      for (const call of await Promise.allSettled(calls)) {
        expect(call.status === 'rejected' ? kindOf(call.reason) : 'succeeded').toBe('no-such-bucket');
      }
    });

    check('errors: HEAD in a missing bucket finds nothing', async () => {
      const head = t.store.head({ bucket: `missing-${randomUUID()}`, key: 'a' });
      expect([undefined, 'no-such-bucket']).toContain(await head.catch(kindOf));
    });

    for (const [who, name] of [
      ['wrongSecret', 'errors: access-denied with a wrong secret'],
      ['unknownKey', 'errors: access-denied with an unknown key id'],
    ] as const) {
      check(name, async () => {
        if (t.running.refused === undefined) return;
        const stranger = t.running.refused[who];
        const object = place()('a');
        await expectKind(stranger.put(object, bytes('x'), {}), 'access-denied');
        await expectKind(stranger.get(object), 'access-denied');
        await expectKind(stranger.head(object), 'access-denied');
        await expectKind(stranger.initiate(object, {}), 'access-denied');
        await expectKind(stranger.list(object.bucket, '', {}), 'access-denied');
        await expect(t.store.head(object)).resolves.toBeUndefined();
      });
    }

    check('errors: unavailable if no server listens at the endpoint', async () => {
      if (t.running.unreachable === undefined) return;
      const object = place()('a');
      await expectKind(t.running.unreachable.put(object, bytes('x'), {}), 'unavailable');
      await expectKind(t.running.unreachable.head(object), 'unavailable');
    });

    check('errors: a call fails as cancelled if its AbortSignal has already fired', async () => {
      const object = place()('a');
      const signal = AbortSignal.abort(new Error('enough'));
      await expectKind(t.store.put(object, bytes('x'), {}, { signal }), 'cancelled');
      await expectKind(t.store.head(object, { signal }), 'cancelled');
      await expectKind(t.store.list(object.bucket, object.key, {}, { signal }), 'cancelled');
      await expect(t.store.head(object)).resolves.toBeUndefined();
    });

    check(
      'errors: a call fails as cancelled if its AbortSignal fires while the request is in flight',
      async () => {
        const object = place()('a');
        const controller = new AbortController();
        const put = t.store.put(object, randomBytes(4 * 1024 * 1024), {}, { signal: controller.signal });
        controller.abort();
        await expectKind(put, 'cancelled');
      },
    );
  });

  describe('lifecycle', () => {
    check('lifecycle: returns the rules, or undefined if the store does not provide them', async () => {
      const rules = await t.store.lifecycle(t.running.bucket);
      for (const rule of rules ?? []) expect(rule.daysAfterInitiation).toBeGreaterThan(0);
    });
  });
}
