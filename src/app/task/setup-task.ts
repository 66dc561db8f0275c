import type { ChecksumAlgorithm } from '../../core/uploads/part-checksum.js';
import { partChecksumOf } from '../../ports/object-store.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { inlineLimitsOfJob, type InlineLimits } from '../requests/inline-limits.js';
import type { JobRef } from '../records/job-directory.js';
import { isDirect } from '../records/roots.js';
import type { TaskContext } from './context.js';

/** Sends no store request if job.json is cached. No state is created for the task attempt. */
export async function setupTask(
  ctx: TaskContext,
  input: { readonly job: JobRef; readonly attempt: AttemptRef },
  principal: string,
): Promise<{ token: string; partChecksum: ChecksumAlgorithm | undefined } & InlineLimits> {
  parseAttempt(input.attempt);
  const job = await ctx.jobs.find(input.job, principal);
  const { capabilities } = job.root.store;
  const partChecksum = isDirect(job.root) ? partChecksumOf(capabilities) : undefined;
  const limits = inlineLimitsOfJob(ctx, job, capabilities);
  // Old versions of job state would keep an inline file's rows after the file is erased. CommitTask does not
  // enforce this, so that a running job survives if versioning is turned on.
  const maxInlineBytes = job.root.stagingBucket?.isVersioned === true ? 0 : limits.maxInlineBytes;
  return { token: job.token, partChecksum, ...limits, maxInlineBytes };
}
