import { describe, expect, it } from 'vitest';
import { GCS_CAPABILITIES } from '../../../src/adapters/gcs/gcs-options.js';
import { OSS_CAPABILITIES } from '../../../src/adapters/oss/oss-options.js';
import { S3_CAPABILITIES } from '../../../src/adapters/s3/s3-options.js';
import { canonicalJson } from '../../../src/core/records/canonical-json.js';
import { signHandle, verifyHandle, type HandleClaims } from '../../../src/core/task/handle.js';
import {
  parseAttemptId,
  parseAttemptNumber,
  parseJobAttempt,
  parseSetupId,
  parseTask,
  parseToken,
  type JobToken,
  type TaskName,
} from '../../../src/core/ids.js';
import { PartPlan, type PartLimits } from '../../../src/core/uploads/part-planning.js';
import {
  isBeingWritten,
  JobLayout,
  parseJobAttempts,
  parseTokens,
} from '../../../src/core/layout/staging-layout.js';
import { formatPlace, formatUri, isWithin, parentKey, parseUri } from '../../../src/core/uri.js';
import { compareUtf8, sortUtf8, utf8Length } from '../../../src/core/text/utf8.js';
import { reasonOf } from '../../support/reason-of.js';
import fc from '../../support/fast-check.js';

const MiB = 1024 ** 2;
describe('compareUtf8', () => {
  it('compareUtf8 orders strings by their UTF-8 bytes', () => {
    // Lone surrogates are left out, because they have no UTF-8 encoding.
    const text = fc.string({
      unit: fc.oneof(
        fc.constantFrom('a', '/', '\uffff', '\ue000', '😀', 'é'),
        fc.string({ unit: 'grapheme', minLength: 1, maxLength: 1 }),
      ),
    });
    const inBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));
    fc.assert(
      fc.property(fc.array(text), (texts) => {
        expect(sortUtf8([...texts])).toEqual([...texts].sort(inBytes));
      }),
    );
    fc.assert(
      fc.property(text, text, (a, b) => {
        expect(Math.sign(compareUtf8(a, b))).toBe(inBytes(a, b));
      }),
      { numRuns: 2_000 },
    );
  });

  it('utf8Length counts UTF-8 bytes, not characters', () => {
    expect([utf8Length('a'), utf8Length('é'), utf8Length('日'), utf8Length('😀')]).toEqual([1, 2, 3, 4]);
  });
});

describe('parseUri', () => {
  it.each([
    ['s3a://lake/a/b', { scheme: 's3', bucket: 'lake', key: 'a/b' }],
    ['S3N://lake', { scheme: 's3', bucket: 'lake', key: '' }],
    ['s3://lake/', { scheme: 's3', bucket: 'lake', key: '' }],
    ['oss://lake/a//', { scheme: 'oss', bucket: 'lake', key: 'a' }],
    [
      's3a://lake/a%20b/c d/e+f#g?h=日😀\\',
      { scheme: 's3', bucket: 'lake', key: 'a%20b/c d/e+f#g?h=日😀\\' },
    ],
    ['oss://lake.oss-cn-shanghai-internal.aliyuncs.com/a', { scheme: 'oss', bucket: 'lake', key: 'a' }],
    [
      's3a://lake.oss-cn-shanghai.aliyuncs.com/',
      { scheme: 's3', bucket: 'lake.oss-cn-shanghai.aliyuncs.com', key: '' },
    ],
    ['s3a://etl-1a2b-s3alias/a', { scheme: 's3', bucket: 'etl-1a2b-s3alias', key: 'a' }],
    ['s3a://lake/.hidden/..x/...', { scheme: 's3', bucket: 'lake', key: '.hidden/..x/...' }],
  ])('parseUri parses %s without percent-decoding it', (text, expected) => {
    expect(parseUri(text, 'uri')).toEqual(expected);
  });

  it.each([
    '',
    '/a/b',
    's3a:/lake/a',
    's3a:///a',
    '://lake/a',
    's3a://lake/a//b',
    's3a://lake//a',
    's3a://lake/a/../b',
    's3a://lake/..',
    's3a://lake/.',
    's3a://lake/./a',
    's3a://lake/a\u0000',
    's3a://lake/a\tb',
    's3a://lake/a/\u001b[0m',
    's3a://lake/a\u007f',
    's3a://lake/\ud800',
    's3a://lake/\ude00\ud83d',
    `s3a://lake/${'a'.repeat(2_048)}`,
  ])('parseUri rejects the invalid URI %j', (text) => {
    expect(reasonOf(() => parseUri(text, 'uri'))).toBe('INVALID_FIELD');
  });

  it.each([
    [
      'oss://lake.cn-shanghai.oss-dls.aliyuncs.com/a',
      /^uri names .* is an OSS-HDFS endpoint.*stores files as blocks/,
    ],
    [
      's3a://lake--use1-az4--x-s3/a',
      /is an S3 Express One Zone directory bucket.*: use a general purpose bucket$/,
    ],
    [
      's3a://arn:aws:s3:eu-west-1:1:accesspoint/etl',
      /is an ARN: use the bucket name, or the access point alias/,
    ],
  ])('parseUri rejects the unsupported bucket in %s with an explanation', (text, message) => {
    expect(() => parseUri(text, 'uri')).toThrow(message);
  });

  it('parseUri parses the output of formatUri back to the same URI', () => {
    const segment = fc
      .string({ minLength: 1, maxLength: 8 })
      .filter((s) => !s.includes('/') && !s.includes('\u0000') && s !== '.' && s !== '..');
    fc.assert(
      fc.property(fc.array(segment, { maxLength: 4 }), (segments) => {
        const uri = { scheme: 's3', bucket: 'lake', key: segments.join('/') };
        expect(parseUri(formatUri(uri), 'uri')).toEqual(uri);
      }),
    );
  });

  it.each([
    ['s3a://lake/.commitbridge/jobs', 'lake/.commitbridge/jobs'],
    ['file:///data/lake/.commitbridge/jobs', '/data/lake/.commitbridge/jobs'],
  ])('formatPlace displays %s as %s', (text, place) => {
    expect(formatPlace(parseUri(text, 'uri'))).toBe(place);
  });

  it('isWithin does not treat a sibling with a common name prefix as a child', () => {
    const at = (text: string) => parseUri(text, 'uri');
    expect(isWithin(at('s3a://b/t'), at('s3n://b/t/x'))).toBe(true);
    expect(isWithin(at('s3a://b/t'), at('s3a://b/t'))).toBe(true);
    expect(isWithin(at('s3a://b/t'), at('s3a://b/t2/x'))).toBe(false);
    expect(isWithin(at('s3a://b/t'), at('oss://b/t/x'))).toBe(false);
    expect(isWithin(at('s3a://b'), at('s3a://b2/x'))).toBe(false);
    expect([parentKey('a/b/c'), parentKey('a')]).toEqual(['a/b', '']);
  });
});

describe('ids', () => {
  it.each([
    [
      parseToken,
      ['a', '0-9._x', 'a'.repeat(200)],
      ['', '-a', '.a', 'a/b', 'a b', 'a\n', 'é', 'a'.repeat(201)],
    ],
    [parseTask, ['m-0', 'r-0000000000'], ['', 'm', 'm-', 'M-0', 'mm-0', 'm-00000000000', 'm-0\n', 'm-1/0']],
    [parseSetupId, ['a', '-', 'a'.repeat(128)], ['', 'a/b', 'a\n', 'a'.repeat(129)]],
    [parseAttemptId, ['a', '!~', 'a'.repeat(256)], ['', ' ', 'a\n', '\u007f', 'a'.repeat(257)]],
  ] as const)('the ID parser %o accepts valid IDs and rejects malformed IDs', (parse, good, bad) => {
    for (const text of good) expect(parse(text)).toBe(text);
    for (const text of bad) expect([text, reasonOf(() => parse(text))]).toEqual([text, 'INVALID_FIELD']);
  });

  it('an attempt number is rejected unless it is an integer in the allowed range', () => {
    expect([parseJobAttempt(0), parseJobAttempt(1_000), parseAttemptNumber(2 ** 31 - 1)]).toEqual([
      0,
      1_000,
      2 ** 31 - 1,
    ]);
    for (const value of [-1, 0.5, NaN, Infinity, 1_001])
      expect(reasonOf(() => parseJobAttempt(value))).toBe('INVALID_FIELD');
    for (const value of [-1, 2 ** 31])
      expect(reasonOf(() => parseAttemptNumber(value))).toBe('INVALID_FIELD');
  });
});

describe('PartPlan', () => {
  const s3: PartLimits = {
    minPartBytes: 5 * MiB,
    maxPartBytes: 5 * 1024 * MiB,
    maxParts: 10_000,
    maxObjectBytes: 5 * 1024 ** 2 * MiB,
    equalParts: false,
  };
  const reach = (plan: PartPlan): number => {
    let bytes = 0;
    for (let part = 1; part <= plan.limits.maxParts; part++) bytes += plan.sizeOf(part);
    return bytes;
  };

  it('part sizes grow so that a file can exceed 48.8 GiB and reach the maximum object size (HADOOP-16900)', () => {
    const plan = new PartPlan(s3, 5 * MiB);
    expect(10_000 * plan.sizeOf(1)).toBeLessThan(49 * 1024 * MiB);
    expect(reach(plan)).toBeGreaterThanOrEqual(s3.maxObjectBytes);
  });

  it('part sizes never shrink, stay within the store’s limits, and add up to the maximum object size', () => {
    const limits = fc.record({
      minPartBytes: fc.integer({ min: 1, max: 5 * MiB }),
      maxParts: fc.integer({ min: 100, max: 10_000 }),
      first: fc.integer({ min: 1, max: 64 * MiB }),
    });
    fc.assert(
      fc.property(limits, ({ minPartBytes, maxParts, first }) => {
        const maxPartBytes = 5 * 1024 * MiB;
        const plan = new PartPlan(
          { minPartBytes, maxPartBytes, maxParts, maxObjectBytes: 100 * 1024 * MiB, equalParts: false },
          first,
        );
        let before = 0;
        for (let part = 1; part <= maxParts; part++) {
          const size = plan.sizeOf(part);
          expect(size >= before && size >= minPartBytes && size <= maxPartBytes).toBe(true);
          before = size;
        }
        expect(reach(plan)).toBeGreaterThanOrEqual(100 * 1024 * MiB);
      }),
      { numRuns: 20 },
    );
  });

  it('the first parts of an upload double in size, from 8 MiB to 64 MiB', () => {
    const plan = new PartPlan(s3, 8 * MiB);
    const sizes = [1, 2, 3, 4, 5, 6, 1_000, 1_001].map((part) => plan.sizeOf(part) / MiB);
    expect(sizes).toEqual([8, 16, 32, 64, 64, 64, 64, 128]);
  });

  it.each([
    ['S3', S3_CAPABILITIES, 5],
    ['Cloud Storage', GCS_CAPABILITIES, 5],
    ['OSS', OSS_CAPABILITIES, 35],
  ])('parts on %s stay at 64 MiB for 30 GiB, and still allow a file of terabytes', (_, limits, tebibytes) => {
    const plan = new PartPlan(limits);
    expect([1, 2, 3, 4, 5, 500].map((part) => plan.sizeOf(part) / MiB)).toEqual([8, 16, 32, 64, 64, 64]);
    expect(reach(plan) / MiB ** 2).toBeGreaterThan(tebibytes);
  });

  it.each([
    ['S3', S3_CAPABILITIES],
    ['Cloud Storage', GCS_CAPABILITIES],
    ['OSS', OSS_CAPABILITIES],
  ])('parallel parts on %s have 8 MiB for over 2 GiB, and allow as large a file', (_, limits) => {
    const plan = new PartPlan(limits, 8 * MiB, 0, true);
    expect(plan.isParallel).toBe(true);
    expect([1, 2, 3, 4, 5, 300].map((part) => plan.sizeOf(part) / MiB)).toEqual([8, 8, 8, 8, 8, 8]);
    expect(reach(plan)).toBeGreaterThanOrEqual(Math.min(limits.maxObjectBytes, reach(new PartPlan(limits))));
  });

  it('parallel parts never shrink, and never reduce the largest file of a store', () => {
    const limits = fc.record({
      minPartBytes: fc.integer({ min: 1, max: 16 * MiB }),
      maxPartBytes: fc.integer({ min: 16, max: 5 * 1024 }).map((size) => size * MiB),
      maxParts: fc.integer({ min: 1, max: 10_000 }),
      maxObjectBytes: fc.integer({ min: 1, max: 50 * 1024 }).map((size) => size * 1024 * MiB),
      equalParts: fc.boolean(),
    });
    fc.assert(
      fc.property(limits, (store) => {
        const plan = new PartPlan(store, 8 * MiB, 0, true);
        const sizes = Array.from({ length: store.maxParts }, (_, index) => plan.sizeOf(index + 1));
        expect(sizes.every((size, index) => size >= (sizes[index - 1] ?? store.minPartBytes))).toBe(true);
        expect(sizes.at(-1)).toBeLessThanOrEqual(store.maxPartBytes);
        expect(reach(plan)).toBeGreaterThanOrEqual(
          Math.min(store.maxObjectBytes, reach(new PartPlan(store))),
        );
      }),
      { numRuns: 50 },
    );
  });

  it.each([
    ['the store requires equal parts', { ...s3, equalParts: true }, 8, 0, [64, 64, 64, 64, 64]],
    ['the store allows only 1,000 parts', { ...s3, maxParts: 1_000 }, 8, 0, [8, 16, 32, 64, 64]],
    ['the client requested a size', s3, 8, 12, [12, 12, 12, 12, 12]],
    ['upload.partSize was changed', s3, 16, 0, [16, 32, 64, 128, 128]],
  ])('a parallel client gets the usual parts if %s', (_, limits, first, asked, sizes) => {
    const plan = new PartPlan(limits, first * MiB, asked * MiB, true);
    expect(plan.isParallel).toBe(false);
    expect([1, 2, 3, 4, 5].map((part) => plan.sizeOf(part) / MiB)).toEqual(sizes);
  });

  it('a parallel client gets larger parts if each signature costs a request', () => {
    const plan = new PartPlan({ ...s3, dearSignatures: true }, 8 * MiB, 0, true);
    expect([1, 2, 3, 4].map((part) => plan.sizeOf(part) / MiB)).toEqual([8, 16, 32, 32]);
  });

  it('every part is 64 MiB if the store requires parts of equal size', () => {
    const plan = new PartPlan({ ...s3, equalParts: true }, 8 * MiB);
    expect(new Set([1, 1_000, 5_000, 10_000].map((part) => plan.sizeOf(part)))).toEqual(new Set([64 * MiB]));
  });

  it('every part has the size that the client requested, if it requested one', () => {
    const plan = new PartPlan(s3, 8 * MiB, 12 * MiB);
    expect(new Set([1, 2, 5_000, 10_000].map((part) => plan.sizeOf(part)))).toEqual(new Set([12 * MiB]));
  });

  it('the first part is never smaller than the store’s minimum part size', () => {
    expect(new PartPlan(s3, 1).sizeOf(1)).toBe(5 * MiB);
  });
});

describe('canonical JSON', () => {
  it('canonical JSON is valid JSON with sorted keys and no undefined fields', () => {
    fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        expect(JSON.parse(canonicalJson(value as never))).toEqual(JSON.parse(JSON.stringify(value)));
      }),
    );
    expect(canonicalJson({ b: 1, a: { d: undefined, c: [true, null] } })).toBe(
      '{"a":{"c":[true,null]},"b":1}',
    );
  });
});

describe('verifyHandle', () => {
  const key = Buffer.alloc(32, 1);
  const claims: HandleClaims = {
    token: 'job' as JobToken,
    jobAttempt: 1,
    scheme: 's3',
    bucket: 'b',
    key: 'k',
    uploadId: 'u',
    commitbridgeId: 'c',
    attempt: { task: 'm-0' as TaskName, number: 0, id: 'a' },
  };
  const handle = signHandle(key, claims);

  it('an upload handle (an HMAC) is accepted for the fields that it was signed for', () => {
    expect(verifyHandle(key, { ...claims, attempt: { ...claims.attempt } }, handle)).toBe(true);
  });

  it.each(['token', 'jobAttempt', 'scheme', 'bucket', 'key', 'uploadId', 'commitbridgeId'] as const)(
    'an upload handle (an HMAC) is rejected if %s differs from what was signed',
    (field) => {
      expect(verifyHandle(key, { ...claims, [field]: field === 'jobAttempt' ? 2 : 'x' }, handle)).toBe(false);
    },
  );

  it.each(['task', 'number', 'id'] as const)(
    'an upload handle (an HMAC) is rejected if the task attempt’s %s differs from what was signed',
    (field) => {
      const attempt = { ...claims.attempt, [field]: field === 'number' ? 1 : 'x' };
      expect(verifyHandle(key, { ...claims, attempt }, handle)).toBe(false);
    },
  );

  it('an upload handle (an HMAC) is rejected if characters were moved from one signed field to the next', () => {
    expect(verifyHandle(key, { ...claims, bucket: 'bk', key: '' }, handle)).toBe(false);
    expect(verifyHandle(key, { ...claims, uploadId: 'u1:c', commitbridgeId: '' }, handle)).toBe(false);
  });

  it('an upload handle (an HMAC) is rejected if it was signed with another key, has a flipped bit, or is truncated', () => {
    expect(verifyHandle(Buffer.alloc(32, 2), claims, handle)).toBe(false);
    for (let bit = 0; bit < 256; bit++) {
      const flipped = Buffer.from(handle);
      flipped[bit >> 3]! ^= 1 << (bit & 7);
      expect(verifyHandle(key, claims, flipped)).toBe(false);
    }
    expect(verifyHandle(key, claims, handle.subarray(1))).toBe(false);
  });
});

describe('the layout of the staging root', () => {
  const token = 'job' as JobToken;
  const layout = new JobLayout('staging', token, 3);

  it('generated task record keys can be parsed back, and other keys are not parsed as task records', () => {
    const task = 'm-000012' as TaskName;
    expect(layout.parseRecordKey(layout.record(task, 65_536))).toEqual({ task, attemptNumber: 65_536 });
    for (const name of [
      'staging/job/3/tasks/m-1',
      'staging/job/3/tasks/m-1/x',
      'staging/job/3/tasks/m-1/2/3',
      'staging/job/4/tasks/m-1/2',
      'x',
    ]) {
      expect(layout.parseRecordKey(name)).toBeUndefined();
    }
  });

  it('a storage server’s temporary file is never mistaken for a task record', () => {
    const uuid = '748882f6-ae5b-4514-93a9-24e976aed608';
    const named = new JobLayout('staging', uuid as JobToken, 3);
    const hash = 'a'.repeat(64);
    const task = 'm-000012' as TaskName;
    const names = [
      named.job,
      named.decision,
      named.outcome,
      named.plan(hash),
      named.claim(hash),
      named.record(task, 2),
      named.closedFile(task, 2, 'b'.repeat(32)),
      named.ledgerSegment('c'.repeat(16), 9),
    ];
    expect(names.filter(isBeingWritten)).toEqual([]);
    expect(names.map((name) => `${name}-${uuid}`).every(isBeingWritten)).toBe(true);
  });

  it('the keys of a daemon’s upload ledger segments sort in the order they were written', () => {
    expect(layout.ledgerSegment('s', 9) < layout.ledgerSegment('s', 10)).toBe(true);
  });

  it('job tokens and job attempts are parsed from a listing of the staging root, and other names are skipped', () => {
    expect(parseJobAttempts('p/', ['p/10/', 'p/9/', 'p/x/', 'p/-1/'])).toEqual([9, 10]);
    expect(parseTokens('p/', ['p/a/', 'p/.x/', 'p/b-1/'])).toEqual(['a', 'b-1']);
  });
});
