import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Storage, TransferManager } from '@google-cloud/storage';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { GcsObjectStore } from '../../src/adapters/gcs/gcs-object-store.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { skippingClock } from '../support/directories/lake.js';
import { GcsDouble } from '../support/gcs-double/gcs-double.js';
import { closeAllDaemons, newMemoryStore, startMemoryDaemon } from '../support/memory-daemon/index.js';
import { replace, SharedTable } from '../support/memory-daemon/shared-table.js';
import { repoRoot } from '../support/servers/index.js';

const object = { bucket: 'lake', key: 'day=1/é a' };
const rows = Buffer.from('rows');

let double: GcsDouble;
let home: string;
/** A fake instance metadata server. Every test points Google's library at it. */
const metadata = createServer(({ url = '' }, response) => {
  const { identity } = double;
  const said = url.includes('/token')
    ? JSON.stringify(identity.issue())
    : url.includes('/email')
      ? identity.email
      : 'googleapis.com';
  response.writeHead(200, { 'metadata-flavor': 'Google', connection: 'close' }).end(said);
});
beforeEach(async () => {
  double = await GcsDouble.start({ limitsRewrites: false });
  home = await mkdtemp(join(tmpdir(), 'commitbridge-gcs-'));
  await once(metadata.listen(0, '127.0.0.1'), 'listening');
  vi.stubEnv('GCE_METADATA_HOST', `127.0.0.1:${(metadata.address() as AddressInfo).port}`);
  vi.stubEnv('NO_PROXY', '127.0.0.1');
  vi.stubEnv('HOME', home);
  for (const name of ['GOOGLE_APPLICATION_CREDENTIALS', 'CLOUDSDK_CONFIG', 'GCE_METADATA_IP'])
    vi.stubEnv(name, undefined);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await once(metadata.close(), 'close');
  await double.stop();
  await rm(home, { recursive: true });
});

const storeOf = (options = {}) =>
  new GcsObjectStore({ ...double.options, ...options }, new SystemClock(), double.identity.fetch);

it('signatures count as dear only with the credentials of the machine', () => {
  const hmac = { kind: 'static', accessKeyId: 'id', secretAccessKey: 'secret' };
  const stores = [{ kind: 'default-chain' }, hmac].map((credentials) => storeOf({ credentials }));
  expect(stores.map(({ capabilities }) => capabilities.dearSignatures)).toEqual([true, undefined]);
});

async function storeByFile(content: string | Buffer) {
  const path = join(home, 'key.json');
  await writeFile(path, content);
  return storeOf({ credentials: { kind: 'file', path } });
}

async function writeBySignedUrl(store: GcsObjectStore) {
  const upload = { ...object, uploadId: await store.initiate(object, {}) };
  const { etag } = await store.sendPart(await store.presignPart(upload, 1, 60), rows);
  await store.complete(upload, [{ partNumber: 1, etag }], {});
  return Buffer.from((await store.get(object))!.body).toString();
}

describe('credentials', () => {
  it('the GCS adapter signs URLs without IAM using a key file, even with a BOM and CRLF line endings', async () => {
    double.identity.maySignBlobs = false;
    const text = `\ufeff${JSON.stringify(double.identity.keyFile, null, 2).replaceAll('\n', '\r\n')}`;
    expect(await writeBySignedUrl(await storeByFile(Buffer.from(text)))).toBe('rows');
    expect(double.identity.tokens.size).toBe(1);
  });

  it('a VM without a private key signs URLs through IAM, and the error names the permission if that is denied', async () => {
    const store = storeOf({ credentials: { kind: 'default-chain' } });
    expect(await writeBySignedUrl(store)).toBe('rows');
    double.identity.maySignBlobs = false;
    await expect(writeBySignedUrl(store)).rejects.toMatchObject({
      kind: 'no-credentials',
      message: expect.stringContaining('signBlob') as string,
    });
  });

  it('IAM gets a bounded number of requests at once, and an outage of 8 s repeats no finished signature', async () => {
    const clock = skippingClock();
    const counts = { inFlight: 0, most: 0, signed: 0, refused: 0 };
    let outageEndMs = 0;
    const iam: typeof fetch = async () => {
      counts.most = Math.max(counts.most, ++counts.inFlight);
      await setImmediate();
      counts.inFlight--;
      if (clock.nowMs() < outageEndMs) return Response.json({ error: ++counts.refused }, { status: 503 });
      if (++counts.signed === 100) outageEndMs = clock.nowMs() + 8_000;
      return Response.json({ signedBlob: 'AA==' });
    };
    const store = new GcsObjectStore(
      { ...double.options, credentials: { kind: 'default-chain' } },
      clock,
      iam,
    );
    await Promise.all(Array.from({ length: 200 }, () => store.prepareDelete(object, {}, 30)));
    expect(counts).toMatchObject({ most: 64, signed: 200 });
    expect(counts.refused).toBeGreaterThan(0);
    expect(double.identity.tokens.size).toBe(1);
  });

  it('an overwrite of 1,500 files uses every signature and backs off, if IAM allows 1,000 per minute', async () => {
    const clock = skippingClock();
    const counts = { signed: 0, refused: 0 };
    let renewalMs = 0;
    const iam: typeof fetch = async () => {
      if (clock.nowMs() < renewalMs) return Response.json({ error: ++counts.refused }, { status: 429 });
      if (++counts.signed === 1_000) renewalMs = clock.nowMs() + 60_000;
      return Response.json({ signedBlob: 'AA==' });
    };
    const signer = new GcsObjectStore(
      { ...double.options, credentials: { kind: 'default-chain' } },
      clock,
      iam,
    );
    // The objects are in memory, because the clock would skip ahead of requests on a socket.
    const memory = newMemoryStore({ conditionalDeleteMany: false });
    const prepare = memory.prepareDelete.bind(memory);
    memory.prepareDelete = (...request) => signer.prepareDelete(...request).then(() => prepare(...request));
    for (let index = 0; index < 1_500; index++)
      await memory.put({ bucket: 'lake', key: `t/${index}` }, rows, {});
    onTestFinished(closeAllDaemons);
    const table = new SharedTable(memory, 's3a://lake/t');
    const on = await startMemoryDaemon({ memory, completeConcurrency: 128 });
    await (await table.job(['new'], replace, { on })).job.commit();
    expect([table.names(), counts.signed, double.identity.tokens.size]).toEqual([['new'], 1_500, 1]);
    expect(counts.refused).toBeGreaterThan(0);
    expect(counts.refused).toBeLessThan(300);
  });

  it('the built daemon gets its credentials from the VM’s metadata server', async () => {
    const env = {
      GCE_METADATA_HOST: process.env['GCE_METADATA_HOST'],
      HOME: home,
      COMMITBRIDGE_STORES_MAIN_TYPE: 'gcs',
      COMMITBRIDGE_STORES_MAIN_ENDPOINT: double.endpoint,
      // The address of IAM cannot be pointed at a fake server, so turn URL signing off.
      COMMITBRIDGE_STORES_MAIN_CAPABILITIES_PRESIGN: 'false',
      COMMITBRIDGE_ROOTS: '[{"uri":"gs://lake/","store":"main"}]',
    };
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [join(repoRoot, 'dist/main.js'), 'check'],
      { env },
    );
    expect(stdout).toMatch(/^ok .* file of a job/m);
    // One for the probes of `check`, and one for the engine that runs its jobs.
    expect(double.identity.tokens.size).toBe(2);
  });

  it('user credentials can write objects, but cannot sign URLs', async () => {
    const store = await storeByFile(
      '{"type":"authorized_user","client_id":"a","client_secret":"b","refresh_token":"c"}',
    );
    await store.put(object, rows, {});
    await expect(writeBySignedUrl(store)).rejects.toThrow(
      /presign to false.*a stalled daemon can delete.*do not belong to a service account/,
    );
  });

  it.each(['get', 'head'] as const)(
    'the GCS adapter fetches a new access token after %s finds that the old token was revoked',
    async (call) => {
      const store = await storeByFile(JSON.stringify(double.identity.keyFile));
      await store.put(object, rows, {});
      double.identity.tokens.clear();
      await expect(store[call](object)).rejects.toMatchObject({ kind: 'expired-credentials' });
      expect(await store[call](object)).toMatchObject({ sizeBytes: 4 });
    },
  );

  it('a malformed key file causes an error that does not leak its content, and is read again once it is fixed', async () => {
    const store = await storeByFile('secret');
    await expect(store.get(object)).rejects.toThrow(
      /^cannot use the credentials file \S+key\.json \(stores\.NAME\.credentials\.file\): it is not valid JSON$/,
    );
    await storeByFile(JSON.stringify(double.identity.keyFile));
    expect(await writeBySignedUrl(store)).toBe('rows');
  });
});

it('If-Match fails after the object is rewritten with the same bytes', async () => {
  const store = storeOf();
  const { etag } = await store.put(object, rows, {});
  await store.put(object, rows, {});
  await expect(store.delete(object, { ifMatch: etag })).rejects.toMatchObject({
    kind: 'precondition-failed',
  });
});

it('the storage class applies to output files, no-store to job state, and the KMS key and user project to both', async () => {
  const store = storeOf({ storageClass: 'NEARLINE', kmsKeyId: 'key', userProject: 'payer' });
  const names = [
    'x-goog-storage-class',
    'cache-control',
    'x-goog-encryption-kms-key-name',
    'x-goog-user-project',
  ];
  const sent = () => names.map((name) => double.lastCall?.headers[name]);
  await store.initiate(object, {});
  expect(sent()).toEqual(['NEARLINE', undefined, 'key', 'payer']);
  await store.put(object, rows, {});
  expect(sent()).toEqual([undefined, 'no-store', 'key', 'payer']);
});

it('reads the lifecycle rules that abort uploads or delete live objects', async () => {
  const rule = (action: string, condition: string) =>
    `<Rule><Action><${action}/></Action><Condition><Age>3</Age>${condition}</Condition></Rule>`;
  double.lifecycle = [
    rule('AbortIncompleteMultipartUpload', ''),
    rule('Delete', '<MatchesPrefix>a/</MatchesPrefix><MatchesPrefix>b/</MatchesPrefix>'),
    rule('Delete', '<IsLive>false</IsLive>'),
    rule('SetStorageClass', ''),
  ].join('');
  expect(await storeOf().lifecycle('lake')).toEqual([
    { prefix: '', daysAfterInitiation: 3 },
    { prefix: 'a/', expirationDays: 3 },
    { prefix: 'b/', expirationDays: 3 },
  ]);
});

describe('the fake GCS server, tested with Google’s own client', () => {
  const storage = () =>
    new Storage({ projectId: 'p', apiEndpoint: double.endpoint, credentials: double.identity.keyFile });

  it('the fake GCS server accepts a URL signed by Google’s client library', async () => {
    const extensionHeaders = { 'x-goog-if-generation-match': '0' };
    const [signed] = await storage()
      .bucket('lake')
      .file(object.key)
      .getSignedUrl({ version: 'v4', action: 'write', expires: Date.now() + 60_000, extensionHeaders });
    // Google's client signs the host without its port.
    const { hostname: host } = new URL(signed);
    const head = {
      method: 'PUT',
      url: signed.slice(double.endpoint.length),
      headers: { host, ...extensionHeaders },
    };
    double.identity.authenticate(head, Date.now());
    expect(() => double.identity.authenticate({ ...head, method: 'DELETE' }, Date.now())).toThrow(
      'SignatureDoesNotMatch',
    );
  });

  it('the fake GCS server accepts a multipart upload from the transfer manager of Google’s client library', async () => {
    const client = storage();
    const authorization = `Bearer ${double.identity.issue().access_token}`;
    // The transfer manager supports only HTTPS on port 443, so redirect its requests to the fake server.
    const request = async ({ url, headers, ...rest }: { url: string; headers?: object }) => {
      const target = url.replace(/^https:\/\/[^/]+/, `${double.endpoint}/lake`);
      const answer = await fetch(target, { ...rest, headers: { ...headers, authorization } });
      return { data: await answer.text(), headers: Object.fromEntries(answer.headers) };
    };
    Object.assign(client.authClient, { request });
    const content = randomBytes(6 * 1024 * 1024);
    await writeFile(join(home, 'large'), content);
    await new TransferManager(client.bucket('lake')).uploadFileInChunks(join(home, 'large'), {
      uploadName: 'large',
      chunkSizeBytes: 5 * 1024 * 1024,
      validation: 'md5',
    });
    expect(content.equals((await storeOf().get({ bucket: 'lake', key: 'large' }))!.body)).toBe(true);
  });
});
