import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { bytes, ignoreKinds } from '../conformance/expectations.js';
import { adapterAt, bucket, newDirectory, removeDirectory, stagingKey } from './adapter-at.js';

/** Simulates a crash: after this many file system calls, all further calls fail without any effect. */
const life = vi.hoisted(() => ({ calls: Infinity }));

vi.mock('node:fs/promises', async (original) => {
  const mortal =
    (call: (...args: unknown[]) => Promise<unknown>) =>
    (...args: unknown[]) =>
      life.calls-- > 0 ? call(...args) : Promise.reject(Object.assign(new Error('dead'), { code: 'EIO' }));
  const all = Object.entries(await original<Record<string, () => Promise<unknown>>>());
  return Object.fromEntries(
    all.map(([name, value]) => [name, typeof value === 'function' ? mortal(value) : value]),
  );
});

const object = { bucket, key: 'table/a' };
const metadata = { 'commitbridge-id': 'ours' };

function newScene() {
  const top = newDirectory();
  onTestFinished(() => removeDirectory(top));
  const [path, uploads] = [join(top, object.key), join(top, stagingKey, '.uploads')];
  return {
    top,
    path,
    store: adapterAt(top, { fsync: false }),
    visible: () => (existsSync(path) ? readFileSync(path, 'utf8') : undefined),
    uploadsLeft: () => (existsSync(uploads) ? readdirSync(uploads) : []),
  };
}

/** Runs `play` repeatedly. In the nth run, the work passed to `dying` crashes after n file system calls. */
async function atEachCall(play: (dying: (work: () => Promise<unknown>) => Promise<void>) => Promise<void>) {
  let calls = 0;
  for (let hasDied = true; hasDied; calls++) {
    await play(async (work) => {
      life.calls = calls;
      await work().catch(ignoreKinds('unavailable'));
      hasDied = life.calls < 0;
      life.calls = Infinity;
    });
  }
  expect(calls).toBeGreaterThan(4);
}

const completes = ['link', 'rename'].flatMap((by) =>
  ['in place', 'copied'].flatMap((parts) => ['repeated', 'aborted'].map((then) => [by, parts, then])),
);

it.each(completes)(
  'completing an upload (using %s, parts %s) can crash at any filesystem call and then be %s',
  (by, placed, then) =>
    atEachCall(async (dying) => {
      const { top, path, store, visible, uploadsLeft } = newScene();
      const old = by === 'rename' ? 'old' : undefined;
      if (old !== undefined) {
        mkdirSync(join(top, 'table'));
        writeFileSync(path, old);
      }
      const upload = {
        ...object,
        uploadId: await store.initiate(object, { metadata, partBytes: placed === 'copied' ? 1 : 2 }),
      };
      const parts = [
        await store.uploadPart(upload, 1, bytes('ne')),
        await store.uploadPart(upload, 2, bytes('w')),
      ];
      const complete = () => store.complete(upload, parts, by === 'link' ? { ifNoneMatch: '*' } : {});
      await dying(complete);
      const seen = visible();
      expect([old, 'new']).toContain(seen);
      expect((await store.head(object))?.metadata ?? {}).toEqual(seen === 'new' ? metadata : {});

      if (then === 'aborted') await store.abort(upload);
      await complete().catch(ignoreKinds('no-such-upload'));
      expect(visible()).toBe(then === 'aborted' ? seen : 'new');
      expect(uploadsLeft()).toEqual([]);
    }),
);

it('a part upload can be retried after a crash at any filesystem call', () =>
  atEachCall(async (dying) => {
    const { store, visible } = newScene();
    const upload = { ...object, uploadId: await store.initiate(object, { partBytes: 2 }) };
    const last = await store.uploadPart(upload, 2, bytes('w'));
    await dying(() => store.uploadPart(upload, 1, bytes('xx')));
    await store.complete(upload, [await store.uploadPart(upload, 1, bytes('ne')), last], {});
    expect(visible()).toBe('new');
  }));

it('listUploads finds whatever remains after a crash while initiating or aborting an upload', () =>
  atEachCall(async (dying) => {
    const { store, uploadsLeft } = newScene();
    await dying(async () => store.abort({ ...object, uploadId: await store.initiate(object, {}) }));
    for (const upload of (await store.listUploads(bucket, '', {})).uploads)
      await store.abort({ bucket, ...upload });
    expect(uploadsLeft()).toEqual([]);
  }));

it('after a crash during a put or a delete, the file is either absent or complete with its metadata', () =>
  atEachCall(async (dying) => {
    const { store, visible } = newScene();
    await dying(() =>
      store.put(object, bytes('new'), { ifNoneMatch: '*', metadata }).then(() => store.delete(object, {})),
    );
    expect([
      [undefined, undefined],
      ['new', metadata],
    ]).toContainEqual([visible(), (await store.head(object))?.metadata]);
  }));
