import {
  existsSync,
  lutimesSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { collectGarbage } from '../../src/app/gc/collect-garbage.js';
import type { ObjectStore } from '../../src/ports/object-store.js';
import { bytes, expectKind } from '../conformance/expectations.js';
import type { RawStore } from '../proof/world-store.js';
import { World } from '../proof/world.js';
import { adapterAt, bucket, newDirectory, removeDirectory, stagingKey } from './adapter-at.js';

let top: string;
let store: ObjectStore;
beforeEach(() => {
  top = newDirectory();
  store = adapterAt(top);
  return () => removeDirectory(top);
});

const at = (key: string) => ({ bucket, key });
const metadata = { 'commitbridge-id': 'ours' };
function write(...keys: string[]) {
  for (const key of keys) {
    mkdirSync(dirname(join(top, key)), { recursive: true });
    writeFileSync(join(top, key), 'theirs');
  }
}

it('the file adapter assembles out-of-order parts without copying, and creates no directory until the upload completes', async () => {
  const upload = { ...at('t/p=1/a'), uploadId: await store.initiate(at('t/p=1/a'), { partBytes: 2 }) };
  const parts = [];
  for (const [number, text] of [
    [3, 'e'],
    [2, 'cd'],
    [1, 'ab'],
  ] as const)
    parts.unshift(await store.uploadPart(upload, number, bytes(text)));
  const { ino } = statSync(join(top, stagingKey, '.uploads', upload.uploadId, 'data'));
  expect(existsSync(join(top, 't'))).toBe(false);
  await store.complete(upload, parts, { ifNoneMatch: '*' });
  expect(readFileSync(join(top, upload.key), 'utf8')).toBe('abcde');
  expect(statSync(join(top, upload.key))).toMatchObject({ ino, nlink: 1 });
});

it('drops a file’s metadata after another program modifies the file', async () => {
  await store.put(at('a'), bytes('ours'), { metadata });
  write('a');
  expect((await store.head(at('a')))?.metadata).toEqual({});
});

it('deleting or replacing a file removes its Hadoop .crc file, and keeps its directory', async () => {
  write('t/a', 't/.a.crc', 't/p=1/q=2/b', 't/p=1/q=2/.b.crc');
  await store.put(at('t/a'), bytes('new'), {});
  await store.delete(at('t/p=1/q=2/b'), {});
  expect(readdirSync(join(top, 't'), { recursive: true }).sort()).toEqual(['a', 'p=1', 'p=1/q=2']);
});

it('does not follow symbolic links inside a root', async () => {
  write('elsewhere/a', 't/b');
  symlinkSync(join(top, 'elsewhere'), join(top, 't/link'));
  await expectKind(store.initiate(at('t/link/deep/a'), {}), 'invalid');
  await expectKind(store.put(at('t/link/a'), bytes('x'), {}), 'invalid');
  await expectKind(store.delete(at('t/link/a'), {}), 'invalid');
  await expectKind(store.list(bucket, 't/link/', {}), 'invalid');
  expect((await store.list(bucket, 't/', {})).objects.map(({ key }) => key)).toEqual(['t/b', 't/link']);
  expect(await store.head(at('t/link/a'))).toBeUndefined();
  await store.delete(at('t/link'), {});
  expect(readdirSync(join(top, 'elsewhere'))).toEqual(['a']);
});

it('the file adapter writes nothing if the root directory is missing, and rejects an upload whose parent is a file', async () => {
  const unmounted = adapterAt(join(top, 'mount'));
  await expectKind(unmounted.initiate(at('a'), {}), 'no-such-bucket');
  await expectKind(unmounted.put(at(`${stagingKey}/a`), bytes('x'), {}), 'no-such-bucket');
  expect(readdirSync(top)).toEqual([]);
  write('t');
  await expect(store.initiate(at('t/p=1/a'), {})).rejects.toThrow('t is not a directory');
});

it('a listing fails if the directory contains a file name that is not valid UTF-8', async () => {
  mkdirSync(Buffer.concat([Buffer.from(`${top}/caf`), Buffer.from([0xe9])]));
  await expect(store.list(bucket, '', {})).rejects.toThrow('is not UTF-8 (rename or remove it)');
});

it('a listing can be continued with a continuation token from a different adapter instance', async () => {
  write('t/a/1', 't/a/2', 't/b');
  const { next = '' } = await store.list(bucket, 't/', { maxKeys: 1 });
  const { objects } = await adapterAt(top).list(bucket, 't/', { continuation: next });
  expect(objects.map(({ key }) => key)).toEqual(['t/a/2', 't/b']);
});

it('gc keeps a file’s stored metadata if it is recent or may belong to a job that still has records', async () => {
  const makeStore = () => ({ raw: store as RawStore, turn: () => Promise.resolve() });
  const { context } = new World({ seed: 1, faults: [], retries: false, makeStore }).start();
  const afterGc = async (dryRun = false) => {
    await collectGarbage(context, { olderThanMs: Infinity, ttlMs: Infinity, dryRun });
    return (await store.head(at('a')))?.metadata;
  };
  await store.put(at('a'), bytes('x'), { metadata });
  expect(await afterGc()).toEqual(metadata);

  const [kept, record] = [join(top, stagingKey, '.metadata'), `${stagingKey}/job/0/tasks/m-1/0`];
  const yesterday = new Date(Date.now() - 86_400_000);
  lutimesSync(join(kept, readdirSync(kept)[0]!), yesterday, yesterday);
  write(record);
  utimesSync(join(top, record), yesterday, yesterday);
  expect(await afterGc()).toEqual(metadata);

  await store.delete(at(record), {});
  expect(await afterGc(true)).toEqual(metadata);
  expect(await afterGc()).toEqual({});
  expect(readdirSync(join(top, stagingKey))).toEqual([]);
});
