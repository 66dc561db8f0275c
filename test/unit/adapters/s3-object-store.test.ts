import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import type { S3StoreOptions } from '../../../src/adapters/s3/s3-options.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { eventually } from '../../support/eventually.js';
import { startScriptedServer, errorXml } from './scripted-server.js';
import type { Answer, SeenRequest } from './scripted-server.js';

const object = { bucket: 'bucket', key: 'k' };
const upload = { ...object, uploadId: 'u' };
const parts = [{ partNumber: 1, etag: '"e"', sizeBytes: 1 }];
const completed = '<CompleteMultipartUploadResult><ETag>"x-1"</ETag></CompleteMultipartUploadResult>';

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  await Promise.all(stops.splice(0).map((stop) => stop()));
});

async function against(
  answers: readonly Answer[],
  options: Partial<S3StoreOptions> = {},
): Promise<{ store: S3ObjectStore; seen: SeenRequest[] }> {
  const { endpoint, seen, stop } = await startScriptedServer(answers);
  const store = offline({ endpoint, pathStyle: true, ...options });
  stops.push(stop, () => store.close());
  return { store, seen };
}

function offline(options: Partial<S3StoreOptions> = {}): S3ObjectStore {
  const credentials = { kind: 'static', accessKeyId: 'AKID', secretAccessKey: 'secret' } as const;
  return new S3ObjectStore({ region: 'eu-west-1', credentials, ...options }, new SystemClock());
}

describe('S3ObjectStore: responses to a Complete', () => {
  it.each([
    ['an error in the body of a 200', errorXml('InternalError')],
    ['an error followed by a line break', `${errorXml('InternalError')}\n`],
    ['an error after keep-alive whitespace', `   \n  ${errorXml('InternalError')}`],
    ['a 200 without a body', ''],
    ['a 200 with half a body', '<CompleteMultipartUploadResult><ETag>"x'],
    ['a 200 with an HTML page', '<html><body>hello</body></html>'],
    ['a 200 that is not XML', 'OK'],
  ])('CompleteMultipartUpload on S3 fails if the response is %s', async (_, body) => {
    const { store, seen } = await against([{ status: 200, body }]);
    await expect(store.complete(upload, parts, {})).rejects.toMatchObject({
      name: 'StoreError',
      kind: 'unavailable',
    });
    expect(seen).toHaveLength(1);
  });

  it('an error in the body of a 200 response to CompleteMultipartUpload is classified by its error code', async () => {
    const { store } = await against([{ status: 200, body: errorXml('SlowDown') }]);
    await expect(store.complete(upload, parts, {})).rejects.toMatchObject({ kind: 'throttled' });
  });

  it('the S3 adapter ignores leading whitespace in the response to CompleteMultipartUpload', async () => {
    const { store } = await against([{ status: 200, body: `  \n  ${completed}` }]);
    await expect(store.complete(upload, parts, {})).resolves.toEqual({ etag: '"x-1"' });
  });

  it('the S3 adapter treats NoSuchKey from CompleteMultipartUpload as a missing upload', async () => {
    const { store } = await against([{ status: 404, body: errorXml('NoSuchKey') }]);
    await expect(store.complete(upload, parts, {})).rejects.toMatchObject({ kind: 'no-such-upload' });
  });

  it('the S3 adapter sends If-None-Match with a conditional CompleteMultipartUpload', async () => {
    const { store, seen } = await against([{ status: 200, body: completed }]);
    await store.complete(upload, parts, { ifNoneMatch: '*' });
    expect(seen[0]?.headers['if-none-match']).toBe('*');
  });
});

describe('S3ObjectStore: a proxy’s HTML page with status 200', () => {
  const page = { status: 200, headers: { 'content-type': 'text/html' }, body: '<html><p>Welcome</p></html>' };
  it.each<[string, (store: S3ObjectStore) => Promise<unknown>]>([
    ['get', (store) => store.get(object)],
    ['head', (store) => store.head(object)],
    ['put', (store) => store.put(object, Buffer.from('x'), {})],
    ['initiate', (store) => store.initiate(object, {})],
    ['uploadPart', (store) => store.uploadPart(upload, 1, Buffer.from('x'))],
    ['list', (store) => store.list('bucket', '', {})],
    ['listUploads', (store) => store.listUploads('bucket', '', {})],
    ['listParts', (store) => store.listParts(upload, {})],
  ])(
    'the S3 call %s fails with a transient error if a proxy returns an HTML page with status 200',
    async (_, call) => {
      const { store } = await against([page]);
      await expect(call(store)).rejects.toMatchObject({ name: 'StoreError', kind: 'unavailable' });
    },
  );
});

describe('S3ObjectStore: a 404 to a HEAD', () => {
  const id = { 'x-amz-request-id': 'R' };
  const there = { ...id, etag: '"e"', 'content-length': '1', 'last-modified': new Date(0).toUTCString() };

  it('a HEAD response with status 404 and no request ID is a transient proxy error if earlier responses had IDs', async () => {
    const { store } = await against([
      { status: 200, headers: there },
      { status: 404 },
      { status: 404, headers: id },
    ]);
    await expect(store.head(object)).resolves.toMatchObject({ etag: '"e"' });
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'unavailable', isTransient: true });
    await expect(store.head(object)).resolves.toBeUndefined();
  });

  it('a HEAD response with status 404 and no request ID means a missing object if the store never sends IDs', async () => {
    const { 'x-amz-request-id': _, ...plain } = there;
    const { store } = await against([{ status: 200, headers: plain }, { status: 404 }]);
    await store.head(object);
    await expect(store.head(object)).resolves.toBeUndefined();
  });
});

it('the S3 adapter sends Content-MD5 with DeleteObjects, because older servers require it', async () => {
  const { store, seen } = await against([{ status: 200, body: '<DeleteResult></DeleteResult>' }]);
  await store.deleteMany('bucket', ['a', 'b']);
  const md5 = createHash('md5').update(seen[0]!.body).digest('base64');
  expect(seen[0]?.headers['content-md5']).toBe(md5);
  expect(seen[0]?.headers.authorization).toContain('content-md5');
});

describe('S3ObjectStore: failures', () => {
  it.each([
    [
      'an HTML page with status 503',
      { status: 503, body: '<html>Service Unavailable</html>' },
      'unavailable',
    ],
    ['plain text with status 502', { status: 502, body: 'Bad Gateway' }, 'unavailable'],
    ['an HTML page with status 404', { status: 404, body: '<html>Not Found</html>' }, 'invalid'],
    ['an empty 404', { status: 404 }, 'invalid'],
    ['a reset connection', 'reset', 'unavailable'],
    [
      'a truncated response',
      { status: 200, headers: { 'content-length': '100' }, body: 'half', cut: true },
      'unavailable',
    ],
  ] as const)(
    'the S3 adapter maps %s to the right error kind, and does not retry',
    async (_, answer, kind) => {
      const { store, seen } = await against([answer]);
      await expect(store.get(object)).rejects.toMatchObject({ name: 'StoreError', kind });
      expect(seen).toHaveLength(1);
    },
  );

  it('the error for a denied S3 request names the IAM action that the request needs', async () => {
    const denied = { status: 403, body: errorXml('AccessDenied') };
    const { store } = await against([
      denied,
      denied,
      denied,
      { status: 403, body: errorXml('InvalidAccessKeyId') },
    ]);
    await expect(store.initiate(object, {})).rejects.toThrow(/ needs=s3:PutObject$/);
    await expect(store.abort(upload)).rejects.toThrow(/ needs=s3:AbortMultipartUpload$/);
    await expect(store.listUploads('bucket', '', {})).rejects.toThrow(
      / needs=s3:ListBucketMultipartUploads$/,
    );
    await expect(store.delete(object, {})).rejects.toThrow(/ status=403$/);
  });

  it('the S3 adapter’s get() returns undefined for a missing object, but fails for a missing bucket', async () => {
    const { store } = await against(
      ['NoSuchKey', 'NoSuchBucket'].map((code) => ({ status: 404, body: errorXml(code) })),
    );
    await expect(store.get(object)).resolves.toBeUndefined();
    await expect(store.get(object)).rejects.toMatchObject({ kind: 'no-such-bucket' });
  });

  it('the S3 adapter reports throttling with the Retry-After delay, and leaves retrying to its caller', async () => {
    const { store, seen } = await against([
      { status: 503, headers: { 'retry-after': '2' }, body: errorXml('SlowDown') },
    ]);
    await expect(store.abort(upload)).rejects.toMatchObject({
      kind: 'throttled',
      message: 'Said the store. code=SlowDown status=503',
      details: { retryAfterMs: 2_000, status: 503, code: 'SlowDown' },
    });
    expect(seen).toHaveLength(1);
  });

  it('the S3 adapter can cancel a HEAD request in flight', async () => {
    const { store } = await against(['hang']);
    await expect(store.head(object, { signal: AbortSignal.timeout(50) })).rejects.toMatchObject({
      kind: 'cancelled',
    });
  });

  it('the S3 adapter can cancel a GET request in flight', async () => {
    const { store } = await against(['hang']);
    await expect(store.get(object, { signal: AbortSignal.timeout(50) })).rejects.toMatchObject({
      kind: 'cancelled',
    });
  });

  it('an S3 request that is cancelled while it waits for a connection is never sent', async () => {
    const { store, seen } = await against(['hang'], { maxSockets: 1 });
    const [first, second] = [new AbortController(), new AbortController()];
    const sent = store.abort(upload, { signal: first.signal });
    await eventually(() => expect(seen).toHaveLength(1));
    const waiting = store.abort(upload, { signal: second.signal });
    second.abort();
    await expect(waiting).rejects.toMatchObject({ kind: 'cancelled' });
    first.abort();
    await expect(sent).rejects.toMatchObject({ kind: 'cancelled' });
    expect(seen).toHaveLength(1);
  });

  it('the S3 adapter signs with the server’s time after it has learned that time from a response', async () => {
    const date = new Date(Date.now() + 3_600_000).toUTCString();
    const { store, seen } = await against([
      { status: 403, headers: { date }, body: errorXml('RequestTimeTooSkewed') },
      { status: 204, headers: { date } },
    ]);
    await expect(store.abort(upload)).rejects.toMatchObject({ kind: 'unavailable' });
    await store.abort(upload);
    const hours = seen.map(({ headers }) => String(headers['x-amz-date']).slice(0, 11));
    expect(hours[1]).not.toBe(hours[0]);
    const { url } = await store.presignPart(upload, 1, 60);
    expect(new URL(url).searchParams.get('X-Amz-Date')?.slice(0, 11)).toBe(hours[1]);
  });

  it('the S3 adapter reports If-Match on a missing key as precondition-failed', async () => {
    const { store } = await against([{ status: 404, body: errorXml('NoSuchKey') }]);
    await expect(store.put(object, Buffer.from('x'), { ifMatch: '"e"' })).rejects.toMatchObject({
      kind: 'precondition-failed',
    });
  });

  it('the S3 adapter rejects a request, without sending it, if the store lacks a capability that it needs', async () => {
    const capabilities = {
      conditionalPut: false,
      conditionalOverwrite: false,
      conditionalComplete: false,
      conditionalDelete: false,
      listUploadsByPrefix: false,
      presign: false,
    };
    const { store, seen } = await against([{ status: 200 }], { capabilities });
    const calls = [
      store.put(object, Buffer.from('x'), { ifNoneMatch: '*' }),
      store.put(object, Buffer.from('x'), { ifMatch: '"e"' }),
      store.complete(upload, parts, { ifNoneMatch: '*' }),
      store.delete(object, { ifMatch: '"e"' }),
      store.listUploads('bucket', '', {}),
      store.presignPart(upload, 1, 60),
      store.preparePut(object, {}, 60),
      store.prepareDelete(object, {}, 60),
    ];
    for (const result of await Promise.allSettled(calls)) {
      expect(result).toMatchObject({ status: 'rejected', reason: { kind: 'unsupported' } });
    }
    expect(seen).toEqual([]);
  });
});

describe('S3ObjectStore: requests', () => {
  it('the S3 adapter sends Content-MD5, which Object Lock requires, with every body except presigned parts', async () => {
    const stored = { status: 200, headers: { etag: '"e"' } };
    const { store, seen } = await against([stored, stored, stored, stored]);
    const body = Buffer.from('x');
    await store.put(object, body, {});
    await store.uploadPart(upload, 1, body);
    await store.sendPut(await store.preparePut(object, { knownBody: body }, 60), body);
    expect(seen.at(-1)?.url).toContain('X-Amz-SignedHeaders=content-md5%3Bhost');
    const md5 = createHash('md5').update(body).digest('base64');
    expect(seen.map(({ headers }) => headers['content-md5'])).toEqual([md5, md5, md5]);
    await store.sendPart(await store.presignPart(upload, 1, 60), body);
    expect(seen.at(-1)?.headers).not.toHaveProperty('content-md5');
  });

  it('the S3 adapter sends a part without SDK checksums and without Expect: 100-continue', async () => {
    const { store, seen } = await against([{ status: 200, headers: { etag: '"e"' } }]);
    await store.uploadPart(upload, 1, Buffer.alloc(3_000_000));
    const names = Object.keys(seen[0]?.headers ?? {});
    expect(names.filter((name) => /checksum|sdk-checksum|trailer|^expect$/.test(name))).toEqual([]);
    expect(seen[0]?.headers['content-length']).toBe('3000000');
    expect(seen[0]?.body).toHaveLength(3_000_000);
  });

  it('the S3 adapter sends encryption headers for all new objects, and the storage class only for output files', async () => {
    const stored = { status: 200, headers: { etag: '"e"' } };
    const opened = '<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>';
    const { store, seen } = await against([{ status: 200, body: opened }, stored, stored], {
      encryption: { mode: 'aws:kms:dsse', kmsKeyId: 'key-1', context: '{"a":"b"}' },
      storageClass: 'GLACIER',
    });
    await store.initiate(object, {});
    await store.put(object, Buffer.from('x'), { isOutput: true });
    await store.put(object, Buffer.from('x'), {});
    for (const { headers } of seen) {
      expect(headers).toMatchObject({
        'x-amz-server-side-encryption': 'aws:kms:dsse',
        'x-amz-server-side-encryption-context': 'eyJhIjoiYiJ9',
        'x-amz-server-side-encryption-aws-kms-key-id': 'key-1',
      });
    }
    expect(seen.map(({ headers }) => headers['x-amz-storage-class'])).toEqual([
      'GLACIER',
      'GLACIER',
      undefined,
    ]);
  });

  it('the S3 adapter returns metadata names in lower case', async () => {
    const headers = {
      etag: '"e"',
      'content-length': '1',
      'last-modified': 'Tue, 01 Dec 2026 00:00:00 GMT',
      'x-amz-meta-Commitbridge-Id': 'v',
    };
    const { store } = await against([{ status: 200, headers }]);
    await expect(store.head(object)).resolves.toMatchObject({ metadata: { 'commitbridge-id': 'v' } });
  });

  it('deleteMany reports the keys that S3 failed to delete, but not keys that were already missing', async () => {
    const body = `<DeleteResult>
      <Error><Key>a</Key><Code>AccessDenied</Code><Message>no</Message></Error>
      <Error><Key>b</Key><Code>NoSuchKey</Code><Message>gone</Message></Error></DeleteResult>`;
    const { store } = await against([{ status: 200, body }]);
    await expect(store.deleteMany('bucket', ['a', 'b', 'c'])).resolves.toEqual({
      failed: [{ key: 'a', message: 'AccessDenied: no' }],
    });
  });

  it.each([
    [
      'returns the enabled rules that abort uploads or delete objects',
      {
        status: 200,
        body: `<LifecycleConfiguration>
          <Rule><ID>1</ID><Status>Enabled</Status><Filter><Prefix>a/</Prefix></Filter>
            <AbortIncompleteMultipartUpload><DaysAfterInitiation>3</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>
          <Rule><ID>2</ID><Status>Disabled</Status><Filter><Prefix>b/</Prefix></Filter>
            <AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>
          <Rule><ID>3</ID><Status>Enabled</Status><Filter/><Expiration><Days>9</Days></Expiration></Rule>
          <Rule><ID>5</ID><Status>Enabled</Status><Filter><And><Prefix>c/</Prefix><Tag><Key>k</Key><Value>v</Value></Tag></And></Filter>
            <Expiration><Days>1</Days></Expiration></Rule>
          <Rule><ID>4</ID><Status>Enabled</Status><Filter/>
            <AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>
        </LifecycleConfiguration>`,
      },
      [
        { prefix: 'a/', daysAfterInitiation: 3 },
        { prefix: '', expirationDays: 9 },
        { prefix: '', daysAfterInitiation: 7 },
      ],
    ],
    [
      'returns no rules if the bucket has no lifecycle configuration',
      { status: 404, body: errorXml('NoSuchLifecycleConfiguration') },
      [],
    ],
    ['returns undefined if access is denied', { status: 403, body: errorXml('AccessDenied') }, undefined],
    [
      'returns undefined if the store does not implement the request',
      { status: 501, body: errorXml('NotImplemented') },
      undefined,
    ],
  ])('reading the lifecycle rules of an S3 bucket %s', async (_, answer, expected) => {
    const { store } = await against([answer]);
    await expect(store.lifecycle('bucket')).resolves.toEqual(expected);
  });
});

describe('S3ObjectStore: credentials from a file', () => {
  const fileWithOldKeys = async (): Promise<{ path: string; write: (id: string) => Promise<void> }> => {
    const directory = await mkdtemp(join(tmpdir(), 'commitbridge-credentials-'));
    stops.push(() => rm(directory, { recursive: true }));
    const path = join(directory, 'credentials');
    const write = (id: string): Promise<void> =>
      writeFile(
        path,
        JSON.stringify({ AccessKeyId: id, SecretAccessKey: `secret of ${id}`, SessionToken: `t-${id}` }),
      );
    await write('OLD');
    return { path, write };
  };

  it('the credentials file is reread when S3 reports that the credentials have expired', async () => {
    const { path, write } = await fileWithOldKeys();
    const { store, seen } = await against(
      [{ status: 200 }, { status: 400, body: errorXml('ExpiredToken') }, { status: 204 }],
      { credentials: { kind: 'file', path } },
    );
    await store.abort(upload);
    await write('NEWER');
    await expect(store.abort(upload)).rejects.toMatchObject({ kind: 'expired-credentials' });
    await store.abort(upload);
    const keys = seen.map(({ headers }) => /Credential=(\w+)/.exec(headers.authorization ?? '')?.[1]);
    expect(keys).toEqual(['OLD', 'OLD', 'NEWER']);
    expect(seen[2]?.headers['x-amz-security-token']).toBe('t-NEWER');
  });

  it('the credentials file is reread when S3 rejects a request that was presigned with old credentials', async () => {
    const { path, write } = await fileWithOldKeys();
    const { store, seen } = await against(
      [
        { status: 400, body: errorXml('ExpiredToken') },
        { status: 200, headers: { etag: '"E"' } },
      ],
      { credentials: { kind: 'file', path } },
    );
    const prepared = await store.preparePut(object, {}, 30);
    await write('NEWER');
    const late = store.sendPut(prepared, Buffer.from('x'));
    await expect(late).rejects.toMatchObject({ kind: 'expired-credentials' });
    await store.sendPut(await store.preparePut(object, {}, 30), Buffer.from('x'));
    const queries = seen.map(({ url }) => new URL(url, 'http://host').searchParams);
    expect(queries.map((query) => query.get('X-Amz-Security-Token'))).toEqual(['t-OLD', 't-NEWER']);
  });

  it('a missing credentials file causes a no-credentials error that names the path', async () => {
    const store = offline({
      credentials: { kind: 'file', path: '/nowhere/credentials' },
      endpoint: 'http://127.0.0.1:9',
    });
    await expect(store.head(object)).rejects.toMatchObject({
      kind: 'no-credentials',
      message: expect.stringContaining('/nowhere/credentials') as string,
    });
  });
});

describe('S3ObjectStore: signed URLs', () => {
  it('presigned S3 URLs sign only the Host header and include no checksum', async () => {
    const { url, headers } = await offline().presignPart({ ...upload, key: 'a b/c+d%é' }, 7, 600);
    const { host, pathname, searchParams } = new URL(url);
    expect(host).toBe('bucket.s3.eu-west-1.amazonaws.com');
    expect(pathname).toBe('/a%20b/c%2Bd%25%C3%A9');
    expect(headers).toEqual({});
    expect([...searchParams.keys()].sort()).toEqual([
      'X-Amz-Algorithm',
      'X-Amz-Content-Sha256',
      'X-Amz-Credential',
      'X-Amz-Date',
      'X-Amz-Expires',
      'X-Amz-Signature',
      'X-Amz-SignedHeaders',
      'partNumber',
      'uploadId',
    ]);
    expect(searchParams.get('X-Amz-SignedHeaders')).toBe('host');
    expect(searchParams.get('X-Amz-Expires')).toBe('600');
  });

  it('presigned S3 URLs follow the AWS rules for path-style and virtual-hosted addressing', async () => {
    const host = async (bucket: string, options: Partial<S3StoreOptions> = {}): Promise<string> => {
      const { url } = await offline(options).presignPart({ ...upload, bucket }, 1, 60);
      return url.slice(0, url.indexOf('?'));
    };
    expect(await host('with.dots')).toBe('https://s3.eu-west-1.amazonaws.com/with.dots/k');
    expect(await host('plain', { region: 'cn-north-1' })).toBe(
      'https://plain.s3.cn-north-1.amazonaws.com.cn/k',
    );
    expect(await host('plain', { endpoint: 'http://host:81', pathStyle: true })).toBe(
      'http://host:81/plain/k',
    );
    expect(await host('plain', { endpoint: 'https://host' })).toBe('https://plain.host/k');
  });

  it('presigned S3 URLs expire no later than the credentials that signed them', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'commitbridge-credentials-'));
    stops.push(() => rm(directory, { recursive: true }));
    const path = join(directory, 'credentials');
    const endsAtMs = Date.now() + 120_000;
    const expiring = (ms: number): Promise<void> =>
      writeFile(
        path,
        JSON.stringify({
          AccessKeyId: 'A',
          SecretAccessKey: 's',
          SessionToken: 't',
          Expiration: new Date(ms).toISOString(),
        }),
      );
    await expiring(endsAtMs);
    const { url, expiresAtMs } = await offline({ credentials: { kind: 'file', path } }).presignPart(
      upload,
      1,
      600,
    );
    expect(expiresAtMs).toBeLessThanOrEqual(endsAtMs);
    expect(expiresAtMs).toBeGreaterThan(endsAtMs - 5_000);
    expect(new URL(url).searchParams.get('X-Amz-Security-Token')).toBe('t');
    await expiring(Date.now());
    await expect(
      offline({ credentials: { kind: 'file', path } }).presignPart(upload, 1, 600),
    ).rejects.toMatchObject({ kind: 'expired-credentials' });
  });
});
