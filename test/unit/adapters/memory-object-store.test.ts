import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { MemoryStoreOptions } from '../../../src/adapters/memory/memory-options.js';
import { compareUtf8 } from '../../../src/core/text/utf8.js';
import type { ListPageOptions, PartInfo, UploadRef } from '../../../src/ports/object-store.js';
import { VirtualClock } from './virtual-clock.js';
import fc from '../../support/fast-check.js';

const object = { bucket: 'b', key: 'k' };

function memory(options: Partial<MemoryStoreOptions> = {}): MemoryObjectStore {
  return new MemoryObjectStore({ buckets: ['b'], ...options });
}

async function open(store: MemoryObjectStore): Promise<UploadRef> {
  return { ...object, uploadId: await store.initiate(object, {}) };
}

/** Blocks the store at its nth pause after `hold(n)`, until `release` is called. */
class Gate {
  private countdown = Infinity;
  private open = (): void => undefined;

  readonly pause = (): Promise<void> => {
    this.countdown -= 1;
    if (this.countdown !== 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.open = resolve;
    });
  };

  hold(number: number): void {
    this.countdown = number;
  }

  release(): void {
    this.open();
  }
}

/** Sends a part, and ends the upload after the store has accepted the part but before it has stored it. */
async function overtaken(
  store: MemoryObjectStore,
  upload: UploadRef,
  gate: Gate,
  end: () => Promise<unknown> = () => store.abort(upload),
): Promise<PartInfo> {
  gate.hold(2);
  const part = store.uploadPart(upload, 1, Buffer.from('late'));
  await new Promise((resolve) => setImmediate(resolve));
  await end();
  gate.release();
  return part;
}

describe('MemoryObjectStore: a part that is in flight during an abort', () => {
  it('the in-memory store can accept a part that races with an abort, so that the upload needs a second abort', async () => {
    const gate = new Gate();
    const store = memory({ pause: gate.pause });
    const upload = await open(store);
    const landed = await overtaken(store, upload, gate);
    expect(store.uploads()).toMatchObject([
      { uploadId: upload.uploadId, state: 'aborted', parts: [{ partNumber: 1 }] },
    ]);
    expect((await store.listUploads('b', '', {})).uploads).toHaveLength(1);
    expect((await store.listParts(upload, {})).parts).toHaveLength(1);
    await expect(store.complete(upload, [landed], {})).rejects.toMatchObject({ kind: 'no-such-upload' });
    await expect(store.abort(upload)).resolves.toBe('aborted');
    await expect(store.abort(upload)).resolves.toBe('absent');
    expect(store.uploads()).toEqual([]);
  });

  it('the in-memory store rejects a part that races with an abort if lateParts is false', async () => {
    const gate = new Gate();
    const store = memory({ pause: gate.pause, lateParts: false });
    await expect(overtaken(store, await open(store), gate)).rejects.toMatchObject({ kind: 'no-such-upload' });
    expect(store.uploads()).toEqual([]);
  });

  it('the in-memory store never accepts an in-flight part after the upload was completed', async () => {
    const gate = new Gate();
    const store = memory({ pause: gate.pause });
    const upload = await open(store);
    const first = await store.uploadPart(upload, 1, Buffer.from('first'));
    const late = overtaken(store, upload, gate, () => store.complete(upload, [first], {}));
    await expect(late).rejects.toMatchObject({ kind: 'no-such-upload' });
    expect(Buffer.from(store.objects()[0]?.body ?? []).toString()).toBe('first');
  });
});

describe('MemoryObjectStore: state and S3 behaviour', () => {
  it('the in-memory store returns its objects from objects() and its open uploads from uploads()', async () => {
    const clock = new VirtualClock();
    const store = memory({ clock, buckets: ['b', 'c'] });
    await store.put({ bucket: 'c', key: 'z' }, Buffer.from('z'), {
      metadata: { m: '1' },
      contentType: 'text/plain',
    });
    const upload = await open(store);
    await store.uploadPart(upload, 2, Buffer.from('two'));
    expect(store.uploads()).toMatchObject([
      { ...upload, state: 'open', initiatedMs: clock.nowMs(), parts: [{ partNumber: 2, sizeBytes: 3 }] },
    ]);
    expect(store.objects()).toMatchObject([
      {
        bucket: 'c',
        key: 'z',
        sizeBytes: 1,
        metadata: { m: '1' },
        contentType: 'text/plain',
        uploadId: undefined,
      },
    ]);
    expect(store.objects('b')).toEqual([]);
  });

  it('the in-memory store computes ETags the same way as S3', async () => {
    const store = memory({ capabilities: { minPartBytes: 1 } });
    const md5 = (text: string): Buffer => createHash('md5').update(text).digest();
    const { etag } = await store.put(object, Buffer.from('whole'), {});
    expect(etag).toBe(`"${md5('whole').toString('hex')}"`);
    const upload = await open(store);
    const parts = [
      await store.uploadPart(upload, 1, Buffer.from('one')),
      await store.uploadPart(upload, 2, Buffer.from('two')),
    ];
    const whole = createHash('md5').update(md5('one')).update(md5('two')).digest('hex');
    await expect(store.complete(upload, parts, {})).resolves.toEqual({ etag: `"${whole}-2"` });
  });

  it('the in-memory store returns 412 if a successful conditional CompleteMultipartUpload is repeated, like S3', async () => {
    const store = memory();
    const upload = await open(store);
    const parts = [await store.uploadPart(upload, 1, Buffer.from('x'))];
    await store.complete(upload, parts, { ifNoneMatch: '*' });
    await expect(store.complete(upload, parts, { ifNoneMatch: '*' })).rejects.toMatchObject({
      kind: 'precondition-failed',
    });
  });

  it('the in-memory store requires all parts but the last to have the same size if equalParts is set', async () => {
    const store = memory({ capabilities: { minPartBytes: 1, equalParts: true } });
    for (const [sizes, fails] of [
      [[4, 4, 2], false],
      [[4, 4, 4], false],
      [[4, 4, 5], true],
      [[4, 3, 2], true],
      [[4], false],
    ] as const) {
      const upload = await open(store);
      const parts = [];
      for (const [index, size] of sizes.entries()) {
        parts.push(await store.uploadPart(upload, index + 1, Buffer.alloc(size)));
      }
      const outcome = await store.complete(upload, parts, {}).then(
        () => 'done',
        (error: unknown) => (error as { kind: string }).kind,
      );
      expect(outcome, sizes.join()).toBe(fails ? 'invalid-parts' : 'done');
    }
  });

  it('the in-memory store rejects object metadata over 2 KiB', async () => {
    const metadata = { m: 'x'.repeat(2_048) };
    await expect(memory().put(object, Buffer.from('x'), { metadata })).rejects.toMatchObject({
      kind: 'invalid',
    });
  });

  it('a call to the in-memory store still takes effect if it is cancelled just before it returns', async () => {
    const controller = new AbortController();
    let pauses = 0;
    const store = memory({
      pause: async () => {
        pauses += 1;
        if (pauses === 2) controller.abort();
        await Promise.resolve();
      },
    });
    await expect(
      store.put(object, Buffer.from('x'), {}, { signal: controller.signal }),
    ).rejects.toMatchObject({
      kind: 'cancelled',
    });
    expect(store.objects()).toHaveLength(1);
  });
});

describe('MemoryObjectStore: listings', () => {
  const key = fc.string({
    unit: fc.constantFrom('a', 'b', '/', 'é', '～', '😀'),
    minLength: 1,
    maxLength: 6,
  });

  it('listings of the in-memory store match a reference implementation for any keys, prefix and page size', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.uniqueArray(key, { maxLength: 25 }),
        fc.string({ unit: fc.constantFrom('a', '/'), maxLength: 2 }),
        fc.integer({ min: 1, max: 5 }),
        fc.boolean(),
        fc.option(key, { nil: undefined }),
        async (keys, prefix, maxKeys, folds, startAfter) => {
          const store = memory();
          for (const each of keys) await store.put({ bucket: 'b', key: each }, Buffer.from('x'), {});
          const options: ListPageOptions = {
            maxKeys,
            ...(folds && { delimiter: '/' as const }),
            ...(startAfter !== undefined && { startAfter }),
          };
          expect(await listAll(store, prefix, options)).toEqual(model(keys, prefix, folds, startAfter));
        },
      ),
      { numRuns: 300 },
    );
  });

  function model(keys: readonly string[], prefix: string, folds: boolean, startAfter = ''): string[] {
    const found = keys
      .filter((each) => each.startsWith(prefix) && compareUtf8(each, startAfter) > 0)
      .map((each) => {
        const at = folds ? each.indexOf('/', prefix.length) : -1;
        return at < 0 ? each : `${each.slice(0, at + 1)} (prefix)`;
      });
    return [...new Set(found)].sort(compareUtf8);
  }

  async function listAll(
    store: MemoryObjectStore,
    prefix: string,
    options: ListPageOptions,
  ): Promise<string[]> {
    const all: string[] = [];
    let continuation: string | undefined;
    do {
      const page = await store.list('b', prefix, {
        ...options,
        ...(continuation !== undefined && { continuation }),
      });
      const found = [
        ...page.objects.map((each) => each.key),
        ...page.prefixes.map((each) => `${each} (prefix)`),
      ];
      if (page.next !== undefined) expect(found).toHaveLength(options.maxKeys ?? 0);
      all.push(...found.sort(compareUtf8));
      continuation = page.next;
    } while (continuation !== undefined);
    return all.sort(compareUtf8);
  }
});
