import { CreateBucketCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { S3Signer } from '../../src/adapters/s3/s3-signer.js';
import type { RestRequest } from '../../src/adapters/rest/rest-connection.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { prefixPolicy, type AwsSettings } from '../support/aws-rules/index.js';
import { checksumOf, S3Double } from '../support/s3-double/index.js';
import { s3Client, startVersityGw, type S3Access } from '../support/servers/index.js';

const bucket = 'rules';
const content = '123456789';
const md5 = { 'content-md5': 'JfnnlDI7RTiF9RgfG2JNCw==' };
const ifAbsent = { 'if-none-match': '*' };

type Started = [S3Access & { stop(): Promise<void> }, AwsSettings];
type Extras = Pick<RestRequest, 'query' | 'headers'> & { unsigned?: Record<string, string>; body?: string };

async function startFake(): Promise<Started> {
  const double = await S3Double.start({ buckets: [bucket] });
  return [double, double.options];
}

async function startReal(): Promise<Started> {
  const aws = {};
  return [await startVersityGw({ aws }), aws];
}

it('the fake computes the published check values of CRC32 and CRC32C', () => {
  const hex = (name: string): string =>
    Buffer.from(checksumOf(name, Buffer.from(content)), 'base64').toString('hex');
  expect([hex('crc32'), hex('crc32c')]).toEqual(['cbf43926', 'e3069283']);
});

// Other suites rely on these rules. Without this one, a rule could stop working and no test would fail.
describe.each([
  ['the fake', startFake],
  ['the proxy of a real server', startReal],
])('the rules of AWS in %s', (_name, start) => {
  let server: Started[0];
  let settings: AwsSettings;
  let signer: S3Signer;
  let key = '';
  let tests = 0;

  beforeAll(async () => {
    [server, settings] = await start();
    const { endpoint, region, accessKey: accessKeyId, secretKey: secretAccessKey } = server;
    const credentials = { kind: 'static', accessKeyId, secretAccessKey } as const;
    signer = new S3Signer({ endpoint, region, pathStyle: true, credentials }, new SystemClock());
    await s3Client(server).send(new CreateBucketCommand({ Bucket: bucket }));
  });
  beforeEach(() => {
    key = `team/${++tests}`;
    Object.assign(settings, { versioned: false, objectLock: false, policy: undefined });
  });
  afterAll(() => server.stop());

  /** Returns the status and the body. */
  async function send(
    method: RestRequest['method'],
    { unsigned, body, ...rest }: Extras = {},
  ): Promise<string> {
    const { url, headers } = await signer.presign(
      { method, bucket, key, ...rest },
      await signer.credentials(),
      Date.now(),
      60,
    );
    const response = await fetch(url, {
      method,
      headers: { ...headers, ...unsigned },
      body: body ?? (method === 'PUT' ? content : null),
    });
    return `${response.status} ${await response.text()}`;
  }

  async function upload() {
    const [, uploadId = ''] = /<UploadId>(.*?)</.exec(await send('POST', { query: { uploads: '' } }))!;
    await send('PUT', { query: { uploadId, partNumber: '1' } });
    const etag = Buffer.from(md5['content-md5'], 'base64').toString('hex');
    const body = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"${etag}"</ETag></Part></CompleteMultipartUpload>`;
    return {
      complete: (headers = {}) => send('POST', { query: { uploadId }, headers, body }),
      abort: () => send('DELETE', { query: { uploadId } }),
    };
  }

  it.each<[string, Extras, RegExp]>([
    ['a signed MD5', { headers: md5 }, /^200/],
    ['an unsigned MD5', { unsigned: md5 }, /^403.*<HeadersNotSigned>content-md5</],
    [
      'an unsigned CRC and a large body',
      { unsigned: { 'x-amz-checksum-crc32': 'AAAAAA==' }, body: 'x'.repeat(3e6) },
      /^403/,
    ],
    ['a wrong CRC', { headers: { 'x-amz-checksum-crc32': 'AAAAAA==' } }, /^400.*BadDigest/s],
    ['a CRC in hexadecimal', { headers: { 'x-amz-checksum-crc32': 'cbf43926' } }, /^400.*InvalidRequest/],
    ['an ETag in If-None-Match', { headers: { 'if-none-match': '"a"' } }, /^501/],
    ['both conditions', { headers: { ...ifAbsent, 'if-match': '"a"' } }, /^501/],
    ['too much metadata', { headers: { 'x-amz-meta-a': 'x'.repeat(2_048) } }, /^400.*MetadataTooLarge/],
    ['a reserved tag', { headers: { 'x-amz-tagging': 'aws%3Aa=b' } }, /^400.*InvalidTag/],
  ])('a PUT with %s gets the response of AWS', async (_what, extras, response) => {
    expect(await send('PUT', extras)).toMatch(response);
  });

  it('Object Lock requires a checksum', async () => {
    settings.objectLock = true;
    expect(await send('PUT')).toMatch(/^400.*Object Lock/);
    expect(await send('PUT', { headers: md5 })).toMatch(/^200/);
  });

  it('a policy denies other prefixes, and hides a missing key without ListBucket', async () => {
    settings.policy = prefixPolicy(bucket, 'team/');
    expect(await send('GET')).toMatch(/^404/);
    settings.policy = settings.policy.slice(0, 1);
    expect(await send('GET')).toMatch(/^403.*s3:ListBucket/);
    key = 'other/a';
    expect(await send('PUT')).toMatch(/^403.*s3:PutObject/);
  });

  it('an upload that began before a PUT completes without replacing the object', async () => {
    const { complete } = await upload();
    await send('PUT', { body: 'newer' });
    expect(await complete(ifAbsent)).toMatch(/^412/);
    expect(await complete()).toMatch(/^200/);
    expect(await send('GET')).toBe('200 newer');
  });

  it('an upload that began before a DELETE conflicts, or completes without an object', async () => {
    await send('PUT');
    const { complete } = await upload();
    await send('DELETE');
    expect(await complete(ifAbsent)).toMatch(/^409/);
    expect(await complete()).toMatch(/^200/);
    expect(await send('GET')).toMatch(/^404/);
  });

  it.each([false, true])(
    'the DELETE of an absent key outranks an upload only with versioning: %s',
    async (versioned) => {
      settings.versioned = versioned;
      const { complete } = await upload();
      await send('DELETE');
      expect(await complete(ifAbsent)).toMatch(versioned ? /^409/ : /^200/);
    },
  );

  it('a completed upload accepts the same Complete again, and an abort', async () => {
    const { complete, abort } = await upload();
    await complete(ifAbsent);
    expect(await complete(ifAbsent)).toMatch(/^200/);
    expect(await abort()).toMatch(/^204/);
    expect(await send('GET')).toBe(`200 ${content}`);
  });
});
