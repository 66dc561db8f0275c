import * as z from 'zod';
import { canonicalJson, sha256Hex, type Json } from './canonical-json.js';
import type { JobToken, TaskAttempt, TaskName } from '../ids.js';
import { decodeJson, encodeJson, unreadable, utf8Text } from './codec.js';
import {
  commitJson,
  commitSchema,
  identityJson,
  identitySchema,
  pendingFileOf,
  s3aVersion,
  schemeOf,
  uriOf,
  type InlineFile,
  type PendingFile,
  type UploadIdentity,
} from './file-entry.js';

export * from './file-entry.js';

/** The record that CommitTask writes: all uncommitted files of one task attempt. */
export interface PendingSet {
  readonly kind: 'pendingset';
  readonly token: JobToken;
  readonly attempt: TaskAttempt;
  /** The configured root that contains the job's destination. */
  readonly root: string;
  readonly files: readonly PendingFile[];
  readonly inline: readonly InlineFile[];
}

/**
 * The record that AbortTask writes. The attempt is never published, unless a commit has already chosen it.
 */
export interface Tombstone {
  readonly kind: 'tombstone';
  readonly token: JobToken;
  readonly attempt: TaskAttempt;
  /** The pendingset that this tombstone overwrote, if any. It is kept because it holds the upload IDs. */
  readonly replaced?: PendingSet | undefined;
  /** The uploads that the caller of AbortTask listed. */
  readonly named: readonly UploadIdentity[];
}

export type AttemptRecord = PendingSet | Tombstone;

const pendingSetFormat = 'commitbridge/pendingset/1';
const tombstoneFormat = 'commitbridge/tombstone/1';

export const attemptSchema = z.object({ task: z.string(), number: z.int().nonnegative(), id: z.string() });
const inlineSchema = z.object({
  bucket: z.string().min(1),
  destinationKey: z.string().min(1),
  uri: z.string().min(1),
  contentType: z.string(),
  content: z.base64(),
  extraData: z.object({ 'commitbridge-id': z.string().min(1) }),
});
const pendingSetSchema = z.object({
  format: z.literal(pendingSetFormat),
  version: z.literal(s3aVersion),
  jobId: z.string(),
  root: z.string(),
  attempt: attemptSchema,
  commits: z.array(commitSchema),
  inline: z.array(inlineSchema).optional(),
});
const tombstoneSchema = z.object({
  format: z.literal(tombstoneFormat),
  jobId: z.string(),
  attempt: attemptSchema,
  named: z.array(identitySchema),
  replaced: pendingSetSchema.optional(),
});
const recordSchema = z.discriminatedUnion('format', [pendingSetSchema, tombstoneSchema]);

export function encodeAttemptRecord(record: AttemptRecord): Uint8Array {
  return encodeJson(record.kind === 'pendingset' ? pendingSetJson(record) : tombstoneJson(record));
}

export function decodeAttemptRecord(body: Uint8Array, where: string): AttemptRecord {
  const json = decodeJson(recordSchema, body, where);
  return json.format === pendingSetFormat
    ? pendingSetOf(json)
    : {
        kind: 'tombstone',
        token: json.jobId as JobToken,
        attempt: attemptOf(json.attempt),
        replaced: json.replaced === undefined ? undefined : pendingSetOf(json.replaced),
        named: json.named,
      };
}

export function decodePendingSet(body: Uint8Array, where: string): PendingSet {
  return pendingSetOf(decodeJson(pendingSetSchema, body, where));
}

/**
 * Decodes a record that is read a second time, and checks its pendingset against the expected
 * {@link pendingSetDigest}. Returns `undefined` for a tombstone without a pendingset.
 *
 * @throws CommitterError RECORD_UNREADABLE if the digest does not match.
 */
export function decodeDigested(body: Uint8Array, digest: string, where: string): PendingSet | undefined {
  // Fast path: without inline files, the digest is the hash of the record's line. A match means that the
  // record was validated before, so the schema check can be skipped. That makes decoding three times faster.
  const line = body.at(-1) === 0x0a ? body.subarray(0, -1) : body;
  if (sha256Hex(line) === digest) {
    return pendingSetOf(JSON.parse(utf8Text(line)) as z.infer<typeof pendingSetSchema>);
  }
  const set = pendingSetIn(decodeAttemptRecord(body, where));
  if (set === undefined || pendingSetDigest(set) === digest) return set;
  throw unreadable(where, 'its content differs from the record that the commit plan lists');
}

/** Returns the record itself if it is a pendingset, or the pendingset that a tombstone replaced. */
export function pendingSetIn(record: AttemptRecord): PendingSet | undefined {
  return record.kind === 'pendingset' ? record : record.replaced;
}

/** All uploads that a record lists. */
export function uploadsIn(record: AttemptRecord): readonly UploadIdentity[] {
  if (record.kind === 'pendingset') return record.files;
  return [...(record.replaced?.files ?? []), ...record.named];
}

/**
 * Hashes the content of a pendingset. The digest stays the same when a tombstone replaces and embeds the
 * pendingset.
 */
export function pendingSetDigest(set: PendingSet): string {
  const inline = set.inline.map(({ sha256, lengthBytes, ...file }) => ({
    ...inlineJson(file),
    sha256,
    lengthBytes,
  }));
  const json = pendingSetJson({ ...set, inline: [] });
  return sha256Hex(canonicalJson(inline.length === 0 ? json : { ...json, inline }));
}

function pendingSetJson(set: PendingSet): Record<string, Json | undefined> {
  const { id, number, task } = set.attempt;
  // Keep these keys sorted, here and in commitJson, so that canonicalJson takes its fast path.
  return {
    attempt: { id, number, task },
    commits: set.files.map(commitJson),
    format: pendingSetFormat,
    inline:
      set.inline.length === 0
        ? undefined
        : set.inline.map((file) => ({ ...inlineJson(file), content: base64Of(file) })),
    jobId: set.token,
    root: set.root,
    version: s3aVersion,
  };
}

function inlineJson(file: Omit<InlineFile, 'sha256' | 'lengthBytes'>): Record<string, Json> {
  return {
    bucket: file.bucket,
    destinationKey: file.key,
    uri: uriOf(file),
    contentType: file.contentType,
    extraData: { 'commitbridge-id': file.commitbridgeId },
  };
}

/** @throws Error if the content was dropped from memory. Such a pendingset must never be written. */
function base64Of({ key, content }: InlineFile): string {
  if (content === undefined) throw new Error(`the content of ${key} is not in memory`);
  return Buffer.from(content.buffer, content.byteOffset, content.byteLength).toString('base64');
}

function pendingSetOf(json: z.infer<typeof pendingSetSchema>): PendingSet {
  return {
    kind: 'pendingset',
    token: json.jobId as JobToken,
    attempt: attemptOf(json.attempt),
    root: json.root,
    files: json.commits.map(pendingFileOf),
    inline: (json.inline ?? []).map((file) => {
      const content = Buffer.from(file.content, 'base64');
      return {
        scheme: schemeOf(file.uri),
        bucket: file.bucket,
        key: file.destinationKey,
        commitbridgeId: file.extraData['commitbridge-id'],
        lengthBytes: content.length,
        contentType: file.contentType,
        sha256: sha256Hex(content),
        content,
      };
    }),
  };
}

function tombstoneJson(tombstone: Tombstone): Json {
  return {
    format: tombstoneFormat,
    jobId: tombstone.token,
    attempt: { ...tombstone.attempt },
    named: tombstone.named.map(identityJson),
    replaced: tombstone.replaced === undefined ? undefined : pendingSetJson(tombstone.replaced),
  };
}

function attemptOf(json: z.infer<typeof attemptSchema>): TaskAttempt {
  return { task: json.task as TaskName, number: json.number, id: json.id };
}
