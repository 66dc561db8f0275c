import { CommitterError } from '../../core/errors.js';
import { nameOfAttempt, type TaskName } from '../../core/ids.js';
import { decodePendingSet, encodeAttemptRecord, type PendingSet } from '../../core/records/attempt-record.js';
import { encodeClaimedPendingset } from '../../core/records/claimed-pendingset.js';
import { unreadable } from '../../core/records/codec.js';
import { recordsInGroup } from '../../core/layout/staging-layout.js';
import { notCommitted, refuseTwoOfOneTask } from '../../core/task/winners.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { loadRecord } from '../records/load-records.js';
import { referenceTo, type DriverPendingset } from './claims.js';
import { DriverRecords } from './driver-records.js';
import { scanRecords } from './scan.js';
import type { NamedWinners } from './task-records.js';

/** Also stores driver-held pendingsets in record groups, so that a commit does not need the driver. */
export class GroupedRecords extends DriverRecords {
  /** Any group could hold the pendingset. Reading them all for each aborted file would be quadratic. */
  override async hasCommitted(): Promise<boolean> {
    return false;
  }

  /**
   * The record is written after the response if the ledger in the store lists all of its uploads. If the
   * record is then lost, the job's end still aborts the uploads, and `jobs commit` still reports them.
   */
  protected override async track(set: PendingSet, record: Uint8Array): Promise<void> {
    const { ctx, job } = this;
    const isAnnounced = set.files.length > 0 && set.files.every((file) => ctx.ledger.isAnnounced(job, file));
    if (!isAnnounced || ctx.groups.hasBacklog(job)) return this.#store(set, record);
    ctx.background.start('store the record of a committed task', () => this.#store(set, record));
  }

  async #store(set: PendingSet, record: Uint8Array): Promise<void> {
    await this.ctx.groups.write(this.job, set, record);
    this.ctx.ledger.remove(this.job, set.files);
  }

  /** The attempts in `exact` win. For an operator, each task's highest attempt without a tombstone wins. */
  protected override async findWithoutDriver({ exact, byHand }: NamedWinners): Promise<DriverPendingset[]> {
    const { ctx, job } = this;
    // With may_group_records, the client has agreed to name the winners.
    if (exact === undefined && byHand !== true) {
      throw new CommitterError(
        'WINNER_NOT_COMMITTED',
        `job ${job.token} was set up with may_group_records, so CommitJob cannot choose the task attempts to publish: call CommitJobWithPendingsets, or list the attempts in exact_winners`,
      );
    }
    refuseTwoOfOneTask(exact ?? [], 'exact_winners names');
    const named = exact === undefined ? undefined : new Set(Array.from(exact, nameOfAttempt));
    const abortedAttempts = new Set<string>();
    const winners = new Map<TaskName, DriverPendingset>();
    await scanRecords(ctx, job, async (listed) => {
      const { key, jobAttempt } = listed;
      if (jobAttempt !== job.number) return;
      const tombstone = listed.kind === 'record' ? await loadRecord(job, listed) : undefined;
      if (tombstone !== undefined) abortedAttempts.add(nameOfAttempt(tombstone.value.attempt));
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
}

async function inGroup(job: JobAttempt, key: string): Promise<DriverPendingset[]> {
  const group = recordsInGroup(key) > 0 ? await job.readRecordGroup(key) : undefined;
  return (group?.pendingsets ?? []).map((record) => {
    const { token, attempt } = decodePendingSet(record, key);
    if (token !== job.token) throw unreadable(key, `it belongs to job ${token}`);
    return { attempt, record };
  });
}

/**
 * Reads the pendingsets of a claim. A claim with a single pendingset may be large, so it is reused by
 * reference. A claim with several may include losers, so its pendingsets are returned to be claimed again.
 */
async function inClaim(job: JobAttempt, claim: string): Promise<DriverPendingset[]> {
  const sets = (await job.readClaim(claim)) ?? [];
  return sets.map((set) => {
    const { attempt } = set;
    if (sets.length > 1) return { attempt, record: encodeAttemptRecord(set) };
    const claimed = referenceTo(set, claim);
    return { attempt, record: encodeClaimedPendingset(claimed), claimed };
  });
}
