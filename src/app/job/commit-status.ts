import { isCommitterError } from '../../core/errors.js';
import { describeWait } from '../../core/queue/wait.js';
import { currentWait } from '../queue/waits.js';
import type { JobRef } from '../records/job-directory.js';
import type { JobContext } from './context.js';

/** Answers from memory once the job is set up, so that a driver can poll without causing store requests. */
export async function getCommitStatus(
  ctx: JobContext,
  ref: JobRef,
  principal: string,
): Promise<{ readonly waitsFor: string; readonly explanation: string }> {
  const { root, tokens } = ctx.jobs.address(ref, principal);
  const token = tokens.find((each) => currentWait(ctx, { root, token: each }) !== undefined);
  await ctx.jobs.find(ref, principal).catch((error: unknown) => {
    // SetupJob waits before it has written job.json.
    if (token === undefined || !isCommitterError(error, 'JOB_NOT_FOUND')) throw error;
  });
  const wait = token === undefined ? undefined : currentWait(ctx, { root, token });
  if (wait === undefined) return { waitsFor: '', explanation: '' };
  return { waitsFor: wait.job === token ? '' : wait.job, explanation: describeWait(wait) };
}
