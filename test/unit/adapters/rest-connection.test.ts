import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { LimitedStore } from '../../../src/adapters/decorators/limited-store.js';
import { OssObjectStore } from '../../../src/adapters/oss/oss-object-store.js';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import { S3Signer } from '../../../src/adapters/s3/s3-signer.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import type { ObjectStore } from '../../../src/ports/object-store.js';
import { errorXml, startScriptedServer } from './scripted-server.js';

const upload = { bucket: 'bucket', key: 'k', uploadId: 'u' };
const s3Keys = { kind: 'static', accessKeyId: 'id', secretAccessKey: 'secret' } as const;

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

const adapters: readonly (readonly [string, (endpoint: string) => ObjectStore])[] = [
  [
    's3',
    (endpoint) => {
      const options = { region: 'eu-west-1', endpoint, pathStyle: true, maxSockets: 2, credentials: s3Keys };
      return new S3ObjectStore(options, new SystemClock());
    },
  ],
  [
    'oss',
    (endpoint) => {
      const credentials = { kind: 'static', accessKeyId: 'id', accessKeySecret: 'secret' } as const;
      const options = { region: 'cn-hangzhou', endpoint, addressing: 'path', credentials } as const;
      return new OssObjectStore({ ...options, maxSockets: 2 }, new SystemClock());
    },
  ],
];

it.each(adapters)('on %s, a small request is not queued behind a part upload', async (_, make) => {
  const { endpoint, seen, stop } = await startScriptedServer(['hang', { status: 204 }]);
  // As in the daemon, the sockets suffice for both limits together.
  const store = new LimitedStore(make(endpoint), { requests: 1, transfers: 1 });
  stops.push(() => store.close(), stop);
  const parts = [1, 2].map((number) => store.uploadPart(upload, number, Buffer.from('x')));
  const ended = Promise.allSettled(parts);
  await expect.poll(() => seen.length).toBe(1);
  await expect(store.abort(upload)).resolves.toBe('aborted');
  await store.close();
  expect(await ended).toMatchObject([{ reason: { kind: 'cancelled' } }, { status: 'rejected' }]);
});

describe('a PUT that the server rejects with ExistingObjectIsDirectory', () => {
  const rejected = { status: 409, body: errorXml('ExistingObjectIsDirectory') };
  async function put(script: Parameters<typeof startScriptedServer>[0]) {
    const { endpoint, stop } = await startScriptedServer(script);
    const store = adapters[0]![1](endpoint);
    stops.push(() => store.close(), stop);
    return store.put(upload, Buffer.from('x'), {});
  }

  it('a PUT rejected with ExistingObjectIsDirectory is retried, because a concurrent DELETE can cause that error', async () => {
    const stored = { status: 200, headers: { etag: '"e"' } };
    await expect(put([rejected, rejected, stored])).resolves.toHaveProperty('etag');
  });

  it('a PUT rejected with ExistingObjectIsDirectory fails permanently if the key really is a directory', async () => {
    await expect(put(Array.from({ length: 5 }, () => rejected))).rejects.toMatchObject({ kind: 'invalid' });
  });
});

it('the OSS adapter rereads its credentials file after the store rejects a rotated access key', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'commitbridge-rotated-'));
  stops.push(() => rm(directory, { recursive: true }));
  const path = join(directory, 'keys');
  const rotate = (id: string) => writeFile(path, `accessKeyID=${id}\naccessKeySecret=s\n`);
  await rotate('OLD');
  const absent = { status: 404, body: errorXml('NoSuchKey') };
  const refused = { status: 403, body: errorXml('InvalidAccessKeyId') };
  const { endpoint, seen, stop } = await startScriptedServer([absent, refused, absent, refused]);
  const credentials = { kind: 'file', path } as const;
  // Freeze the clock, so that the once-per-second check of the file never runs.
  const clock = Object.assign(new SystemClock(), { monotonicMs: () => 0 });
  const options = { region: 'cn-hangzhou', endpoint, addressing: 'path', credentials } as const;
  const store = new OssObjectStore(options, clock);
  stops.push(() => store.close(), stop);
  await store.get(upload);
  await rotate('NEWER');
  await expect(store.get(upload)).rejects.toMatchObject({ kind: 'expired-credentials' });
  await store.get(upload);
  await expect(store.get(upload)).rejects.toMatchObject({ kind: 'access-denied' });
  const ids = seen.map(({ headers }) => /Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1]);
  expect(ids).toEqual(['OLD', 'OLD', 'NEWER', 'NEWER']);
});

describe('S3Signer', () => {
  it.each([
    ['https', 'a part', true, 'UNSIGNED-PAYLOAD'],
    ['https', 'a put', false, expect.stringMatching(/^[0-9a-f]{64}$/)],
    ['http', 'a part', true, expect.stringMatching(/^[0-9a-f]{64}$/)],
  ])(
    'S3Signer skips the payload hash only for part uploads over TLS (scheme: %s, request: %s)',
    async (scheme, _, isPart, hash) => {
      const signer = new S3Signer(
        { region: 'eu-west-1', endpoint: `${scheme}://host`, pathStyle: true, credentials: s3Keys },
        new SystemClock(),
      );
      const request = { method: 'PUT', bucket: 'bucket', key: 'k', body: Buffer.from('x'), isPart } as const;
      const { headers } = await signer.sign(request, s3Keys, 0);
      expect(headers['x-amz-content-sha256']).toEqual(hash);
    },
  );
});
