import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { sha256Hex } from '../../../src/core/records/canonical-json.js';
import type { JobToken, TaskAttempt, TaskName } from '../../../src/core/ids.js';
import {
  decodeDigested,
  encodeAttemptRecord,
  pendingSetDigest,
  type PendingSet,
} from '../../../src/core/records/attempt-record.js';
import { decodeClaim, encodeClaim, indexClaim } from '../../../src/core/records/claim.js';
import fc from '../../support/fast-check.js';

const token = 'job' as JobToken;
const attempt = { task: 'm-0' as TaskName, number: 0, id: 'a' };
const place = { scheme: 's3', bucket: 'b', key: 'ü/😀', commitbridgeId: 'id', lengthBytes: 1 };
const content = Buffer.from('x');

function setOf(of: TaskAttempt, hasInline = false): PendingSet {
  return {
    kind: 'pendingset',
    token,
    attempt: of,
    root: 's3://b',
    files: [{ ...place, uploadId: 'u', etags: ['"e"'] }],
    inline: hasInline ? [{ ...place, key: 'i', contentType: '', sha256: sha256Hex(content), content }] : [],
  };
}

describe('decodeDigested', () => {
  it.each([false, true])(
    'decodeDigested returns a task’s file list from a plain, aborted or reformatted record (inline files: %s)',
    (has) => {
      const set = setOf(attempt, has);
      const record = encodeAttemptRecord(set);
      const tombstone = encodeAttemptRecord({ kind: 'tombstone', token, attempt, named: [], replaced: set });
      const spaced = Buffer.from(JSON.stringify(JSON.parse(Buffer.from(record).toString()), null, 2));
      for (const body of [record, record.subarray(0, -1), tombstone, spaced])
        expect(decodeDigested(body, pendingSetDigest(set), 'there')).toEqual(set);
    },
  );

  it('decodeDigested rejects a task record that is malformed or does not match the expected digest', () => {
    const digest = pendingSetDigest(setOf(attempt));
    const other = encodeAttemptRecord(setOf({ ...attempt, id: 'b' }));
    expect(() => decodeDigested(other, digest, 'there')).toThrow(
      /there .* differs from the record that the commit plan lists/,
    );
    expect(() => decodeDigested(other.subarray(0, 50), digest, 'there')).toThrow(/not JSON/);
    expect(() => decodeDigested(Buffer.from('{}\n'), digest, 'there')).toThrow(/cannot be used/);
  });

  it('decodeDigested returns undefined for the record of an aborted attempt that has no file list', () => {
    const tombstone = encodeAttemptRecord({ kind: 'tombstone', token, attempt, named: [] });
    expect(decodeDigested(tombstone, pendingSetDigest(setOf(attempt)), 'there')).toBeUndefined();
  });
});

describe('the index of a claim', () => {
  it('the index of a stored batch of task records finds each attempt’s record, even if attempt IDs contain JSON syntax', () => {
    const id = fc.string({ unit: fc.constantFrom('a', 'ü', '😀', '"', '\\', '\n', '}', ',"commits":') });
    fc.assert(
      fc.property(fc.uniqueArray(id, { minLength: 2 }), fc.boolean(), ([absent, ...ids], hasInline) => {
        const sets = ids.map((each) => setOf({ ...attempt, id: each }, hasInline));
        const { body, hash } = encodeClaim(token, 0, sets.map(encodeAttemptRecord));
        const claim = indexClaim(body, hash, 'there');
        for (const set of sets)
          expect(decodeDigested(claim.recordOf(set.attempt)!, pendingSetDigest(set), 'there')).toEqual(set);
        expect(claim.recordOf({ ...attempt, id: absent! })).toBeUndefined();
        expect(claim.recordOf({ ...sets[0]!.attempt, number: 1 })).toBeUndefined();
      }),
    );
  });

  it('a task record can be found in a stored batch that uses the released format version 1', () => {
    const body = readFileSync(new URL('../../golden/v1/claim.jsonl', import.meta.url));
    const [set] = decodeClaim(body, sha256Hex(body), 'golden').sets;
    const record = indexClaim(body, sha256Hex(body), 'golden').recordOf(set!.attempt);
    expect(decodeDigested(record!, pendingSetDigest(set!), 'golden')).toEqual(set);
  });

  it('indexing a stored batch of task records fails if the batch is truncated', () => {
    const { body, hash } = encodeClaim(token, 0, [encodeAttemptRecord(setOf(attempt))]);
    expect(() => indexClaim(body.subarray(0, -1), hash, 'there')).toThrow(/hash in its key/);
    const header = body.subarray(0, body.indexOf(0x0a) + 1);
    expect(() => indexClaim(header, sha256Hex(header), 'there')).toThrow(/line count does not match/);
  });
});
