import { describeWait } from '../../core/queue/wait.js';
import type { AppContext } from '../context.js';
import type { JobRef } from '../records/job-directory.js';

/** Answers from memory, so that a driver can poll without causing store requests. */
export async function getCommitStatus(
  ctx: AppContext,
  ref: JobRef,
  principal: string,
): Promise<{ readonly waitsFor: string; readonly explanation: string }> {
  const { token } = await ctx.jobs.find(ref, principal);
  const wait = ctx.commits.waits.get(token);
  if (wait === undefined) return { waitsFor: '', explanation: '' };
  return { waitsFor: wait.job === token ? '' : wait.job, explanation: describeWait(wait) };
}
