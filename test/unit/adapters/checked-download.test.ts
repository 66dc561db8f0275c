import { describe, expect, it } from 'vitest';
import { checkedDownload } from '../../../src/adapters/rest/checked-download.js';

/** The MD5 of `abc`, from RFC 1321. */
const md5 = '900150983cd24fb0d6963f7d28e17f72';
const etag = `"${md5}"`;
const otherEtag = `"${'0'.repeat(32)}"`;

/** Returns the body that is accepted, and the number of requests. */
async function download(headers: Record<string, string>, bodies: readonly (string | Error)[], status = 200) {
  let requests = 0;
  const { body } = await checkedDownload(() => {
    const next = bodies[requests++]!;
    return next instanceof Error
      ? Promise.reject(next)
      : Promise.resolve({ status, headers, body: Buffer.from(next) });
  });
  return [body.toString(), requests];
}

describe.each<[string, Record<string, string>]>([
  ['the ETag', { etag }],
  ['an ETag in upper case', { etag: etag.toUpperCase() }],
  ['an ETag without quotes', { etag: md5 }],
  ['Content-MD5', { etag: otherEtag, 'content-md5': Buffer.from(md5, 'hex').toString('base64') }],
])('with the MD5 in %s', (_name, headers) => {
  it('an intact object takes one request', async () => {
    expect(await download(headers, ['abc'])).toEqual(['abc', 1]);
  });

  it('a damaged object is downloaded again', async () => {
    expect(await download(headers, ['abd', 'abc'])).toEqual(['abc', 2]);
  });
});

it('an ETag that only looks like an MD5 takes two equal downloads', async () => {
  expect(await download({ etag: otherEtag }, ['abc', 'abc'])).toEqual(['abc', 2]);
  expect(await download({ etag: otherEtag }, ['abd', 'abc', 'abc'])).toEqual(['abc', 3]);
});

it.each<[string, Record<string, string>, number]>([
  ['SSE-KMS', { etag: otherEtag, 'x-amz-server-side-encryption': 'aws:kms' }, 200],
  ['a multipart ETag', { etag: `"${'0'.repeat(32)}-2"` }, 200],
  ['status 404', { etag: otherEtag }, 404],
])('a response with %s takes one request', async (_name, headers, status) => {
  expect(await download(headers, ['abc'], status)).toEqual(['abc', 1]);
});

it('downloads that are all damaged fail with a transient error', async () => {
  await expect(download({ etag }, ['abd', 'abe', 'abf'])).rejects.toMatchObject({ kind: 'unavailable' });
});

it('the damaged body is not returned if the second request fails', async () => {
  await expect(download({ etag }, ['abd', new Error('reset')])).rejects.toThrow('reset');
});
