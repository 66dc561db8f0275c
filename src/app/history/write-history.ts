import { groupsOf } from '../../core/collections/groups-of.js';
import { JobChanges } from '../../core/history/changes.js';
import { historyKey, historyOfTable, tableOf } from '../../core/history/layout.js';
import { decodePastJob, encodeHistory, shortId, type PastJob } from '../../core/history/record.js';
import { writeModeOf } from '../../core/job/write-mode.js';
import { ignoreUnreadable } from '../../core/records/codec.js';
import type { CommitDecision } from '../../core/records/decision.js';
import type { JobRecord } from '../../core/records/job-record.js';
import type { Plan } from '../../core/records/plan.js';
import { formatUri, parseUri } from '../../core/uri.js';
import { isoNow, patiently } from '../context.js';
import type { RecordsContext } from '../records/context.js';
import { outputsOf } from '../records/files-of.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { eachWinner } from '../records/load-records.js';
import type { WinnerSets } from '../records/winner-sets.js';
import { isImpasse, isUnreadable, strict } from '../support/refusals.js';
import { fallback } from '../support/store-errors.js';
import { yieldToEventLoop } from '../support/yield-to-event-loop.js';

interface Ended {
  readonly ctx: RecordsContext;
  readonly deciding: JobAttempt;
  readonly decision: CommitDecision;
}

interface Committed extends Ended {
  readonly record: JobRecord | undefined;
  readonly plan: Plan;
  readonly sets: WinnerSets;
  /** The URIs of the planned deletions that were skipped. */
  readonly kept: ReadonlySet<string>;
}

const filesPerTurn = 2_000;

/**
 * Enters a job whose files are all visible into its table's history. Call this before the outcome `done`, so
 * that a repair repeats it. It does not wait for the outcome `published`, which would cost a round. If a
 * rollback wins that race, {@link recordUnfinished} replaces this record, or keeps it from being created.
 */
export async function recordCommitted(commit: Committed): Promise<void> {
  const { ctx, record, plan, sets, kept } = commit;
  if (record === undefined) return;
  const changes = new JobChanges(parseUri(record.destination, 'destination'), plan);
  for (const group of groupsOf(sets.outputs(), filesPerTurn)) {
    for (const { file, size, id } of group) changes.addOutput(file, size, id);
    if (group.length === filesPerTurn) await yieldToEventLoop(ctx.clock);
  }
  await addDeletions(ctx, changes, plan, kept);
  const { options, removals } = record;
  const keepsFiles = kept.size + (commit.decision.changes?.kept ?? 0) + (removals?.files.length ?? 0) > 0;
  const emptiesDirectories = options.conflictMode === 'replace' && !keepsFiles ? true : undefined;
  await write(commit, record, changes, { result: 'committed', emptiesDirectories });
}

interface Unfinished extends Pick<PastJob, 'reason'> {
  readonly result: 'rolled-back' | 'left';
  /** A job deletes the files that it replaces only once it is published. */
  readonly wasPublished?: boolean;
  /** How many files the rollback has removed, by the URI of their directory. */
  readonly removed?: ReadonlyMap<string, number>;
}

/** Enters a job that was rolled back or left, as far as its state is readable. Call it before its outcome. */
export async function recordUnfinished(job: Ended, end: Unfinished): Promise<void> {
  const { ctx, deciding, decision } = job;
  const unknown = fallback(isUnreadable, undefined);
  const record = await deciding.readJob().catch(unknown);
  const plan = record && (await deciding.readPlan(decision.plan).catch(unknown));
  if (record === undefined || plan === undefined) return;
  const changes = new JobChanges(parseUri(record.destination, 'destination'), plan);
  const isWhole = await eachWinner(ctx, deciding, plan.winners, { ...strict, leaveOut: unknown }, (set) => {
    for (const file of outputsOf([set]))
      changes.addOutput(file, file.lengthBytes, shortId(file.commitbridgeId));
  });
  // The task records are deleted only after another call has entered the job and ended it.
  if (!isWhole) return;
  if (end.wasPublished === true) await addDeletions(ctx, changes, plan, new Set());
  for (const [directory, files] of end.removed ?? []) changes.addVisible(parseUri(directory, 'uri'), files);
  await write(job, record, changes, { result: end.result, reason: end.reason });
}

async function addDeletions(
  { clock }: RecordsContext,
  changes: JobChanges,
  { deletions }: Plan,
  kept: ReadonlySet<string>,
): Promise<void> {
  for (const group of groupsOf(deletions, filesPerTurn)) {
    for (const file of group) if (!kept.has(formatUri(file))) changes.addDeletion(file);
    if (group.length === filesPerTurn) await yieldToEventLoop(clock);
  }
}

/** A record replaces one whose result is earlier in this list. */
const results: readonly (PastJob['result'] | undefined)[] = [undefined, 'committed', 'rolled-back', 'left'];

async function write(
  { ctx, deciding, decision }: Ended,
  record: JobRecord,
  changes: JobChanges,
  end: Pick<PastJob, 'result' | 'reason' | 'emptiesDirectories'>,
): Promise<void> {
  if (changes.files.length === 0) return;
  const { token, jobAttempt, destination, principal, description, createdAt, options, undo } = record;
  const { decidedAt, applicationId, followsDeletion, byHand } = decision;
  const body = encodeHistory(
    {
      token,
      jobAttempt,
      destination,
      principal,
      description,
      createdAt,
      undo,
      decidedAt,
      applicationId,
      followsDeletion,
      byHand,
      ...end,
      mode: undo === undefined ? writeModeOf(options) : 'undo',
      idempotencyKey: options.idempotencyKey,
      successMarker: options.successMarker,
      manifestScheme: record.manifestScheme,
      endedBy: ctx.actor ?? 'client',
      endedAt: isoNow(ctx.clock),
      directories: changes.directories,
    },
    changes.files,
  );
  const { root, records } = deciding;
  const table = historyOfTable(root.staging.key, tableOf(parseUri(destination, 'uri')), changes.isDeep);
  const key = historyKey(table, { token, jobAttempt, decidedMs: Date.parse(decidedAt) });
  try {
    const stored = await records.createOnce(key, end.result, () => body, resultIn, patiently(ctx));
    if (results.indexOf(stored.value) < results.indexOf(end.result)) await records.put(key, body);
  } catch (error) {
    // A job that could not end would block its table, which is worse than a gap in the history.
    if (!isImpasse(error)) throw error;
    ctx.logger.warn('could not enter the job into the history', { job: token, error });
  }
}

function resultIn(body: Uint8Array, where: string): PastJob['result'] | undefined {
  try {
    return decodePastJob(body, where).result;
  } catch (error) {
    ignoreUnreadable(error);
    return undefined;
  }
}
