import { PackedList } from '../../core/collections/packed-list.js';
import { CommitterError } from '../../core/errors.js';
import { cannotUndo, relativesOf } from '../../core/history/undo-rules.js';
import { keyOfEmptyRuns } from '../../core/job/key-use.js';
import { protocolVersion } from '../../core/protocol-version.js';
import type { JobOptions } from '../../core/records/job-record.js';
import { jsonManifest } from '../../core/records/manifest.js';
import { formatUri, joinKey, quote, schemeOf, type StoreUri } from '../../core/uri.js';
import { inTime, randomHex } from '../context.js';
import { abortJob } from '../job/abort-job.js';
import { commitWinners, type CommitJobResult } from '../job/commit-job.js';
import { repairDestination } from '../job/repair-destination.js';
import { setupJob } from '../job/setup-job.js';
import type { JobRef } from '../records/job-directory.js';
import { Job } from '../records/job.js';
import { parseAttempt } from '../requests/attempt-ref.js';
import { deleteReceipts, findReceipts } from '../reruns/free-key.js';
import type { JobContext } from '../job/context.js';
import type { TaskContext } from '../task/context.js';
import { toError } from '../support/store-errors.js';
import { findInHistory } from '../history/read-history.js';
import { inspect, planUndo, type UndoPlan } from './plan-undo.js';
import { restoreFiles, type Restoring } from './restore-files.js';

type UndoContext = JobContext & TaskContext;

export interface UndoRequest extends Pick<Restoring, 'stop' | 'onCopied'> {
  readonly token: string;
  readonly directory: StoreUri;
  /** Who runs the undo. */
  readonly by: string;
  readonly onPlan: (plan: UndoPlan) => void;
}

export interface UndoResult {
  /** The plan as checked just before the commit, because another job may have filled a partition by then. */
  readonly plan: UndoPlan;
  /** The token of the undo, which may be that of an earlier run. */
  readonly token: string;
  readonly warnings: readonly string[];
}

/**
 * Undoes a job with an ordinary one, which appends the old files and removes the added ones. Its commit
 * repeats the plan's checks in its turn, when no other job can change those directories.
 */
export async function runUndo(ctx: UndoContext, request: UndoRequest): Promise<UndoResult> {
  const { directory, stop } = request;
  const token = `undo-${randomHex(ctx.random, 12)}`;
  const refTo = (destination: string): JobRef => ({ tokens: [token], jobAttempt: 0, destination });
  // A dead commit, such as that of an earlier try, would otherwise look like another program's changes.
  const known = (await findInHistory(ctx, directory, request.token))?.job;
  if (known) await repairDestination(ctx, refTo(known.destination), known.principal, () => stop.aborted);
  const plan = await planUndo(ctx, directory, request.token);
  request.onPlan(plan);
  const { job, later } = plan;
  let done: Omit<UndoResult, 'token'> = { plan, warnings: [] };
  if (plan.undoneBy === undefined) {
    // The undo that this one reverts may have died before it freed the key.
    if (job.undo) await freeKey(ctx, plan, job.undo.freesKey, new Set([job.undo.of]));
    done = await publish(ctx, request, plan, refTo(await spelledAsInManifests(ctx, plan)));
  }
  // After `done`. If the key were free while the job's rows are there, a rerun would add them again.
  await freeKey(ctx, plan, job.idempotencyKey, relativesOf(job, later));
  return { ...done, token: plan.undoneBy ?? token };
}

async function publish(
  ctx: UndoContext,
  request: UndoRequest,
  plan: UndoPlan,
  ref: JobRef,
): Promise<Omit<UndoResult, 'token'>> {
  const { job: undone, survey } = plan;
  const { principal } = undone;
  const options: JobOptions = {
    conflictMode: 'append',
    conflictScope: 'destination',
    conflictPaths: [],
    allowOtherLocations: false,
    successMarker: undone.successMarker || survey.marker !== undefined,
    createDestination: true,
    ...(survey.marker?.sizeBytes === 0 && { emptySuccessMarker: true }),
    ...(survey.hasManifest && { publishManifest: true }),
    // As this job's own key, it holds back other runs at once, and stays free after a failure.
    idempotencyKey: undone.undo?.freesKey,
  };
  const description = `undo of ${undone.token}`;
  const setup = { job: ref, setupId: 'undo', options, description, protocolVersion };
  const { committedBy, warnings } = await setupJob(
    ctx,
    { ...setup, isCancelled: () => request.stop.aborted },
    principal,
  );
  const requirePublished = (other: string | undefined): void => {
    if (other !== undefined) throw cannotUndo(undone, `job ${other} has just used its idempotency key`);
  };
  let commit: (() => Promise<CommitJobResult>) | undefined;
  let result: CommitJobResult;
  let checked = plan;
  try {
    requirePublished(committedBy);
    const job = await declare(ctx, await ctx.jobs.find(ref, principal), plan, request.by);
    const attempts = await restoreFiles(ctx, { ...request, job: ref, principal }, plan.restores);
    const exact = PackedList.of(attempts.map((attempt) => parseAttempt(attempt)));
    const verify = async (): Promise<void> => {
      const now = await inspect(ctx, plan.destination, undone.token);
      if (now.undoneBy !== undefined) throw cannotUndo(undone, `job ${now.undoneBy} has just undone it`);
      if (now.survey.hasManifest !== survey.hasManifest || now.job.decidedAt !== undone.decidedAt)
        throw cannotUndo(undone, 'the table has changed since the plan was made. Run the command again');
      request.stop.throwIfAborted();
      checked = { ...plan, ...now };
    };
    commit = () => commitWinners({ ctx, job, verify }, { exact });
    result = await commit();
  } catch (error) {
    const reason = toError(error, ref.destination).message.slice(0, 250);
    // If the abort fails too, a repair ends the job. The first error is the one that the operator needs.
    const ended = await abortJob(ctx, { job: ref, scope: 'this-and-earlier', reason }, principal).catch(
      () => undefined,
    );
    if (ended?.published !== true || commit === undefined) throw error;
    result = await commit();
  }
  requirePublished(result.committedBy);
  return { plan: checked, warnings: [...warnings, ...result.warnings] };
}

/** Stores what the job undoes and removes in one write, before it has a task. */
async function declare(ctx: UndoContext, job: Job, plan: UndoPlan, by: string): Promise<Job> {
  const undo = { of: plan.job.token, by, freesKey: plan.job.idempotencyKey };
  const record = { ...job.record, undo, removals: { files: plan.removals, directories: [] } };
  const stored = await job.readStoredJob();
  if (stored && (await job.replaceJob(record, stored.etag, inTime(ctx)))) return new Job(job.root, record);
  throw new CommitterError(
    'CONCURRENT_OPERATION',
    `another call has changed job ${job.token}. Run the command again`,
  );
}

/** Manifests spell their files with the scheme of the job's destination, and readers depend on it. */
async function spelledAsInManifests(
  ctx: UndoContext,
  { job, destination, survey }: UndoPlan,
): Promise<string> {
  if (!survey.hasManifest || destination.scheme !== 's3') return job.destination;
  const key = joinKey(destination.key, jsonManifest.name);
  const found = await ctx.roots.storeOf(destination).get({ ...destination, key });
  const [uri] = found === undefined ? [] : jsonManifest.uris(Buffer.from(found.body).toString(), key);
  return formatUri({
    ...destination,
    scheme: uri === undefined ? (job.manifestScheme ?? 's3') : schemeOf(uri),
  });
}

/** Frees the key only if its record names one of these jobs. */
async function freeKey(
  ctx: UndoContext,
  { destination }: UndoPlan,
  key: string | undefined,
  holders: Pick<ReadonlySet<string>, 'has'>,
): Promise<void> {
  if (key === undefined) return;
  const target = { root: ctx.roots.requireRoot(destination), destination };
  try {
    const found = await findReceipts(ctx, target, [key, keyOfEmptyRuns(key)]);
    const own = found.filter(({ receipt }) => holders.has(receipt?.token ?? ''));
    if (own.length > 0) await deleteReceipts(ctx, target, key, own);
  } catch (cause) {
    const { reason, message } = toError(cause, formatUri(destination));
    const text = `the files are undone, but the idempotency key ${quote(key)} is still in use: ${message}. Repeat this command to free it`;
    throw new CommitterError(reason, text, { cause });
  }
}
