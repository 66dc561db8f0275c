import * as z from 'zod';
import { canonicalJson, sha256Hex } from './canonical-json.js';
import type { JobToken, TaskAttempt } from '../ids.js';
import { utf8Bytes } from '../text/utf8.js';
import { decodeAttemptRecord, type PendingSet } from './attempt-record.js';
import { decodeJson, unreadable } from './codec.js';
import { splitLines } from './lines.js';

const format = 'commitbridge/claim/1';

const headerSchema = z.object({
  format: z.literal(format),
  token: z.string(),
  jobAttempt: z.int().nonnegative(),
  pendingsets: z.int().positive(),
});

export interface Claim {
  readonly token: JobToken;
  readonly jobAttempt: number;
  readonly sets: readonly PendingSet[];
}

/**
 * Encodes `claims/HASH`, a batch of pendingsets that the driver submitted. A claim is written before any
 * decision that refers to it. Each line is one pendingset exactly as CommitTask encoded it, so a retried call
 * produces the same bytes and the same key.
 */
export function encodeClaim(
  token: JobToken,
  jobAttempt: number,
  pendingsets: readonly Uint8Array[],
): { readonly body: Uint8Array; readonly hash: string } {
  const header = utf8Bytes(
    `${canonicalJson({ format, token, jobAttempt, pendingsets: pendingsets.length })}\n`,
  );
  const body = Buffer.concat([header, ...pendingsets]);
  return { body, hash: sha256Hex(body) };
}

/**
 * Decodes a claim and verifies its hash, so that a truncated or altered claim is never mistaken for a smaller
 * one.
 */
export function decodeClaim(body: Uint8Array, hash: string, where: string): Claim {
  const { token, jobAttempt, lines } = splitClaim(body, hash, where);
  const sets = lines.map((line) => {
    const record = decodeAttemptRecord(line, where);
    if (record.kind !== 'pendingset')
      throw unreadable(where, 'one of its lines is not a valid task record (pendingset)');
    return record;
  });
  return { token, jobAttempt, sets };
}

/**
 * A claim whose records are decoded on demand. Decoding all of them at once can block the event loop for 200
 * ms.
 */
export interface IndexedClaim extends Omit<Claim, 'sets'> {
  recordOf(attempt: TaskAttempt): Uint8Array | undefined;
}

/**
 * Marks the end of the `attempt` field, which is first in a record because keys are sorted. This text cannot
 * occur inside a JSON string, where its quotes would be escaped.
 */
const afterAttempt = ',"commits":';

/**
 * Verifies a claim like {@link decodeClaim}, but indexes the records by task attempt instead of decoding
 * them.
 */
export function indexClaim(body: Uint8Array, hash: string, where: string): IndexedClaim {
  const { token, jobAttempt, lines } = splitClaim(body, hash, where);
  const byStart = new Map<string, Uint8Array>();
  for (const { buffer, byteOffset, byteLength } of lines) {
    const line = Buffer.from(buffer, byteOffset, byteLength);
    byStart.set(line.toString('utf8', 0, line.indexOf(afterAttempt)), line);
  }
  const recordOf = ({ id, number, task }: TaskAttempt): Uint8Array | undefined =>
    byStart.get(`{"attempt":${canonicalJson({ id, number, task })}`);
  return { token, jobAttempt, recordOf };
}

function splitClaim(
  body: Uint8Array,
  hash: string,
  where: string,
): Omit<Claim, 'sets'> & { readonly lines: readonly Uint8Array[] } {
  if (sha256Hex(body) !== hash) throw unreadable(where, 'its content does not match the hash in its key');
  const [first, ...lines] = splitLines(body);
  const header = first && decodeJson(headerSchema, first, where);
  if (header?.pendingsets !== lines.length) {
    throw unreadable(where, 'its line count does not match its header');
  }
  return { token: header.token as JobToken, jobAttempt: header.jobAttempt, lines };
}

type ClaimOwner = Pick<IndexedClaim, 'token' | 'jobAttempt'>;

/** @throws CommitterError RECORD_UNREADABLE if the claim names another job attempt than its key does. */
export function ownClaim<T extends ClaimOwner>(owner: ClaimOwner, claim: T, key: string): T {
  if (claim.token === owner.token && claim.jobAttempt === owner.jobAttempt) return claim;
  throw unreadable(
    key,
    `its content belongs to job ${claim.token}, job attempt ${claim.jobAttempt}, which does not match its key`,
  );
}
