import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { decodeUpload, encodeUpload } from '../../../src/adapters/uploads/upload-description.js';
import type { JobToken, TaskName } from '../../../src/core/ids.js';
import { anyRepair, callerId, parseCaller, quietCaller } from '../../../src/core/queue/caller.js';
import { closingKey, everywhere, gcLeaseKey, intentKey, ticketKey } from '../../../src/core/queue/layout.js';
import { intentFor } from '../../../src/core/queue/rules.js';
import { Scope } from '../../../src/core/queue/scope.js';
import {
  decodeAttemptRecord,
  encodeAttemptRecord,
  pendingSetDigest,
  type PendingSet,
  type Tombstone,
} from '../../../src/core/records/attempt-record.js';
import { decodeClaim, encodeClaim } from '../../../src/core/records/claim.js';
import {
  decodeClaimedPendingset,
  encodeClaimedPendingset,
} from '../../../src/core/records/claimed-pendingset.js';
import { decodeClosedFile } from '../../../src/core/records/closed-file.js';
import { decodeDecision, encodeDecision } from '../../../src/core/records/decision.js';
import { decodeJobRecord, encodeJobRecord } from '../../../src/core/records/job-record.js';
import {
  decodeLedgerSegment,
  decodeRecordGroup,
  encodeLedgerSegment,
  encodeRecordGroup,
} from '../../../src/core/records/ledger-segment.js';
import { jsonManifest } from '../../../src/core/records/manifest.js';
import { decodeOutcome, encodeOutcome } from '../../../src/core/records/outcome.js';
import {
  decodePlan,
  DeletionList,
  encodePlan,
  WinnerList,
  type Plan,
} from '../../../src/core/records/plan.js';
import { decodeProbeResult, encodeProbeResult } from '../../../src/core/records/probe-result.js';
import { encodeSuccessMarker } from '../../../src/core/records/success-marker.js';
import { decodeTicket, encodeTicket, queueEntryBody } from '../../../src/core/records/ticket.js';
import { encodeClosedFile } from '../../support/closed-file-record.js';

/**
 * The golden files are records that an earlier release may have left in a store. Each is written once, with
 * COMMITBRIDGE_WRITE_GOLDEN=1, and never changed. A new version of a format gets new files.
 */
const directory = fileURLToPath(new URL('../../golden/v1/', import.meta.url));

const token = 'job-1' as JobToken;
const attempt = { task: 'm-000012' as TaskName, number: 3, id: 'attempt_20240101_0001_m_000012_3' };
const identity = {
  scheme: 's3',
  bucket: 'lake',
  key: 'tables/t/日本=é/part-0',
  uploadId: 'U+/=1',
  commitbridgeId: '00ff',
};
const pendingSet: PendingSet = {
  kind: 'pendingset',
  inline: [],
  token,
  attempt,
  root: 's3://lake/tables',
  files: [
    { ...identity, lengthBytes: 9_007_199_254_740_991, etags: ['"a"', '"b"'] },
    { ...identity, key: 'tables/t/empty', uploadId: 'U2', lengthBytes: 0, etags: ['"d41d"'] },
  ],
};
const tombstone: Tombstone = { kind: 'tombstone', token, attempt, named: [identity] };
const plan: Plan = {
  token,
  jobAttempt: 1,
  winners: new WinnerList([
    { jobAttempt: 1, attempt, files: 2, bytes: 10, digest: pendingSetDigest(pendingSet) },
  ]),
  deletions: new DeletionList([{ scheme: 's3', bucket: 'lake', key: 'tables/t/old', etag: '"e"' }]),
  overwrites: ['s3://lake/tables/t/empty'],
  overwrittenEtags: new Map(),
};
const job = {
  token,
  jobAttempt: 1,
  destination: 's3://lake/tables/t',
  setupId: 'setup',
  fingerprint: 'f'.repeat(64),
  principal: 'alice',
  options: {
    conflictMode: 'replace',
    conflictScope: 'paths',
    conflictPaths: ['s3://lake/tables/t/p=1'],
    allowOtherLocations: true,
    successMarker: true,
  },
  hmacKey: Buffer.alloc(32, 7).toString('base64'),
  description: 'nightly “load”',
  createdAt: '2026-01-02T03:04:05.678Z',
} as const;
const at = '2026-01-02T03:04:05.678Z';
const commit = {
  decision: 'commit',
  plan: '0'.repeat(64),
  tasks: 1,
  files: 2,
  bytes: 10,
  overwrites: 1,
  deletions: 1,
  decidedAt: at,
} as const;

const planOfClaims: Plan = {
  ...plan,
  winners: new WinnerList(Array.from(plan.winners, (winner) => ({ ...winner, claim: 'c'.repeat(64) }))),
};

const planWithVersions: Plan = {
  ...plan,
  deletions: new DeletionList(
    Array.from(plan.deletions, (each) => ({ ...each, lastModifiedMs: Date.parse(at) })),
  ),
  overwrittenEtags: new Map([['s3://lake/tables/t/empty', '"d41d"']]),
};

interface Format {
  /** Encodes the sample value with the current code. */
  readonly encode: () => Uint8Array;
  /** Decodes the bytes and encodes them again. Omitted for formats that are only written. */
  readonly reencode?: (body: Uint8Array) => Uint8Array;
}

function format<T>(
  value: T,
  encode: (value: T) => Uint8Array,
  decode: (body: Uint8Array, where: string) => T,
): Format {
  return { encode: () => encode(value), reencode: (body) => encode(decode(body, 'golden')) };
}

const reasons = {
  force: 'aborted by an operator, by force: it overwrites 1 object',
  protection: 'the store refuses to replace existing files, and the job reuses names',
  other: 'KILLED',
};

const formats: Readonly<Record<string, Format>> = {
  'job.json': format(job, encodeJobRecord, decodeJobRecord as never),
  'job-that-adopts.json': format(
    { ...job, jobAttempt: 2, adopts: 1 },
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'pendingset.json': format(pendingSet, encodeAttemptRecord, decodeAttemptRecord as never),
  'tombstone-created.json': format(tombstone, encodeAttemptRecord, decodeAttemptRecord as never),
  'tombstone-over-pendingset.json': format(
    { ...tombstone, named: [], replaced: pendingSet },
    encodeAttemptRecord,
    decodeAttemptRecord as never,
  ),
  'ledger-segment.json': format([identity], encodeLedgerSegment, decodeLedgerSegment as never),
  'decision-commit.json': format(commit, encodeDecision, decodeDecision as never),
  'decision-commit-by-hand.json': format(
    { ...commit, byHand: true } as const,
    encodeDecision,
    decodeDecision as never,
  ),
  'decision-commit-changes.json': format(
    { ...commit, changes: { added: 1, replaced: 1, deleted: 1 } },
    encodeDecision,
    decodeDecision as never,
  ),
  'decision-commit-emptied.json': format(
    { ...commit, changes: { added: 1, replaced: 1, deleted: 1, emptiedPartitions: 1 } },
    encodeDecision,
    decodeDecision as never,
  ),
  'decision-abort.json': format(
    { decision: 'abort', reason: 'FAILED', decidedAt: at } as const,
    encodeDecision,
    decodeDecision as never,
  ),
  'decision-superseded.json': format(
    { decision: 'superseded', by: 2, decidedAt: at } as const,
    encodeDecision,
    decodeDecision as never,
  ),
  ...Object.fromEntries(
    (['published', 'done'] as const).map((outcome) => [
      `outcome-${outcome}.json`,
      format({ outcome, at }, encodeOutcome, decodeOutcome as never),
    ]),
  ),
  ...Object.fromEntries(
    (['rollback', 'rolled-back'] as const).map((outcome) => [
      `outcome-${outcome}.json`,
      format({ outcome, at, reason: 'KILLED' }, encodeOutcome, decodeOutcome as never),
    ]),
  ),
  ...Object.fromEntries(
    (['done', 'rollback', 'rolled-back'] as const).map((outcome) => [
      `outcome-2-${outcome}.json`,
      format(
        { outcome, at, reason: 'changed', keepsFiles: true as const },
        encodeOutcome,
        decodeOutcome as never,
      ),
    ]),
  ),
  ...Object.fromEntries(
    (['force', 'protection', 'other'] as const).map((cause) => [
      `outcome-rollback-${cause}.json`,
      format(
        { outcome: 'rollback', at, reason: reasons[cause], cause },
        encodeOutcome,
        decodeOutcome as never,
      ),
    ]),
  ),
  'outcome-2-rollback-other.json': format(
    { outcome: 'rollback', at, reason: 'changed', cause: 'other', keepsFiles: true },
    encodeOutcome,
    decodeOutcome as never,
  ),
  'job-task-records.json': format(
    { ...job, options: { ...job.options, taskRecords: 'store' } } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-task-records-driver.json': format(
    { ...job, options: { ...job.options, taskRecords: 'driver' } } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-record-groups.json': format(
    { ...job, options: { ...job.options, taskRecords: 'driver', recordGroups: true } } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-replace-hidden.json': format(
    { ...job, options: { ...job.options, replaceHidden: true, createDestination: true } } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-named-partitions.json': format(
    {
      ...job,
      options: {
        ...job.options,
        conflictScope: 'named',
        conflictPaths: [],
        replacePartitions: ['p=1', 'p=é/q=2'],
        keepPartitionDirectories: true,
        refuseEmptiedPartitions: true,
      },
    } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-removals.json': format(
    {
      ...job,
      options: { ...job.options, emptySuccessMarker: true },
      removals: { files: ['day=1/é'], directories: ['day=2'] },
    } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-removals-must-exist.json': format(
    { ...job, removals: { files: ['a'], directories: [], filesMustExist: true } } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-attributes.json': format(
    {
      ...job,
      options: {
        ...job.options,
        singleFile: true,
        attributes: {
          contentType: 'text/csv',
          contentEncoding: 'gzip',
          cacheControl: 'no-cache',
          tags: [{ key: 'Team', value: 'é' }],
          metadata: [{ key: 'run', value: '7' }],
        },
      },
      removals: { files: ['a'], directories: [] },
    } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-protection.json': format(
    {
      ...job,
      options: {
        ...job.options,
        attributes: {
          protection: {
            encryption: { mode: 'aws:kms', kmsKeyId: 'team', context: '{"a":"b"}' },
            acl: 'private',
            onlyBucket: 'lake',
          },
        },
      },
    },
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-protection-scope.json': format(
    {
      ...job,
      options: {
        ...job.options,
        attributes: {
          protection: { acl: 'private', onlyBucket: 'lake', alsoBuckets: ['a'], exceptBuckets: ['b'] },
        },
      },
    },
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-manifest-scheme.json': format(
    { ...job, options: { ...job.options, publishManifest: true }, manifestScheme: 's3a' } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-absent-destination.json': format(
    { ...job, destinationWasNew: true, destinationWasAbsent: true } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-new-destination.json': format(
    { ...job, destinationWasNew: true } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-no-file-at-destination.json': format(
    { ...job, destinationWasNoFile: true } as const,
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-retention.json': format(
    { ...job, retention: { automaticGc: false, ttlMs: 604_800_000 } },
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'job-writer-protection.json': format(
    {
      ...job,
      writerProtection: {
        encryption: { mode: 'aws:kms', kmsKeyId: 'key' },
        acl: 'private',
        roots: [{ uri: 's3://other', encryption: { mode: 'AES256' } }],
      },
    },
    encodeJobRecord,
    decodeJobRecord as never,
  ),
  'ticket.json': format(
    {
      number: 3,
      isExclusive: true,
      scope: new Scope([
        { uri: { scheme: 's3', bucket: 'lake', key: 'tables/t/日本=é' }, isShallow: false },
        { uri: { scheme: 's3', bucket: 'lake', key: 'tables/t' }, isShallow: true },
      ]),
    },
    encodeTicket,
    decodeTicket,
  ),
  'probe-result.json': format(
    {
      features: {
        conditionalDelete: { value: false, seen: 'ignores If-Match on DELETE' },
        seekableListing: { value: true, seen: 'lists keys in byte order' },
      },
    },
    encodeProbeResult,
    decodeProbeResult as never,
  ),
  'probe-result-dated.json': format(
    {
      features: { seekableListing: { value: true, seen: 'lists keys in byte order' } },
      testedMs: 1_798_761_600_000,
    },
    encodeProbeResult,
    decodeProbeResult as never,
  ),
  'queue-entry.json': { encode: () => queueEntryBody },
  'queue-keys.txt': {
    encode() {
      const [staging, name] = ['.commitbridge/jobs', { token, jobAttempt: 1 }];
      const intent = intentFor({ scheme: 's3', bucket: 'lake', key: 'tables/日本' }, true);
      const keys = [
        intentKey(staging, name, intent, '00ff'),
        intentKey(staging, name, { ...intent, isExclusive: false, area: everywhere }, 'repair'),
        closingKey(staging, name, '00ff'),
        ticketKey(staging, name),
        gcLeaseKey(staging, { roots: '00ff', startMs: 1_700_000_000_000 }),
      ];
      return Buffer.from(`${keys.join('\n')}\n`);
    },
  },
  'queue-callers-2.txt': {
    encode() {
      const call = callerId('00ff', { isRepair: false, daemon: '0a1bx12x3400', driver: '0a1bx11x3300' });
      const callers = [call, quietCaller(call), callerId('00ff', { isRepair: true }), anyRepair];
      return Buffer.from(callers.map((each) => `${each} ${JSON.stringify(parseCaller(each))}\n`).join(''));
    },
  },
  'queue-callers-2-request.txt': {
    encode() {
      const call = callerId('00ff', { isRepair: false, daemon: '0a1bx12x3400', request: '0123abcd' });
      const callers = [call, quietCaller(call)];
      return Buffer.from(callers.map((each) => `${each} ${JSON.stringify(parseCaller(each))}\n`).join(''));
    },
  },
  'record-group.json': format(
    { uploads: pendingSet.files, pendingsets: [encodeAttemptRecord(pendingSet)] },
    encodeRecordGroup,
    decodeRecordGroup as never,
  ),
  'claimed-pendingset.json': format(
    { token, attempt, claim: 'c'.repeat(64), digest: pendingSetDigest(pendingSet) },
    encodeClaimedPendingset,
    decodeClaimedPendingset,
  ),
  'claim.jsonl': {
    encode: () => encodeClaim(token, 1, [encodeAttemptRecord(pendingSet)]).body,
    reencode: (body) => {
      const { hash } = encodeClaim(token, 1, [encodeAttemptRecord(pendingSet)]);
      const claim = decodeClaim(body, hash, 'golden');
      return encodeClaim(claim.token, claim.jobAttempt, claim.sets.map(encodeAttemptRecord)).body;
    },
  },
  'plan-of-claims.jsonl': {
    encode: () => encodePlan(planOfClaims).body,
    reencode: (body) => encodePlan(decodePlan(body, encodePlan(planOfClaims).hash, 'golden')).body,
  },
  'plan-with-versions.jsonl': {
    encode: () => encodePlan(planWithVersions).body,
    reencode: (body) => encodePlan(decodePlan(body, encodePlan(planWithVersions).hash, 'golden')).body,
  },
  'closed-file.json': format(
    { token, attempt, file: pendingSet.files[0]! },
    encodeClosedFile,
    decodeClosedFile as never,
  ),
  'plan.jsonl': {
    encode: () => encodePlan(plan).body,
    reencode: (body) => encodePlan(decodePlan(body, encodePlan(plan).hash, 'golden')).body,
  },
  'upload.json': {
    encode: () =>
      encodeUpload(
        { bucket: 'localhost', key: 'data/t/é' },
        { metadata: { 'commitbridge-id': 'ab' }, contentType: 'text/csv', partBytes: 8 },
      ),
    reencode: (body) => {
      const { contentType = '', partBytes = 0, ...upload } = decodeUpload(body, 'golden');
      return encodeUpload(upload, { ...upload, contentType, partBytes });
    },
  },
  'manifest.json': { encode: () => jsonManifest.encode([{ uri: 's3://lake/t/day=1/é', bytes: 10 }]) },
  'success-marker.json': {
    encode: () =>
      encodeSuccessMarker({
        token,
        jobAttempt: 1,
        files: 2,
        bytes: 10,
        tasks: 1,
        decidedAt: at,
        description: 'd',
        keys: ['tables/t/empty'],
      }),
  },
};

describe('golden files of version 1', () => {
  for (const [name, { encode, reencode }] of Object.entries(formats)) {
    const path = join(directory, name);
    if (process.env['COMMITBRIDGE_WRITE_GOLDEN'] === '1' && !existsSync(path)) writeFileSync(path, encode());

    // A job record of any format is written again in the newest one, with the same fields.
    const rewritten = () => readFileSync(path, 'utf8').replace(/(commitbridge\/job\/)[123]/, '$14');

    it(`the golden file ${name} matches what the current code writes`, () => {
      expect(Buffer.from(encode()).toString()).toBe(rewritten());
    });

    if (reencode !== undefined) {
      it(`the golden file ${name} decodes and encodes back to the same bytes`, () => {
        expect(Buffer.from(reencode(readFileSync(path))).toString()).toBe(rewritten());
      });

      it(`the golden file ${name} is rejected as unreadable if it is truncated or corrupted`, () => {
        const body = readFileSync(path);
        const text = body.toString();
        const damaged = [
          body.subarray(0, 0),
          body.subarray(0, body.length >> 1),
          Buffer.concat([body, Buffer.from([0xff])]),
          Buffer.from(text.replace(/("format":"[^"]+\/)\d"/, '$19"')),
          Buffer.from(text.replaceAll(':[', ':"').replaceAll('"format"', '"FORMAT"')),
          Buffer.from('[]'),
          Buffer.from('null'),
        ];
        for (const bytes of damaged) {
          expect(() => reencode(bytes)).toThrow(/the record golden cannot be used/);
        }
      });
    }
  }

  it('the golden file record-group.json can also be decoded as a plain list of uploads (a ledger segment)', () => {
    const uploads = decodeLedgerSegment(readFileSync(join(directory, 'record-group.json')), 'golden');
    expect(uploads.map(({ uploadId }) => uploadId)).toEqual(pendingSet.files.map(({ uploadId }) => uploadId));
  });

  it('every golden file is covered by a test', () => {
    expect(readdirSync(directory).sort()).toEqual(Object.keys(formats).sort());
  });
});

describe('a plan', () => {
  const { body, hash } = encodePlan(plan);

  it('a commit plan fails its hash check if its last line is missing', () => {
    const cut = Buffer.from(Buffer.from(body).toString().split('\n').slice(0, -2).join('\n'));
    expect(() => decodePlan(cut, hash, 'golden')).toThrow(/hash/);
  });

  it('a commit plan is decoded line by line, because a whole plan may exceed the maximum string length', () => {
    const decode = vi.spyOn(TextDecoder.prototype, 'decode');
    const decoded = decodePlan(body, hash, 'golden');
    const lengths = decode.mock.calls.map(([bytes]) => bytes!.byteLength);
    decode.mockRestore();
    expect(decoded).toEqual(plan);
    expect(lengths.length).toBeGreaterThan(1);
    expect(Math.max(...lengths)).toBeLessThan(body.length / 2);
  });

  it('a commit plan has the same hash regardless of the order of its fields', () => {
    const { overwrites, ...rest } = plan;
    expect(encodePlan({ overwrites, ...rest }).hash).toBe(hash);
  });
});

describe('the digest of a pendingset', () => {
  it('the digest of a task attempt’s file list does not change when the attempt is marked as aborted', () => {
    const tombstoned = decodeAttemptRecord(
      encodeAttemptRecord({ ...tombstone, named: [], replaced: pendingSet }),
      'x',
    );
    expect(tombstoned.kind === 'tombstone' && pendingSetDigest(tombstoned.replaced!)).toBe(
      pendingSetDigest(pendingSet),
    );
  });

  it.each(['lengthBytes', 'uploadId', 'key', 'etags', 'commitbridgeId', 'bucket'] as const)(
    'the digest of a task attempt’s file list depends on %s',
    (field) => {
      const [first, ...others] = pendingSet.files;
      const changed = {
        ...first!,
        [field]: field === 'lengthBytes' ? 1 : field === 'etags' ? ['"c"'] : 'other',
      };
      expect(pendingSetDigest({ ...pendingSet, files: [changed, ...others] })).not.toBe(
        pendingSetDigest(pendingSet),
      );
    },
  );
});
