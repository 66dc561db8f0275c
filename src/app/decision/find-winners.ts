import { CommitterError } from '../../core/errors.js';
import type { TaskAttempt } from '../../core/ids.js';
import { pendingSetDigest, type PendingSet } from '../../core/records/attempt-record.js';
import { unreadable } from '../../core/records/codec.js';
import { WinnerList, type Winner } from '../../core/records/plan.js';
import { WinnerChoice } from '../../core/winners.js';
import { submittedSet, readClaimed, type DriverPendingset } from '../records/claims.js';
import { claimPendingsets } from './driver-pendingsets.js';
import type { AppContext } from '../context.js';
import type { JobAttempt, ListedRecord } from '../records/job-attempt.js';
import { byteCount, fileCount, outputsOf } from '../records/files-of.js';
import type { Job } from '../records/job.js';
import { loadRecord } from '../records/load-records.js';
import { Limit } from '../support/limit.js';
import { begun } from '../support/list-all.js';
import { eachInOrder } from '../support/map-limit.js';
import { readGroupedWinners } from './grouped-winners.js';
import { OutputKeys } from './output-keys.js';
import { RecordSet } from '../records/record-set.js';
import { WinnerSets } from '../records/winner-sets.js';
import { repairCommand } from '../support/repair-command.js';

/** What the caller of a commit says about which task attempts to publish. */
export interface NamedWinners {
  /** Publish exactly these attempts. */
  readonly exact?: Iterable<TaskAttempt> | undefined;
  /** With `TASK_RECORDS_DRIVER`: the driver's pendingsets, sorted by task. Exactly these are published. */
  readonly submitted?: readonly DriverPendingset[];
  /** The caller is an operator, who cannot know whether all of the job's tasks have committed. */
  readonly byHand?: true;
  /** The listing that {@link listRecordsEarly} has started. */
  readonly listing?: AsyncIterable<ListedRecord> | undefined;
}

/**
 * Starts the listing for {@link findWinners} before the job's state is known, which saves a round trip. This is safe
 * for a driver, whose tasks have all committed. During an operator's commit tasks may still be committing, and an early
 * listing would miss more of them.
 */
export function listRecordsEarly(job: Job, { submitted, byHand }: NamedWinners): NamedWinners['listing'] {
  const { adopts, options } = job.record;
  const isOfUse = adopts === undefined && submitted === undefined && options.taskRecords !== 'driver';
  return isOfUse && byHand === undefined ? begun(job.listRecords()) : undefined;
}

/** Collects the winning attempts one at a time, within a memory limit. */
export class Winners {
  readonly list = new WinnerList();
  files = 0;
  bytes = 0;
  readonly sets: WinnerSets;
  readonly keys: OutputKeys;
  /** Records whose uploads are all published, so the cleanup does not need to read them again. */
  readonly records = new RecordSet();

  constructor(
    ctx: AppContext,
    private readonly job: JobAttempt,
  ) {
    this.keys = new OutputKeys(ctx.roots);
    this.sets = new WinnerSets(ctx, job, this.list);
  }

  /** Counts a winning pendingset. The caller must add the returned entries to {@link list} in task order. */
  take(
    set: PendingSet,
    { claim, digest = pendingSetDigest(set) }: Partial<Pick<Winner, 'claim' | 'digest'>>,
  ): Winner {
    for (const file of outputsOf([set])) this.keys.add(file);
    this.sets.add(set);
    const files = fileCount(set);
    const bytes = byteCount(set);
    this.files += files;
    this.bytes += bytes;
    const { number: jobAttempt } = this.job;
    return { jobAttempt, attempt: set.attempt, files, bytes, digest, claim };
  }
}

/** @throws CommitterError WINNER_NOT_COMMITTED, INVALID_FIELD */
export async function findWinners(
  ctx: AppContext,
  job: Job,
  { exact, submitted, byHand, listing }: NamedWinners,
): Promise<Winners> {
  if (submitted !== undefined) return claimWinners(ctx, job, submitted);
  if (job.record.options.recordGroups === true)
    return claimWinners(ctx, job, await readGroupedWinners(ctx, job, exact, byHand === true));
  if (job.record.options.taskRecords === 'driver') {
    throw new CommitterError(
      'WINNER_NOT_COMMITTED',
      `job ${job.token} uses commitbridge.task-records=driver, and its driver has not submitted the task records, so only the driver can commit it. If the driver is dead, end the job with ${repairCommand(ctx, job.record)}`,
    );
  }
  const winners = new Winners(ctx, job);
  const choice = new WinnerChoice(exact);
  const find = async (listed: readonly ListedRecord[]): Promise<Winner | undefined> => {
    for (const candidate of choice.candidates(listed)) {
      const written = ctx.written.take(job, candidate);
      const loaded =
        written === undefined ? await loadRecord(ctx, job, candidate) : { record: written.set, ...candidate };
      if (loaded === undefined || !choice.isWinner(loaded.record)) continue;
      const { record } = loaded;
      winners.records.add(loaded);
      return ctx.throttle.run(() => winners.take(record, written ?? {}));
    }
    return undefined;
  };
  await eachInOrder(byTask(listing ?? job.listRecords()), ctx.options.recordConcurrency, find, (winner) => {
    if (winner !== undefined) winners.list.add(winner);
  });
  choice.refuseMissing();
  return winners;
}

async function claimWinners(
  ctx: AppContext,
  job: Job,
  submitted: readonly DriverPendingset[],
): Promise<Winners> {
  const winners = new Winners(ctx, job);
  const claims = await claimPendingsets(ctx, job, submitted);
  for (const hash of new Set(claims)) winners.records.add({ key: job.layout.claim(hash) });
  // Add one pendingset at a time. Otherwise many runs of keys would be compressed at once and use too much memory.
  const oneByOne = new Limit(1);
  const take = async ([index, each]: [number, DriverPendingset]): Promise<Winner> => {
    const read = each.claimed === undefined ? undefined : await readClaimed(job, each.claimed);
    return oneByOne.run(async () => {
      await winners.keys.settled();
      return ctx.throttle.run(() => winners.take(read ?? submittedSet(each), { claim: claims[index] }));
    });
  };
  await eachInOrder(submitted.entries(), ctx.options.recordConcurrency, take, (winner) => {
    winners.list.add(winner);
  });
  return winners;
}

/** Groups a listing by task. It relies on the records of one task being adjacent in key order. */
async function* byTask(listing: AsyncIterable<ListedRecord>): AsyncGenerator<readonly ListedRecord[]> {
  let group: ListedRecord[] = [];
  let before: string | undefined;
  for await (const listed of listing) {
    // Some stores repeat the last entry of a page at the start of the next page.
    if (listed.key === before) continue;
    // In an unsorted listing a task could appear in two groups, and two of its attempts would be published.
    if (before !== undefined && listed.key < before)
      throw unreadable(
        listed.key,
        `the store lists it after ${before}, but the listing must be sorted by key`,
      );
    before = listed.key;
    if (group[0] !== undefined && group[0].task !== listed.task) {
      yield group;
      group = [];
    }
    group.push(listed);
  }
  if (group.length > 0) yield group;
}
