import type { AppContext } from '../context.js';
import type { JobRef } from '../records/job-directory.js';

/** Answers from memory, so that a driver can poll without causing store requests. */
export async function getCommitStatus(
  ctx: AppContext,
  ref: JobRef,
  principal: string,
): Promise<{ readonly waitsFor: string }> {
  const { token } = await ctx.jobs.find(ref, principal);
  return { waitsFor: ctx.commits.waits.get(token)?.job ?? '' };
}
