import { CommitterError } from '../../core/errors.js';
import type { JobToken } from '../../core/ids.js';
import type { JobState } from '../../core/job/job-state.js';
import type { CommitDecision } from '../../core/records/decision.js';

/**
 * Throws if an operator committed the job with `jobs commit`. A driver must not treat that commit as its own
 * success, because tasks that had not committed by then are missing from the output.
 *
 * @throws CommitterError JOB_COMMITTED
 */
export function refuseOperatorsDecision(
  token: JobToken,
  { state, decision }: Extract<JobState, { decision: CommitDecision }>,
): void {
  if (decision.byHand !== true) return;
  const { tasks, files, decidedAt } = decision;
  const next =
    state === 'publishing'
      ? 'run the job again with another token, which first repairs that unfinished commit'
      : 'check the destination before the job runs again';
  throw new CommitterError(
    'JOB_COMMITTED',
    `job ${token} was committed manually at ${decidedAt}. Its output may be incomplete, because it includes only the tasks that had committed by then (tasks: ${tasks}, files: ${files}): ${next}`,
  );
}
