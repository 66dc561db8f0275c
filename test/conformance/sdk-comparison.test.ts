import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { parseXML } from '@aws-sdk/xml-builder';
import { afterAll, describe, expect, it } from 'vitest';
import type { ObjectStore } from '../../src/ports/object-store.js';
import { loopback } from '../support/oss-double/index.js';
import { ossAdapter } from './oss-target.js';
import { s3Adapter } from './s3-target.js';

/** A request as the server received it, with one entry per header, signed header and query parameter. */
type Wire = Record<string, unknown>;

const received: Wire[] = [];
const server = createServer((request, response) => {
  void text(request).then((body) => {
    received.push(wireOf(request.method!, request.url!, request.headers as Record<string, string>, body));
    response.writeHead(400).end();
  });
}).listen(0, '127.0.0.1');
await once(server, 'listening');
afterAll(() => void server.close());
const address = { endpoint: `http://store.test:${(server.address() as AddressInfo).port}`, lookup: loopback };

/** Replaces the values that depend on the time, or on the layout of an XML body. The conformance suite verifies signatures. */
function wireOf(method: string, url: string, headers: Record<string, string>, body: string): Wire {
  const [path, search] = url.split('?');
  const query = new URLSearchParams(search);
  const wire: Wire = {
    method,
    path: path!.replace(/%2[189A]/g, decodeURIComponent),
    'escapes !()*': /%2[189A]/.test(path!),
    body: body.startsWith('<') ? contentOf(body) : body,
    xmlns: body.includes(' xmlns='),
  };
  const ofBody = [hash('md5', body, 'base64'), hash('sha256', body)];
  const stable = (name: string, value: string) => {
    if (/(date|signature|signedheaders|credential|^authorization|^expires)$/i.test(name)) return 'present';
    return name === 'content-length' || ofBody.includes(value) ? 'matches the body' : value;
  };
  for (const [name, value] of query) wire[`query ${name}`] = stable(name, value);
  for (const [name, value] of Object.entries(headers)) wire[`header ${name}`] = stable(name, value);
  const signed =
    query.get('X-Amz-SignedHeaders') ?? /SignedHeaders=([^,]+)/.exec(headers['authorization'] ?? '')?.[1];
  for (const name of signed?.split(';') ?? []) wire[`signed ${name}`] = true;
  return wire;
}

function contentOf(xml: string): unknown {
  return parseXML(xml.replace(/ xmlns="[^"]*"/, '').replace(/>\s+</g, '><'));
}

const object = { bucket: 'lake', key: "t/p=a b+c%2F/é&'(1)*~.csv" };
const upload = { ...object, uploadId: 'id+/=' };
const body = Buffer.from('content');
const output = {
  isOutput: true,
  contentType: 'text/csv',
  metadata: { 'commitbridge-id': '1' },
  attributes: { cacheControl: 'no-store', contentEncoding: 'gzip', tags: [{ key: 'a b', value: 'c+d' }] },
} as const;
const absent = { ifNoneMatch: '*' } as const;
const unchanged = { ifMatch: '"e"' };

type Calls = Record<string, (store: ObjectStore) => Promise<unknown>>;

const commonCalls: Calls = {
  initiate: (store) => store.initiate(object, output),
  uploadPart: (store) => store.uploadPart(upload, 2, body),
  sendPart: async (store) => store.sendPart(await store.presignPart(upload, 2, 60), body),
  complete: (store) =>
    store.complete(
      upload,
      [
        { partNumber: 1, etag: '"a"' },
        { partNumber: 2, etag: 'b' },
      ],
      absent,
    ),
  abort: (store) => store.abort(upload),
  listParts: (store) => store.listParts(upload, { continuation: '3' }),
  listUploads: (store) => store.listUploads('lake', object.key, {}),
  'put of a file': (store) => store.put(object, body, { ...output, ...absent }),
  'put of a record': (store) => store.put(object, body, {}),
  sendPut: async (store) =>
    store.sendPut(await store.preparePut(object, { ...output, ...absent, knownBody: body }, 30), body),
  get: (store) => store.get(object),
  head: (store) => store.head(object),
  delete: (store) => store.delete(object, {}),
  sendDelete: async (store) => store.sendDelete(await store.prepareDelete(object, {}, 30)),
  deleteMany: (store) => store.deleteMany('lake', [object.key, 'b']),
  'list, first page': (store) => store.list('lake', 't/', { delimiter: '/', startAfter: object.key }),
  'list, next page': (store) => store.list('lake', 't/', { continuation: 'a+b=' }),
  lifecycle: (store) => store.lifecycle('lake'),
};

const s3Calls: Calls = {
  ...commonCalls,
  'sendPart with a CRC': async (store) =>
    store.sendPart(
      await store.presignPart(upload, 2, 60, { algorithm: 'crc32', value: Buffer.alloc(4) }),
      body,
    ),
  'sendPart with an MD5': async (store) =>
    store.sendPart(
      await store.presignPart(upload, 2, 60, { algorithm: 'md5', value: Buffer.alloc(16) }),
      body,
    ),
  'put if unchanged': (store) => store.put(object, body, { ...output, ...unchanged }),
  'delete if unchanged': (store) => store.delete(object, unchanged),
  'sendDelete if unchanged': async (store) =>
    store.sendDelete(await store.prepareDelete(object, unchanged, 30)),
  sendDeleteMany: async (store) =>
    store.sendDeleteMany(await store.prepareDeleteMany('lake', [{ key: object.key, etag: '"e"' }], 30)),
  tagsOf: (store) => store.tagsOf!(object),
};

/** Each pattern matches `call: entry`. Every difference needs a pattern, and every pattern needs a difference. */
type Explanations = Record<string, RegExp>;

const commonDifferences: Explanations = {
  'An SDK names itself and counts its retries.': /: \w+ ((x-amz-)?user-agent|amz-sdk-.*)$/,
};

const s3Differences: Explanations = {
  ...commonDifferences,
  'The SDK names the operation in a parameter that is not part of the S3 API.': /: query x-id$/,
  'A signature may cover standard headers or leave them out.':
    /: signed (cache-control|content-length|content-type)$/,
  'Content-Type is optional, and the SDK sends a default.':
    /^(uploadPart|sendPart.*|put of a record): header content-type$/,
  'S3 accepts XML without a namespace.': /: xmlns$/,
  'S3 accepts either checksum for a batch delete, and older servers accept only MD5.':
    /eleteMany: \w+ (content-md5|x-amz-.*checksum-.*)$/,
  'The SDK has no Requester Pays field for a request that only the owner may send.':
    /^lifecycle: \w+ x-amz-request-payer$/,
};

const ossDifferences: Explanations = {
  ...commonDifferences,
  'Both spellings name the same key, and the V4 signature covers the escaped one.': /: escapes /,
  'ali-oss guesses a Content-Type from the key, even for a request without a body.':
    /^(abort|listParts|get|head|delete): header content-type$/,
  'ali-oss adds an MD5 to every body, but Complete does not require one.': /^complete: header content-md5$/,
  'The built-in client asks for encoded keys, because XML cannot hold every character.':
    /^deleteMany: query encoding-type$/,
};

const s3 = (client: 'fast' | 'sdk') =>
  s3Adapter(client, {
    ...address,
    region: 'eu-west-1',
    credentials: { kind: 'static', accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: 'token' },
    requesterPays: true,
    acl: 'bucket-owner-full-control',
    storageClass: 'STANDARD_IA',
    encryption: { mode: 'aws:kms', kmsKeyId: 'key', context: '{"a":"b"}' },
  });

const oss = (signature: 'v1' | 'v4') => (client: 'fast' | 'sdk') =>
  ossAdapter(client, {
    ...address,
    signature,
    region: 'cn-hangzhou',
    credentials: { kind: 'static', accessKeyId: 'id', accessKeySecret: 'secret', securityToken: 'token' },
    requesterPays: true,
    storageClass: 'IA',
    encryption: { mode: 'KMS', kmsKeyId: 'key' },
  });

async function requestOf(store: ObjectStore, call: Calls[string]): Promise<Wire> {
  await expect(call(store)).rejects.toThrow('status=400');
  await store.close();
  expect(received).toHaveLength(1);
  return received.pop()!;
}

describe.each([
  ['the AWS SDK', s3, s3Calls, s3Differences],
  ['ali-oss with V4 signatures', oss('v4'), commonCalls, ossDifferences],
  ['ali-oss with V1 signatures', oss('v1'), commonCalls, ossDifferences],
])('compared with %s', (_name, adapter, calls, explanations) => {
  it('the built-in client sends the same requests, except for the explained differences', async () => {
    const unused = new Set(Object.values(explanations));
    const unexplained = [];
    for (const [name, call] of Object.entries(calls)) {
      const [fast, sdk] = [await requestOf(adapter('fast'), call), await requestOf(adapter('sdk'), call)];
      for (const entry of Object.keys({ ...fast, ...sdk })) {
        if (isDeepStrictEqual(fast[entry], sdk[entry])) continue;
        const pattern = Object.values(explanations).find((each) => each.test(`${name}: ${entry}`));
        if (pattern === undefined)
          unexplained.push(`${name}: ${entry}: ${JSON.stringify([fast[entry], sdk[entry]])}`);
        else unused.delete(pattern);
      }
    }
    expect(unexplained).toEqual([]);
    expect([...unused]).toEqual([]);
  });
});
