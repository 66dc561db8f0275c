import type { JobOptions } from '../../core/records/job-record.js';
import { noRemovals, type Removals } from '../../core/job/removals.js';
import { readCurrentJob } from '../records/current-job.js';
import type { JobRef } from '../records/job-directory.js';
import type { JobContext } from './context.js';

/** Tells a task what the commit of its job is going to delete. */
export async function describeDeletions(
  ctx: JobContext,
  ref: JobRef,
  principal: string,
): Promise<{ readonly options: JobOptions; readonly removals: Removals }> {
  const job = await ctx.jobs.find(ref, principal);
  // The driver may have added removals through another daemon since this one cached the job.
  const { value } = await readCurrentJob(job);
  return { options: value.options, removals: value.removals ?? noRemovals };
}
