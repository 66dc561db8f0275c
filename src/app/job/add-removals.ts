import { settings } from '../../core/text/advice.js';
import { CommitterError } from '../../core/errors.js';
import { countRemovals, mergeRemovals, noRemovals, type Removals } from '../../core/job/removals.js';
import { inTime } from '../context.js';
import { readCurrentJob } from '../records/current-job.js';
import type { JobRef } from '../records/job-directory.js';
import { Job } from '../records/job.js';
import { refuseUsedToken } from '../records/refuse-used-token.js';
import { parseRelativePath } from '../requests/relative-path.js';
import type { JobContext } from './context.js';
import { refuseUnwritable } from './refuse-unwritable.js';

export interface AddRemovalsInput {
  readonly job: JobRef;
  readonly removals: Removals;
}

/** Stores the removals in job.json. Every commit reads that record again when it begins, so none can miss them. */
export async function addRemovals(
  ctx: JobContext,
  input: AddRemovalsInput,
  principal: string,
): Promise<void> {
  const job = await ctx.jobs.find(input.job, principal);
  checkRemovals(ctx, job, input.removals);

  const stored = await readCurrentJob(job);
  const known = stored.value.removals ?? noRemovals;
  const removals = mergeRemovals(known, input.removals);
  if (countRemovals(removals) === countRemovals(known) && removals.filesMustExist === known.filesMustExist)
    return;

  refuseUsedToken(job.token, await job.decidedBy.readState());
  await refuseUnwritable(ctx, job.root, job.destination, { conflictMode: 'replace' });
  const record = { ...stored.value, removals };
  if (!(await job.replaceJob(record, stored.etag, inTime(ctx))))
    throw new CommitterError(
      'CONCURRENT_OPERATION',
      `could not record the files to remove, because another call changed job ${job.token} at the same time. Retry the call`,
    );
  ctx.jobs.remember(ctx.jobs.address(input.job, principal), new Job(job.root, record));
  // An operator may have committed the job between the first check and the write, without these removals.
  refuseUsedToken(job.token, await job.decidedBy.readState());
}

function checkRemovals(ctx: JobContext, job: Job, { files, directories }: Removals): void {
  if (job.record.options.conflictMode === 'fail') {
    throw new CommitterError(
      'INVALID_FIELD',
      `a job in conflict mode fail cannot remove existing files: set ${settings.conflictMode} to append or replace`,
    );
  }
  if (files.includes(''))
    throw new CommitterError('INVALID_FIELD', 'the list of files must not contain an empty path');
  for (const path of files) parseRelativePath(ctx.roots, job, path, 'files');
  for (const path of directories) parseRelativePath(ctx.roots, job, path, 'directories');
}
