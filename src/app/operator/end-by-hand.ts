import type { Wish } from '../../core/job/dead-job.js';
import { isOpenCommit } from '../../core/job/job-state.js';
import { uriOf } from '../../core/records/attempt-record.js';
import { ignoreUnreadable } from '../../core/records/codec.js';
import { abortLosers } from '../cleanup/sweep.js';
import { isoNow } from '../context.js';
import { recordDamage } from '../damage/record-damage.js';
import { abortUpTo } from '../job/abort-job.js';
import type { JobContext } from '../job/context.js';
import type { KeyFate } from '../publication/rollback.js';
import { listQueue } from '../turn/list-queue.js';
import { auditEnd } from '../records/audit.js';
import { readStates } from '../records/deciding-states.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { Job } from '../records/job.js';
import { Roots } from '../records/roots.js';
import { endAbandoned } from '../repair/end-abandoned.js';
import { recordRepair } from '../reruns/record-repair.js';
import { eachLimit } from '../support/map-limit.js';
import { strict, type Tolerance } from '../support/refusals.js';
import { abortListedUploads } from '../uploads/exclusive-destination.js';
import { lastSetUp, type JobAttempts } from './job-summary.js';
import { Override } from './override.js';

/** A final key of a job that was neither published nor cleanly rolled back. */
export interface ReportedKey {
  readonly uri: string;
  readonly fate: KeyFate;
  /** An object existed at this key when the job was decided. If the fate is `foreign`, it may still exist. */
  readonly overwrote: boolean;
}

export interface ManualEnd {
  readonly published: boolean;
  readonly keys: readonly ReportedKey[];
  /** The job's visible files that a clean rollback has deleted. */
  readonly removedFiles: readonly string[];
  /** The error of each unreadable record. The uploads and objects that only these list were kept. */
  readonly unreadable: readonly string[];
  /** The first refusals of the store that were overruled. */
  readonly refused: readonly string[];
}

interface Request {
  readonly wish: Extract<Wish, 'repair' | 'abort' | 'force'>;
  readonly reason: string;
  /** True by default. */
  readonly overrulesDenials?: boolean;
}

/**
 * Implements `jobs repair` and `jobs abort`. Except for a plain abort, it also frees the table of a job that
 * has unreadable records, or that the store keeps from ending ({@link Override}).
 */
export async function endByHand(ctx: JobContext, found: JobAttempts, request: Request): Promise<ManualEnd> {
  const override = new Override(request.overrulesDenials ?? true);
  const { refused, unreadable } = override;
  const tolerance = request.wish === 'abort' ? strict : override;
  const attempts = tolerance === strict ? found : override.applyTo(found);
  try {
    const ended = await override.run(() => endReadable(ctx, attempts, request, tolerance));
    return { ...ended, unreadable: [...unreadable].sort(), refused };
  } catch (error) {
    tolerance.leaveOut(error);
    const wasQueued = await evict(ctx, attempts, request.reason, tolerance);
    if (!wasQueued && request.wish === 'force') throw error;
    return { published: false, keys: [], removedFiles: [], unreadable: [...unreadable].sort(), refused };
  }
}

/** An operator acts for the job's principal, whom the operator's own configuration need not name. */
export function onBehalfOf(ctx: JobContext, { destination }: Job): JobContext {
  const own = ctx.roots.rootOf(destination);
  const roots = ctx.roots.all.map((root) => (root === own ? { ...root, principals: undefined } : root));
  return { ...ctx, roots: new Roots(roots) };
}

async function endReadable(
  ctx: JobContext,
  attempts: JobAttempts,
  request: Request,
  tolerance: Tolerance,
): Promise<Omit<ManualEnd, 'unreadable' | 'refused'>> {
  const keys: ReportedKey[] = [];
  const removedFiles: string[] = [];
  for (const current of new Set((await readStates(attempts)).values())) {
    if (!isOpenCommit(current.state)) continue;
    const job = await Job.read(current.deciding);
    if (job === undefined) continue;
    const overwrites = new Set((await job.readPlan(current.state.decision.plan))?.overwrites);
    await endAbandoned(onBehalfOf(ctx, job), current, {
      ...request,
      tolerance,
      observe: (file, fate) => keys.push({ uri: uriOf(file), fate, overwrote: overwrites.has(uriOf(file)) }),
      observeRollback(file, fate) {
        if (fate === 'removed') removedFiles.push(uriOf(file));
      },
    });
  }
  const last = await successorOf(attempts.at(-1) ?? attempts[0]);
  const { published } = await abortUpTo(ctx, last, request.reason, tolerance);
  if (!published) await abortListedUploads(ctx, (await lastSetUp(attempts)).attempt, tolerance);
  return {
    published,
    keys: keys.sort((a, b) => (a.uri < b.uri ? -1 : 1)),
    removedFiles: removedFiles.sort(),
  };
}

/** Follows `superseded` decisions, because a SetupJob may write one and die before writing job.json. */
async function successorOf(attempt: JobAttempt): Promise<JobAttempt> {
  const decision = await attempt.readDecision();
  return decision?.decision === 'superseded' ? successorOf(attempt.at(decision.by)) : attempt;
}

/**
 * Takes a job whose state or keys are unknown out of the commit queue. No visible file is changed.
 *
 * @returns false if the job is not queued. It then blocks nothing, and its directory may hold foreign data.
 */
async function evict(
  ctx: JobContext,
  attempts: JobAttempts,
  why: string,
  tolerance: Tolerance,
): Promise<boolean> {
  const [first] = attempts;
  const queued = (await listQueue(first.root)).jobs.filter(({ token }) => token === first.token);
  const reason = `${why}. The destination was left as it was, because a record of the job cannot be read`;
  await eachLimit(queued, ctx.options.recordConcurrency, async (entry) => {
    const attempt = first.at(entry.jobAttempt);
    await recordDamage(ctx, attempt, tolerance);
    await auditEnd(ctx, attempt, { result: 'left', reason });
    await writeEnd(ctx, attempt, reason);
    await abortLosers(ctx, attempt, tolerance);
    await attempt.records.deleteAll(entry.entries.keys(), ctx.options.recordConcurrency);
  });
  return queued.length > 0;
}

/** Ends the job in the records that can still be written. An unreadable one stops every daemon anyway. */
async function writeEnd(ctx: JobContext, attempt: JobAttempt, reason: string): Promise<void> {
  const at = isoNow(ctx.clock);
  const decision = await attempt
    .createDecision({ decision: 'abort', reason, decidedAt: at })
    .catch(ignoreUnreadable);
  if (decision !== undefined && decision.value.decision !== 'commit') return;
  await recordRepair(ctx, attempt, decision?.value ?? { decidedAt: at }, 'left');
  const left = { outcome: 'rolled-back', keepsFiles: true, reason, cause: 'other', at } as const;
  const stored = await attempt.createOutcome(left).catch(ignoreUnreadable);
  if (stored?.value.outcome === 'rollback') await attempt.replaceOutcome(left, stored);
  if (stored?.value.outcome === 'published')
    await attempt.replaceOutcome({ ...left, outcome: 'done' }, stored);
}
