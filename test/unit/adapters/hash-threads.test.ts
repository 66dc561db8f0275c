import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { afterEach, beforeEach, expect, it, onTestFinished, vi, type MockInstance } from 'vitest';
import { hashPart } from '../../../src/adapters/system/hash-threads.js';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { lazyBodyOf } from '../../support/lazy-body.js';
import { startScriptedServer } from './scripted-server.js';

const mebibyte = 1024 * 1024;
const bytes = randomBytes(9 * mebibyte);
const part = bytes.subarray(0, mebibyte);
const upload = { bucket: 'bucket', key: 'k', uploadId: 'u' };
const digestOf = (algorithm: string, body: Buffer) => createHash(algorithm).update(body).digest();
let posted: MockInstance<Worker['postMessage']>;
const bytesGivenToThreads = () =>
  posted.mock.calls.reduce((sum, [piece]) => sum + (piece as { bytes: number }).bytes, 0);

beforeEach(() => {
  posted = vi.spyOn(Worker.prototype, 'postMessage');
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

it('more concurrent parts than threads each get their own digest', async () => {
  const sizes = [0, ...[1, 4, 8].flatMap((count) => [-1, 0, 1].map((more) => count * mebibyte + more))];
  const cases = sizes.map(
    (size, index) => [index % 2 ? 'sha256' : 'md5', bytes.subarray(index, index + size)] as const,
  );

  const digests = await Promise.all(cases.map(([algorithm, body]) => hashPart(algorithm, body)));

  expect(digests).toEqual(cases.map(([algorithm, body]) => digestOf(algorithm, body)));
  expect(bytesGivenToThreads()).toBe(sizes.filter((size) => size >= mebibyte).reduce((a, b) => a + b));
});

it('if a thread dies, its part is still hashed, and the next part gets another thread', async () => {
  posted.mockImplementationOnce(function (this: Worker) {
    this.postMessage({ algorithm: 'unknown', isFirst: true });
  });

  expect(await hashPart('md5', part)).toEqual(digestOf('md5', part));
  expect(await hashPart('md5', part)).toEqual(digestOf('md5', part));
  expect(new Set(posted.mock.contexts).size).toBe(2);
});

it('a lazy body gets the digest of its bytes, also without a thread', async () => {
  posted.mockImplementationOnce(function (this: Worker) {
    this.postMessage({ algorithm: 'unknown', isFirst: true });
  });

  for (const size of [3 * mebibyte + 1, 0, 100, 4 * mebibyte, 9 * mebibyte - 1])
    expect(await hashPart('md5', lazyBodyOf(bytes.subarray(0, size)))).toEqual(
      digestOf('md5', bytes.subarray(0, size)),
    );
});

it('if a lazy body cannot be read, hashPart rejects and its thread does not keep the process alive', async () => {
  const terminated = vi.spyOn(Worker.prototype, 'terminate');
  const unreadable = { byteLength: mebibyte, read: () => Promise.reject(new Error('EIO')) };

  await expect(hashPart('md5', unreadable)).rejects.toThrow('EIO');

  expect(terminated).toHaveBeenCalledOnce();
});

it('an idle thread ends, and is not used again', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldClearNativeTimers: true });
  await hashPart('md5', part);
  const exited = once(posted.mock.contexts[0] as Worker, 'exit');

  vi.runAllTimers();
  await exited;
  vi.useRealTimers();

  expect(await hashPart('md5', part)).toEqual(digestOf('md5', part));
});

it('a thread reserves little address space, which a scheduler may limit', async () => {
  await hashPart('md5', part);
  expect((posted.mock.contexts[0] as Worker).resourceLimits?.codeRangeSizeMb).toBe(8);
});

it('over plain HTTP, a part carries its MD5 and its SHA-256', async () => {
  const { store, seen } = await startStore();

  await store.uploadPart(upload, 1, part);

  expect(seen[0]?.headers).toMatchObject({
    'content-md5': digestOf('md5', part).toString('base64'),
    'x-amz-content-sha256': digestOf('sha256', part).toString('hex'),
  });
  expect(bytesGivenToThreads()).toBe(2 * part.length);
});

// The buffer may hold another part by then, and the checksum would match those bytes.
it('a request that is cancelled while its part is hashed is not sent', async () => {
  const { store, seen } = await startStore();
  const cancel = new AbortController();

  const sent = store.uploadPart(upload, 1, part, { signal: cancel.signal });
  cancel.abort();

  await expect(sent).rejects.toMatchObject({ kind: 'cancelled' });
  await store.uploadPart(upload, 2, part);
  expect(seen).toHaveLength(1);
});

async function startStore() {
  const { endpoint, seen, stop } = await startScriptedServer([{ status: 200, headers: { etag: '"e"' } }]);
  const credentials = { kind: 'static', accessKeyId: 'AKID', secretAccessKey: 'secret' } as const;
  const store = new S3ObjectStore(
    { region: 'eu-west-1', credentials, endpoint, pathStyle: true },
    new SystemClock(),
  );
  onTestFinished(async () => {
    await store.close();
    await stop();
  });
  return { store, seen };
}
