import { losers, UploadSet } from '../../core/abort-rule.js';
import { isUndone } from '../../core/job-state.js';
import { pushAll } from '../../core/collections/push-all.js';
import {
  pendingSetDigest,
  pendingSetIn,
  uploadsIn,
  type OutputFile,
  type PendingFile,
  type PendingSet,
  type UploadIdentity,
} from '../../core/records/attempt-record.js';
import type { Plan } from '../../core/records/plan.js';
import { abortUploads } from '../cleanup/abort-uploads.js';
import type { AppContext } from '../context.js';
import { deleteOwnObject } from '../publication/rollback.js';
import { readClaims } from '../records/claims.js';
import { readClosedFiles } from '../records/closed-files.js';
import type { DecidingState } from '../records/deciding-states.js';
import { outputsOf } from '../records/files-of.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { loadRecords, nameOfAttempt, type LoadedRecord } from '../records/load-records.js';
import { listState } from '../records/staged-objects.js';
import { deleteAll } from '../support/delete-all.js';
import { eachLimit } from '../support/map-limit.js';
import { removeUnchanged } from './remove-unchanged.js';

/** Counts of records and ledger segments that arrived after their job ended, or that a killed daemon left behind. */
export interface LateRecords {
  readonly records: number;
  readonly ledgerSegments: number;
  /** Per-file records of jobs with `TASK_RECORDS_STORE`. */
  readonly closedFiles: number;
  /** Claims of jobs with `TASK_RECORDS_DRIVER`. */
  readonly claims: number;
  /** Uploads that no decision publishes. Some may have been aborted already. */
  readonly uploads: number;
}

export const noLateRecords: LateRecords = {
  records: 0,
  ledgerSegments: 0,
  closedFiles: 0,
  claims: 0,
  uploads: 0,
};

/**
 * Cleans up the job attempts that have ended. Aborts every upload that no decision of the job publishes, then deletes
 * the records and ledger segments that it has read. Job attempts that have not ended are skipped.
 */
export async function processLateRecords(
  ctx: AppContext,
  job: JobAttempt,
  states: ReadonlyMap<number, DecidingState>,
  dryRun: boolean,
): Promise<LateRecords> {
  const { root } = job;
  const records: LoadedRecord[] = [];
  const segments: string[] = [];
  const closedFiles: string[] = [];
  const claims: string[] = [];
  const claimed: PendingSet[] = [];
  const ledger: UploadIdentity[] = [];
  const rolledBack: PendingSet[] = [];
  for (const staged of await listState(job)) {
    const known = states.get(staged.jobAttempt);
    if (known?.isOver !== true) continue;
    const attempt = job.at(staged.jobAttempt);
    const found = await loadRecords(ctx, attempt, staged.records);
    pushAll(records, found);
    const { keys, sets } = await readClaims(ctx, attempt, staged.claims);
    pushAll(claims, keys);
    pushAll(claimed, sets);
    if (isUndone(known.state)) {
      pushAll(
        rolledBack,
        found.map(({ record }) => pendingSetIn(record)).filter((set) => set !== undefined),
      );
      pushAll(rolledBack, sets);
    }
    for (const key of staged.ledgerSegments) pushAll(ledger, await attempt.readLedgerSegment(key));
    pushAll(segments, staged.ledgerSegments);
    const closed = await readClosedFiles(ctx, attempt, staged.closedFiles);
    for (const { file } of closed) ledger.push(file);
    pushAll(closedFiles, staged.closedFiles);
  }
  if (records.length + segments.length + closedFiles.length + claims.length === 0) return noLateRecords;

  const plans = await livePlans(states);
  // Match task records by attempt, because a recovered winner has a record in two job attempts.
  const attempts = new Set<string>();
  // Match claims by content, because a driver may have submitted the same attempt earlier with other files.
  const digests = new Set<string>();
  for (const { winners } of plans) {
    for (const { attempt, digest } of winners) {
      attempts.add(nameOfAttempt(attempt));
      digests.add(digest);
    }
  }
  const winning = new UploadSet();
  for (const { record } of records) {
    if (!attempts.has(nameOfAttempt(record.attempt))) continue;
    for (const upload of uploadsIn(record)) winning.add(upload);
  }
  for (const set of claimed) {
    if (digests.has(pendingSetDigest(set))) for (const file of set.files) winning.add(file);
  }
  const doomed = losers([...records.map(({ record }) => record), ...claimed], ledger, winning);
  if (!dryRun) {
    await abortUploads(ctx, doomed);
    await removeLateObjects(ctx, rolledBack, winning);
    await eachLimit(records, ctx.options.recordConcurrency, (record) => removeUnchanged(job, record));
    const named = [...segments, ...closedFiles, ...claims];
    await deleteAll(root.store, job.bucket, named, ctx.options.recordConcurrency);
  }
  return {
    records: records.length,
    ledgerSegments: segments.length,
    closedFiles: closedFiles.length,
    claims: claims.length,
    uploads: doomed.length,
  };
}

/**
 * Deletes files that appeared after a rollback. On some stores a Complete that was in flight when its upload was
 * aborted still creates the object. The records of a rolled-back job are kept until this check has run.
 */
async function removeLateObjects(
  ctx: AppContext,
  rolledBack: readonly PendingSet[],
  winning: UploadSet,
): Promise<void> {
  const isWinner = (file: OutputFile): boolean => 'uploadId' in file && winning.has(file as PendingFile);
  const files = [...outputsOf(rolledBack)].filter((file) => !isWinner(file));
  await eachLimit(files, ctx.options.recordConcurrency, (file) =>
    deleteOwnObject(ctx.roots.storeOf(file), file),
  );
}

/**
 * Returns the plans that are published or being published. Their uploads are kept, even if a late record lists them.
 */
async function livePlans(states: ReadonlyMap<number, DecidingState>): Promise<Plan[]> {
  const plans: Plan[] = [];
  for (const { deciding, state } of new Set(states.values())) {
    if (state.state !== 'publishing' && state.state !== 'published' && state.state !== 'done') continue;
    // If the plan is missing, gc is already deleting the job. Its winners are complete, so an abort cannot harm them.
    const plan = await deciding.readPlan(state.decision.plan);
    if (plan !== undefined) plans.push(plan);
  }
  return plans;
}
