import { expect, it, onTestFinished } from 'vitest';
import { OssObjectStore } from '../../../src/adapters/oss/oss-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { startScriptedServer, type Answer } from './scripted-server.js';

const object = { bucket: 'bucket', key: 'a' };
const named = { 'x-oss-request-id': 'R' };
const dated = { ...named, 'last-modified': new Date(1_000).toUTCString() };
const entry =
  '<Contents><Key>a</Key><ETag>"L"</ETag><Size>3</Size><LastModified>1970-01-01T00:00:01.500Z</LastModified></Contents>';

const ok = (headers: Record<string, string>, body = ''): Answer => ({ status: 200, headers, body });
const listing = (entries: string): Answer => ok(named, `<R><IsTruncated>false</IsTruncated>${entries}</R>`);

const calls = {
  HEAD: (store: OssObjectStore) => store.head(object),
  GET: (store: OssObjectStore) => store.get(object),
  PUT: (store: OssObjectStore) => store.put(object, Buffer.from('new'), {}),
};

async function send(method: keyof typeof calls, answers: readonly Answer[]): Promise<unknown> {
  const server = await startScriptedServer(answers);
  const credentials = { kind: 'static', accessKeyId: 'id', accessKeySecret: 'secret' } as const;
  const store = new OssObjectStore(
    { region: 'cn-hangzhou', endpoint: server.endpoint, addressing: 'path', credentials },
    new SystemClock(),
  );
  onTestFinished(() => store.close().then(() => server.stop()));
  return calls[method](store);
}

it('a HEAD takes its missing fields from a listing, also after an empty page', async () => {
  const empty = ok(
    named,
    '<R><IsTruncated>true</IsTruncated><NextContinuationToken>n</NextContinuationToken></R>',
  );
  expect(await send('HEAD', [ok({ etag: 'W/"L"' }), empty, listing(entry)])).toMatchObject({
    etag: '"L"',
    lastModifiedMs: 1_000,
  });
});

it.each<[keyof typeof calls, string, Answer[]]>([
  ['HEAD', 'the listing fails', [ok(dated), { status: 500 }]],
  ['HEAD', 'the listing has a newer object', [ok(dated), listing(entry.replace('1970', '1971'))]],
  ['HEAD', 'the listing lacks the object', [ok(dated), listing('')]],
  ['HEAD', 'the response has no date either', [ok({}), listing(entry)]],
  ['HEAD', 'the listing contradicts a proxy’s 404', [{ status: 404 }, listing(entry)]],
  ['GET', 'the object changes before the listing', [ok(dated, 'old'), listing(entry), ok(dated, 'new')]],
  ['GET', 'the second download fails', [ok(dated, 'old'), listing(entry), { status: 500 }]],
  ['PUT', 'the key holds other bytes', [ok(named), ok({ ...dated, etag: '"E"' }, 'old')]],
  ['PUT', 'the object may not be read', [ok(named), { status: 403, headers: named }]],
  ['PUT', 'the response has no request ID either', [ok({}), ok({ ...dated, etag: '"E"' }, 'new')]],
])('a %s without an ETag fails as transient if %s', async (method, _, answers) => {
  await expect(send(method, answers)).rejects.toMatchObject({ kind: 'unavailable' });
});
