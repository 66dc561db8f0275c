import type { TaskAttempt } from '../../core/ids.js';
import { decodePendingSet, pendingSetDigest, type PendingSet } from '../../core/records/attempt-record.js';
import type { ClaimedPendingset } from '../../core/records/claimed-pendingset.js';
import { unreadable } from '../../core/records/codec.js';
import { notCommitted } from '../../core/winners.js';
import { pushAll } from '../../core/collections/push-all.js';
import { leaveOutUnreadable, type AppContext } from '../context.js';
import { withoutContent } from './files-of.js';
import type { JobAttempt } from './job-attempt.js';

/** What CommitTask returned for a task attempt, and the driver then submitted with CommitJob. */
export interface DriverPendingset {
  readonly attempt: TaskAttempt;
  /** The encoded record that the driver submitted. */
  readonly record: Uint8Array;
  /** The decoded record, if there was enough memory to keep it. */
  readonly set?: PendingSet | undefined;
  /**
   * Set if the record only refers to a claim, because the pendingset was too large to return to the driver.
   */
  readonly claimed?: ClaimedPendingset | undefined;
}

/** Returns the decoded pendingset. Call this only if `claimed` is not set. */
export function submittedSet({ set, record }: DriverPendingset): PendingSet {
  return set ?? decodePendingSet(record, 'from the driver');
}

/**
 * Reads a pendingset from its claim.
 *
 * @throws CommitterError WINNER_NOT_COMMITTED if the claim no longer exists, for example because the job has
 * ended.
 */
export async function readClaimed(
  job: JobAttempt,
  { attempt, claim, digest }: ClaimedPendingset,
): Promise<PendingSet> {
  const sets = await job.readClaim(claim);
  if (sets === undefined)
    throw notCommitted(attempt, 'the record (claim) that listed its files no longer exists');
  const found = sets.find((set) => set.attempt.id === attempt.id);
  if (found !== undefined && pendingSetDigest(found) === digest) return found;
  throw unreadable(
    job.layout.claim(claim),
    `it does not contain the files that task attempt ${attempt.id} committed`,
  );
}

/** Reads the claims with these keys. Unreadable claims are skipped if {@link AppContext.leaveOut} is set. */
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
