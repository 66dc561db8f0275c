import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { OssDouble } from '../../support/oss-double/index.js';
import { combineCrc64, crc64 } from '../../support/oss-double/crc64.js';
import { RawClient, texts } from './raw-client.js';
import fc from '../../support/fast-check.js';

const keys = ['a', 'd/1', 'd/2', 'd/e/3', 'd.x', 'z\u{ffff}', 'z\u{10000}', 'ü'];
// UTF-16 would put U+10000 before U+FFFF.
const sorted = ['a', 'd.x', 'd/1', 'd/2', 'd/e/3', 'z\u{ffff}', 'z\u{10000}', 'ü'];

let double: OssDouble;
let client: RawClient;
const uploads: [string, string][] = [];

beforeAll(async () => {
  double = await OssDouble.start({ buckets: ['lake'] });
  client = new RawClient(double);
  for (const key of keys) await client.send('PUT', encodeURIComponent(key), { body: key });
  for (const key of ['a', 'a', 'a', 'b', 'c/1', 'c/2']) uploads.push([key, await client.initiate(key)]);
  uploads.sort((x, y) => (x.join('\n') < y.join('\n') ? -1 : 1));
});

afterAll(async () => {
  await double.stop();
});

/** Reads all pages of a listing. Returns the keys and common prefixes, and the number of pages. */
async function pages(
  query: string,
  next: (body: string) => string,
): Promise<{ names: string[]; pages: number }> {
  const names: string[] = [];
  for (let count = 1, more = ''; ; count++) {
    const { body } = await client.send('GET', `?${query}${more}`);
    const page = [...body.matchAll(/<Contents>\s*<Key>([^<]*)|<CommonPrefixes>\s*<Prefix>([^<]*)/g)];
    names.push(...page.map(([, key, prefix]) => decodeURIComponent(key ?? prefix ?? '')));
    if (texts(body, 'IsTruncated')[0] === 'false') return { names, pages: count };
    more = next(body);
  }
}

const nextMarker = (body: string): string => `&marker=${texts(body, 'NextMarker')[0]}`;
const nextToken = (body: string): string => `&continuation-token=${texts(body, 'NextContinuationToken')[0]}`;

describe('listings in the fake OSS server', () => {
  it.each([1, 2, 3, 100])(
    'ListObjects v1 and v2 return all keys in byte order, with %i keys per page',
    async (size) => {
      const wanted = { names: sorted, pages: Math.ceil(sorted.length / size) };
      const query = `encoding-type=url&max-keys=${size}`;
      expect(await pages(query, nextMarker)).toEqual(wanted);
      expect(await pages(`list-type=2&${query}`, nextToken)).toEqual(wanted);
    },
  );

  it.each([1, 2, 100])(
    'listings group keys into common prefixes at the delimiter, with %i entries per page',
    async (size) => {
      const query = `encoding-type=url&delimiter=%2F&max-keys=${size}`;
      const names = ['a', 'd.x', 'd/', 'z\u{ffff}', 'z\u{10000}', 'ü'];
      expect((await pages(query, nextMarker)).names).toEqual(names);
      expect((await pages(`list-type=2&${query}`, nextToken)).names).toEqual(names);
      expect((await pages(`list-type=2&prefix=d%2F&${query}`, nextToken)).names).toEqual([
        'd/1',
        'd/2',
        'd/e/',
      ]);
    },
  );

  it('listings URL-encode keys, prefixes and markers only with encoding-type=url', async () => {
    const { body } = await client.send('GET', '?encoding-type=url&prefix=d%2F&delimiter=%2F&marker=d%2F1');
    for (const [name, text] of [
      ['Prefix', 'd%2F'],
      ['Delimiter', '%2F'],
      ['Marker', 'd%2F1'],
      ['Key', 'd%2F2'],
    ] as const) {
      expect(texts(body, name)[0]).toBe(text);
    }
    const plain = (await client.send('GET', '?prefix=d%2F')).body;
    expect(texts(plain, 'Key')).toEqual(['d/1', 'd/2', 'd/e/3']);
    expect(await client.send('GET', '?encoding-type=base64')).toMatchObject({
      status: 400,
      code: 'InvalidArgument',
    });
  });

  it('listings reject a page size outside the range 1 to 1,000', async () => {
    for (const query of ['?max-keys=1001', '?max-keys=0', '?max-keys=x', '?uploads&max-uploads=1001']) {
      expect(await client.send('GET', query)).toMatchObject({ status: 400, code: 'InvalidArgument' });
    }
  });

  it('ListMultipartUploads sorts by key and upload ID, and resumes from key-marker and upload-id-marker', async () => {
    const listed: string[][] = [];
    for (let more = ''; ;) {
      const { body } = await client.send('GET', `?uploads&max-uploads=2${more}`);
      const [names, ids] = [texts(body, 'Key'), texts(body, 'UploadId')];
      listed.push(...names.map((name, i) => [name, ids[i] ?? '']));
      if (texts(body, 'IsTruncated')[0] === 'false') break;
      more = `&key-marker=${texts(body, 'NextKeyMarker')[0]}&upload-id-marker=${texts(body, 'NextUploadIdMarker')[0]}`;
    }
    expect(listed).toEqual(uploads);
  });

  it('ListMultipartUploads skips the key given as key-marker, and ignores upload-id-marker without key-marker', async () => {
    const after = async (query: string): Promise<string[]> =>
      texts((await client.send('GET', `?uploads&${query}`)).body, 'Key');
    expect(await after('key-marker=a')).toEqual(['b', 'c/1', 'c/2']);
    expect(await after(`upload-id-marker=${uploads[5]?.[1]}`)).toEqual(['a', 'a', 'a', 'b', 'c/1', 'c/2']);
    expect(await after('prefix=c%2F')).toEqual(['c/1', 'c/2']);
    const folded = (await client.send('GET', '?uploads&delimiter=%2F')).body;
    expect([texts(folded, 'Key'), texts(folded, 'Prefix').filter(Boolean)]).toEqual([
      ['a', 'a', 'a', 'b'],
      ['c/'],
    ]);
  });
});

describe('building blocks of the fake OSS server', () => {
  it('CRC-64 matches the reference value, and combining the CRCs of two pieces gives the CRC of the whole', () => {
    expect(crc64(Buffer.from('123456789')).toString(16)).toBe('995dc9bbdf1939fa');
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.uint8Array({ maxLength: 300 }), (a, b) => {
        expect(combineCrc64(crc64(a), crc64(b), b.length)).toBe(crc64(Buffer.concat([a, b])));
      }),
    );
  });
});
