import type { TaskAttempt } from '../../core/ids.js';
import { decodePendingSet, pendingSetDigest, type PendingSet } from '../../core/records/attempt-record.js';
import type { ClaimedPendingset } from '../../core/records/claimed-pendingset.js';
import { unreadable } from '../../core/records/codec.js';
import { notCommitted } from '../../core/winners.js';
import { pushAll } from '../../core/push-all.js';
import { leaveOutUnreadable, type AppContext } from '../context.js';
import { withoutContent } from './files-of.js';
import type { JobAttempt } from './job-attempt.js';

/** What CommitTask returned for an attempt, and the driver handed over with CommitJob. */
export interface DriverPendingset {
  readonly attempt: TaskAttempt;
  /** The encoded record that the driver carried. */
  readonly record: Uint8Array;
  /** The same decoded, as far as memory has room. */
  readonly set?: PendingSet | undefined;
  /** What the record says instead, of one that was too large to be carried. */
  readonly claimed?: ClaimedPendingset | undefined;
}

/** Of one that isn't `claimed`. */
export function carriedSet({ set, record }: DriverPendingset): PendingSet {
  return set ?? decodePendingSet(record, 'of a driver');
}

/** @throws CommitterError WINNER_NOT_COMMITTED where it is gone, as after the end of the job. */
export async function readClaimed(
  job: JobAttempt,
  { attempt, claim, digest }: ClaimedPendingset,
): Promise<PendingSet> {
  const sets = await job.readClaim(claim);
  if (sets === undefined) throw notCommitted(attempt, 'the claim that has its files is gone');
  const found = sets.find((set) => set.attempt.id === attempt.id);
  if (found !== undefined && pendingSetDigest(found) === digest) return found;
  throw unreadable(job.layout.claim(claim), `it doesn't have what task attempt ${attempt.id} committed`);
}

/** By key, of one job attempt. One that cannot be read is left out where the job is ended by force. */
export async function readClaims(
  ctx: AppContext,
  job: JobAttempt,
  keys: readonly string[],
): Promise<{ readonly keys: readonly string[]; readonly sets: readonly PendingSet[] }> {
  const read: string[] = [];
  const sets: PendingSet[] = [];
  for (const key of keys) {
    const hash = job.layout.parseClaimKey(key);
    if (hash === undefined) continue;
    try {
      pushAll(sets, ((await job.readClaim(hash)) ?? []).map(withoutContent));
      read.push(key);
    } catch (error) {
      leaveOutUnreadable(ctx, error);
    }
  }
  return { keys: read, sets };
}
