import { CommitterError } from '../../core/errors.js';
import type { TaskAttempt, TaskName } from '../../core/ids.js';
import {
  decodePendingSet,
  encodeAttemptRecord,
  pendingSetDigest,
} from '../../core/records/attempt-record.js';
import { encodeClaimedPendingset } from '../../core/records/claimed-pendingset.js';
import { unreadable } from '../../core/records/codec.js';
import { recordsInGroup } from '../../core/staging-layout.js';
import { notCommitted, refuseTwoOfOneTask } from '../../core/winners.js';
import type { AppContext } from '../context.js';
import type { DriverPendingset } from '../records/claims.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { loadRecords, nameOfAttempt } from '../records/load-records.js';
import { listState } from '../records/staged-objects.js';
import { eachLimit } from '../support/map-limit.js';

/**
 * Reads the winners' pendingsets of a job with record groups from the store, sorted by task. The winners are the
 * attempts in `exact`. For an operator, they are the highest attempt of each task that has no tombstone.
 *
 * @throws CommitterError WINNER_NOT_COMMITTED, INVALID_FIELD
 */
export async function readGroupedWinners(
  ctx: AppContext,
  job: JobAttempt,
  exact: Iterable<TaskAttempt> | undefined,
  isByHand: boolean,
): Promise<DriverPendingset[]> {
  // Older daemons write no record groups. Without a list of winners, their tasks would be left out silently.
  if (exact === undefined && !isByHand) {
    throw new CommitterError(
      'WINNER_NOT_COMMITTED',
      `job ${job.token} was set up with may_group_records, so CommitJob cannot choose the task attempts to publish: call CommitJobWithPendingsets, or list the attempts in exact_winners`,
    );
  }
  refuseTwoOfOneTask(exact ?? [], 'exact_winners names');
  const named = exact === undefined ? undefined : new Set(Array.from(exact, nameOfAttempt));
  const staged = (await listState(job)).find(({ jobAttempt }) => jobAttempt === job.number);
  const tombstones = await loadRecords(ctx, job, staged?.records ?? []);
  const abortedAttempts = new Set(tombstones.map(({ record }) => nameOfAttempt(record.attempt)));
  const winners = new Map<TaskName, DriverPendingset>();
  const keys = [
    ...(staged?.ledgerSegments.filter((key) => recordsInGroup(key) > 0) ?? []),
    ...(staged?.claims ?? []),
  ];
  await eachLimit(keys, ctx.options.recordConcurrency, async (key) => {
    const claim = job.layout.parseClaimKey(key);
    for (const each of await (claim === undefined ? inGroup(job, key) : inClaim(job, claim))) {
      const { task, number } = each.attempt;
      if (abortedAttempts.has(nameOfAttempt(each.attempt))) continue;
      if (named?.has(nameOfAttempt(each.attempt)) === false) continue;
      if (number > (winners.get(task)?.attempt.number ?? -1)) winners.set(task, each);
    }
  });
  for (const attempt of exact ?? [])
    if (!winners.has(attempt.task)) throw notCommitted(attempt, 'it has no record, or was aborted');
  return [...winners.values()].sort((a, b) => (a.attempt.task < b.attempt.task ? -1 : 1));
}

async function inGroup(job: JobAttempt, key: string): Promise<DriverPendingset[]> {
  const group = await job.readRecordGroup(key);
  return (group?.pendingsets ?? []).map((record) => {
    const { token, attempt } = decodePendingSet(record, key);
    if (token !== job.token) throw unreadable(key, `it belongs to job ${token}`);
    return { attempt, record };
  });
}

/**
 * Reads the pendingsets of a claim. A claim with a single pendingset may be large, so it is reused by reference. A
 * claim with several may include losers, so its pendingsets are returned to be claimed again.
 */
async function inClaim(job: JobAttempt, claim: string): Promise<DriverPendingset[]> {
  const sets = (await job.readClaim(claim)) ?? [];
  return sets.map((set) => {
    const { token, attempt } = set;
    if (sets.length > 1) return { attempt, record: encodeAttemptRecord(set) };
    const claimed = { token, attempt, claim, digest: pendingSetDigest(set) };
    return { attempt, record: encodeClaimedPendingset(claimed), claimed };
  });
}
