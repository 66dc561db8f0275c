import { nothingToPublish } from '../../core/uploads/abort-rule.js';
import { CommitterError } from '../../core/errors.js';
import { jobRefusal } from '../../core/job/job-rules.js';
import { hasEnded, jobState } from '../../core/job/job-state.js';
import type { PendingSet } from '../../core/records/attempt-record.js';
import { readPublished, sweepTaskRecords } from '../cleanup/late-writes.js';
import type { Job } from '../records/job.js';
import type { TaskContext } from './context.js';

/**
 * Checks the job's decision after a pendingset was written, and discards the pendingset if it came too late.
 * Because the write comes first, a concurrent decision either sees the record or is seen here.
 *
 * @throws CommitterError JOB_ABORTED, JOB_COMMITTED or JOB_SUPERSEDED if the attempt will not be published.
 */
export async function settleRecord(ctx: TaskContext, job: Job, set: PendingSet): Promise<void> {
  const decision = await job.readDecision();
  const published = await readPublished(job, decision);
  if (published?.hasAttempt(set.attempt) === true) {
    // A retried CommitTask may have recreated the record after the job's cleanup deleted it.
    if (hasEnded(await job.stateAfter(decision))) await sweepTaskRecords(ctx, job, [set], nothingToPublish);
    return;
  }
  if (published !== undefined) await sweepTaskRecords(ctx, job, [set], published);
  // A job attempt that adopted a commit has no decision either. Its rerun tasks lose, but must not fail.
  if (decision === undefined) return;
  if (decision.decision !== 'commit') throw jobRefusal(job.token, jobState(decision, undefined));
  throw new CommitterError(
    'JOB_COMMITTED',
    published === undefined
      ? `job ${job.token} has ended, and gc has deleted its commit plan`
      : `job ${job.token} was committed without task attempt ${set.attempt.id}; its output is not published`,
  );
}

/** Like {@link settleRecord}, for pendingsets whose CommitTask has already responded. */
export async function settleAnswered(ctx: TaskContext, job: Job, sets: readonly PendingSet[]): Promise<void> {
  const published = await readPublished(job, await job.readDecision());
  const attempts = published === undefined ? 0 : await sweepTaskRecords(ctx, job, sets, published);
  if (attempts > 0)
    ctx.logger.info('a task attempt committed after its job had ended', { job: job.token, attempts });
}
