import * as z from 'zod';
import { canonicalJson, sha256Hex } from '../canonical-json.js';
import type { JobToken, TaskAttempt } from '../ids.js';
import { utf8Bytes } from '../utf8.js';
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
 * claims/HASH: pendingsets that a driver handed over, written before any decision that lists them. A line each, as
 * commitTask made it: the same pendingsets are the same bytes, so that a repeated call writes nothing new.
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

/** Reads a claim and checks it against its hash: one that was cut or altered is never taken for a small one. */
export function decodeClaim(body: Uint8Array, hash: string, where: string): Claim {
  const { token, jobAttempt, lines } = splitClaim(body, hash, where);
  const sets = lines.map((line) => {
    const record = decodeAttemptRecord(line, where);
    if (record.kind !== 'pendingset') throw unreadable(where, 'a line is no pendingset');
    return record;
  });
  return { token, jobAttempt, sets };
}

/** A claim whose records are decoded one by one, when they are needed: all at once take a fifth of a second. */
export interface IndexedClaim extends Omit<Claim, 'sets'> {
  recordOf(attempt: TaskAttempt): Uint8Array | undefined;
}

/** Keys are sorted, so a record begins with its attempt; no string holds this unescaped. */
const afterAttempt = ',"commits":';

/** As {@link decodeClaim}. */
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
  if (sha256Hex(body) !== hash) throw unreadable(where, 'its content does not have the hash of its name');
  const [first, ...lines] = splitLines(body);
  const header = first && decodeJson(headerSchema, first, where);
  if (header?.pendingsets !== lines.length) {
    throw unreadable(where, 'its lines are not as many as its first line says');
  }
  return { token: header.token as JobToken, jobAttempt: header.jobAttempt, lines };
}
