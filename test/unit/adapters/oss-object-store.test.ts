import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { AnswerParser } from '../../../src/adapters/http/http1/answer-parser.js';
import { OssObjectStore } from '../../../src/adapters/oss/oss-object-store.js';
import type { OssStoreOptions } from '../../../src/adapters/oss/oss-options.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { basicTime, startScriptedServer, type Answer } from './scripted-server.js';

const object = { bucket: 'bucket', key: 'dir/a' };
const upload = { ...object, uploadId: 'u' };
const parts = [{ partNumber: 1, etag: '"E"' }];
/** The response to a HEAD for a missing object. It has no body. */
const absent = { status: 404, headers: { 'x-oss-request-id': 'R' } };

const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

async function against(answers: readonly Answer[], changes: Partial<OssStoreOptions> = {}) {
  const server = await startScriptedServer(answers);
  const store = new OssObjectStore(
    {
      region: 'cn-hangzhou',
      endpoint: server.endpoint,
      addressing: 'path',
      credentials: { kind: 'static', accessKeyId: 'id', accessKeySecret: 'secret' },
      ...changes,
    },
    new SystemClock(),
  );
  stops.push(
    () => store.close(),
    () => server.stop(),
  );
  return { store, seen: server.seen };
}

const errorXml = (code: string, ec = '0001-00000001'): string =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>${code}</Code><Message>words</Message><EC>${ec}</EC></Error>\n`;

it('the OSS adapter URL-decodes a continuation token before using it to request the next page', async () => {
  const page = (more: string): Answer => ({
    status: 200,
    body: `<ListBucketResult><EncodingType>url</EncodingType>${more}</ListBucketResult>`,
  });
  const { store, seen } = await against([
    page('<IsTruncated>true</IsTruncated><NextContinuationToken>Cg%2BJ%2Fi%3D</NextContinuationToken>'),
    page('<IsTruncated>false</IsTruncated>'),
  ]);
  const { next = '' } = await store.list('bucket', '', {});
  await store.list('bucket', '', { continuation: next });
  expect(new URLSearchParams(seen[1]?.url.split('?')[1]).get('continuation-token')).toBe('Cg+J/i=');
});

describe('OssObjectStore: failures', () => {
  it.each([
    [409, 'FileAlreadyExists', 'precondition-failed'],
    [404, 'NoSuchUpload', 'no-such-upload'],
    [400, 'EntityTooSmall', 'invalid-parts'],
    [503, 'TotalQpsLimitExceeded', 'throttled'],
    [503, 'ServiceUnavailable', 'throttled'],
    [500, 'InternalError', 'unavailable'],
    [403, 'SecurityTokenExpired', 'expired-credentials'],
    [403, 'InvalidAccessKeyId', 'access-denied'],
    [403, 'RequestTimeTooSkewed', 'unavailable'],
    [400, 'RequestTimeout', 'timeout'],
    [418, 'Teapot', 'invalid'],
  ])('the OSS adapter classifies status %i with error code %s as %s', async (status, code, kind) => {
    const { store } = await against([{ status, body: errorXml(code) }]);
    await expect(store.complete(upload, parts, { ifNoneMatch: '*' })).rejects.toMatchObject({
      kind,
      message: expect.stringMatching(`^words.* code=${code} ec=0001-00000001 status=${status}$`) as string,
      details: { status, code },
    });
  });

  it('the OSS adapter’s get() returns undefined for a missing object, but fails for a missing bucket', async () => {
    const { store } = await against(
      ['NoSuchKey', 'NoSuchBucket'].map((code) => ({ status: 404, body: errorXml(code) })),
    );
    await expect(store.get(object)).resolves.toBeUndefined();
    await expect(store.get(object)).rejects.toMatchObject({ kind: 'no-such-bucket' });
  });

  it('the OSS adapter treats an unknown access key ID as expired credentials if the credentials are temporary', async () => {
    const credentials = {
      kind: 'static',
      accessKeyId: 'STS.x',
      accessKeySecret: 's',
      securityToken: 't',
    } as const;
    const { store } = await against([{ status: 403, body: errorXml('InvalidAccessKeyId') }], { credentials });
    await expect(store.get(object)).rejects.toMatchObject({ kind: 'expired-credentials' });
  });

  it.each([
    ['an <Error> in a 200', errorXml('InternalError'), 'unavailable'],
    ['an <Error> in a 200 with its own kind', errorXml('NoSuchUpload'), 'no-such-upload'],
    ['an empty 200', '', 'unavailable'],
    ['a truncated 200', '<CompleteMultipartUploadResult><ETag>', 'unavailable'],
    ['an HTML page from a proxy', '<html><body>welcome</body></html>', 'unavailable'],
  ])('CompleteMultipartUpload on OSS fails if the response is %s', async (_name, body, kind) => {
    const { store } = await against([{ status: 200, body }]);
    await expect(store.complete(upload, parts, {})).rejects.toMatchObject({ kind });
  });

  it('the OSS adapter does not mistake a proxy’s HTML page for an empty listing', async () => {
    const { store } = await against([{ status: 200, body: '<html><body>welcome</body></html>' }]);
    await expect(store.list('bucket', '', {})).rejects.toMatchObject({ kind: 'unavailable' });
  });

  it.each([
    ['a 503 without XML', { status: 503, body: 'upstream is down' } as const, 'unavailable'],
    ['a reset connection', 'reset' as const, 'unavailable'],
  ])('a PUT to OSS that gets %s fails with a transient error', async (_name, answer, kind) => {
    const { store } = await against([answer]);
    await expect(store.put(object, Buffer.from('x'), {})).rejects.toMatchObject({ kind });
  });

  it('the OSS adapter reads the error of a failed HEAD request from a response header', async () => {
    const header = Buffer.from(errorXml('SecurityTokenExpired')).toString('base64');
    const { store } = await against([{ status: 403, headers: { 'x-oss-err': header } }]);
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'expired-credentials' });
  });

  it('the OSS adapter treats a HEAD response with status 404 and no request ID as a transient proxy error', async () => {
    const { store } = await against([{ status: 404 }, absent]);
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'unavailable', isTransient: true });
    await expect(store.head(object)).resolves.toBeUndefined();
  });

  it('the error names the setting to change if OSS rejects path-style requests', async () => {
    const { store } = await against([{ status: 403, body: errorXml('SecondLevelDomainForbidden') }]);
    await expect(store.get(object)).rejects.toThrow('set stores.NAME.pathStyle to false');
  });

  it('a PUT that must not overwrite fails if a versioned OSS bucket ignores that condition, while other PUTs succeed', async () => {
    const headers = { etag: '"E"', 'x-oss-version-id': 'null' };
    // Once the adapter has seen a version ID, it checks that the key is free.
    const { store } = await against([{ status: 200, headers }, absent, { status: 200, headers }]);
    const body = Buffer.from('x');
    const ignored = { kind: 'unsupported', message: expect.stringContaining('versioning') as string };
    const writeOnce = { ifNoneMatch: '*', oneShot: true } as const;
    await expect(store.put(object, body, writeOnce)).rejects.toMatchObject(ignored);
    await expect(store.sendPut(await store.preparePut(object, writeOnce, 30), body)).rejects.toMatchObject(
      ignored,
    );
    const done = { etag: '"E"' };
    await expect(store.put(object, body, { ifNoneMatch: '*' })).resolves.toEqual(done);
    const prepared = await store.preparePut(object, { ifNoneMatch: '*' }, 30);
    await expect(store.sendPut(prepared, body)).resolves.toEqual(done);
    await expect(store.put(object, body, {})).resolves.toEqual(done);
  });
});

describe('OssObjectStore: requests', () => {
  it('the OSS adapter sends the bytes of a part unchanged', async () => {
    const { store, seen } = await against([{ status: 200, headers: { etag: '"E"' } }]);
    await store.uploadPart(upload, 1, Buffer.from('bytes'));
    expect(seen[0]).toMatchObject({ method: 'PUT', url: '/bucket/dir/a?partNumber=1&uploadId=u' });
    expect(seen[0]!.body.toString()).toBe('bytes');
  });

  it('the OSS adapter sends the ifNoneMatch option as the x-oss-forbid-overwrite header', async () => {
    const { store, seen } = await against([{ status: 200, headers: { etag: '"E"' } }]);
    await store.put(object, Buffer.from('x'), { ifNoneMatch: '*' });
    expect(seen[0]!.headers).toMatchObject({ 'x-oss-forbid-overwrite': 'true' });
  });

  it('the OSS adapter does not normalise dots and slashes in keys', async () => {
    const { store, seen } = await against([{ status: 200, headers: { etag: '"E"' } }]);
    for (const key of ['a/../b', './c', 'a//b', 'a b+c%41?'])
      await store.put({ bucket: 'bucket', key }, Buffer.from(''), {});
    expect(seen.map(({ url }) => url)).toEqual([
      '/bucket/a/../b',
      '/bucket/./c',
      '/bucket/a//b',
      '/bucket/a%20b%2Bc%2541%3F',
    ]);
  });

  it('the OSS adapter puts the bucket in the Host header for virtual-hosted addressing, but not for a CNAME', async () => {
    const virtual = await against([absent], { addressing: 'virtual-host' });
    await virtual.store.head(object);
    expect(virtual.seen[0]).toMatchObject({
      url: '/dir/a',
      headers: { host: 'bucket.oss-cn-hangzhou.aliyuncs.com' },
    });
    const cname = await against([absent], { addressing: 'cname' });
    await cname.store.head(object);
    expect(cname.seen[0]!.url).toBe('/dir/a');
    expect(cname.seen[0]!.headers.host).toMatch(/^127\.0\.0\.1:/);
  });

  it('the OSS adapter signs each request with the injected clock and a matching access key and session token', async () => {
    const { endpoint, seen, stop } = await startScriptedServer([
      { status: 404, headers: { ...absent.headers, date: 'Sat, 03 Feb 2001 04:05:06 GMT' } },
    ]);
    const clock = Object.assign(new SystemClock(), { nowMs: () => Date.UTC(2001, 1, 3, 4, 5, 6) });
    let issued = 0;
    const store = new OssObjectStore(
      {
        region: 'cn-hangzhou',
        endpoint,
        addressing: 'path',
        credentials: {
          kind: 'sts',
          roleArn: 'acs:ram::1:role/x',
          sessionName: 'x',
          durationSeconds: 900,
          source: { accessKeyId: 'id', accessKeySecret: 'secret' },
        },
      },
      clock,
      () => {
        issued++;
        const keys = { accessKeyId: `STS.${issued}`, accessKeySecret: 's', securityToken: `token-${issued}` };
        // These credentials expire immediately, so the next request fetches new ones.
        return Promise.resolve({ ...keys, expiration: new Date(clock.nowMs()) });
      },
    );
    stops.push(() => store.close(), stop);
    await Promise.all([store.head(object), store.head(object)]);
    await store.head(object);
    expect(seen.map(({ headers }) => headers['x-oss-date'])).toEqual(seen.map(() => '20010203T040506Z'));
    for (const { headers } of seen) {
      const [, token = ''] = /^token-(\d)$/.exec(String(headers['x-oss-security-token'])) ?? [];
      expect(headers.authorization).toContain(`Credential=STS.${token}/20010203/cn-hangzhou/oss/`);
    }
    expect(new Set(seen.map(({ headers }) => headers['x-oss-security-token'])).size).toBe(2);
  });

  it.each(['v4', 'v1'] as const)(
    'a slow CompleteMultipartUpload response does not shift the expiry of URLs signed later (OSS signature %s)',
    async (signature) => {
      let nowMs = Date.UTC(2026, 10, 30, 12);
      const date = (): string => new Date(nowMs).toUTCString();
      const clock = Object.assign(new SystemClock(), { nowMs: () => nowMs });
      const headers = { date: date() };
      let beingRead = (): void => undefined;
      const bodyMayCome = new Promise<void>((resolve) => (beingRead = resolve));
      const body = '<CompleteMultipartUploadResult><ETag>"E"</ETag></CompleteMultipartUploadResult>';
      const server = await startScriptedServer([
        { status: 200, headers, body, pause: () => bodyMayCome },
        { status: 200, headers: { etag: '"E"' } },
      ]);
      const store = new OssObjectStore(
        {
          region: 'cn-hangzhou',
          endpoint: server.endpoint,
          addressing: 'path',
          signature,
          credentials: { kind: 'static', accessKeyId: 'id', accessKeySecret: 'secret' },
        },
        clock,
      );
      stops.push(
        () => store.close(),
        () => server.stop(),
      );
      const received = vi.spyOn(AnswerParser.prototype, 'push');
      onTestFinished(() => received.mockRestore());
      const complete = store.complete(upload, parts, {});
      // The response headers must arrive before the clock moves.
      await expect.poll(() => received).toHaveBeenCalled();
      nowMs += 35_000;
      beingRead();
      await complete;
      await store.sendPut(await store.preparePut(object, {}, 30), Buffer.from('x'));
      const query = new URL(server.seen[1]!.url, 'http://host').searchParams;
      const untilMs =
        signature === 'v1'
          ? Number(query.get('Expires')) * 1_000
          : basicTime(query.get('x-oss-date')) + Number(query.get('x-oss-expires')) * 1_000;
      expect(untilMs).toBe(nowMs + 30_000);
    },
  );

  it('the OSS adapter signs with the server’s time after it has learned that time from a response', async () => {
    const date = new Date(Date.now() + 3_600_000).toUTCString();
    const skewed = { status: 403, headers: { date }, body: errorXml('RequestTimeTooSkewed') };
    const { store, seen } = await against([skewed, { status: 404, headers: { ...absent.headers, date } }]);
    await expect(store.get(object)).rejects.toMatchObject({ kind: 'unavailable' });
    await store.head(object);
    const day = (index: number): number => basicTime(seen[index]!.headers['x-oss-date']);
    expect(day(1) - day(0)).toBeGreaterThan(3_500_000);
  });
});

describe('OssObjectStore: lifecycle', () => {
  it.each([
    [
      'returns the enabled rules that abort uploads or delete objects',
      {
        status: 200,
        body: `<LifecycleConfiguration>
          <Rule><ID>1</ID><Prefix>a/</Prefix><Status>Enabled</Status>
            <AbortMultipartUpload><Days>3</Days></AbortMultipartUpload></Rule>
          <Rule><ID>2</ID><Prefix>b/</Prefix><Status>Disabled</Status>
            <AbortMultipartUpload><Days>1</Days></AbortMultipartUpload></Rule>
          <Rule><ID>3</ID><Prefix></Prefix><Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule>
          <Rule><ID>4</ID><Prefix></Prefix><Status>Enabled</Status>
            <AbortMultipartUpload><Days>7</Days></AbortMultipartUpload></Rule>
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
      { status: 404, body: errorXml('NoSuchLifecycle') },
      [],
    ],
    ['returns undefined if access is denied', { status: 403, body: errorXml('AccessDenied') }, undefined],
  ])('reading the lifecycle rules of an OSS bucket %s', async (_, answer, expected) => {
    const { store } = await against([answer]);
    await expect(store.lifecycle('bucket')).resolves.toEqual(expected);
  });
});
