import type { ListedUpload } from '../../ports/object-store.js';
import type { DirectoriesContext } from '../directories/context.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { Job } from '../records/job.js';
import { mapLimit } from '../support/map-limit.js';
import { strict, skipCleanup } from '../support/refusals.js';
import { listUploadsUnder } from './open-uploads.js';

/**
 * Aborts all open uploads under an aborted job's destination, including those that no ledger recorded. It
 * runs only with `cleanup.listing: exclusive`, which declares that nothing else writes there. (S3A's abortJob
 * does this regardless of other jobs: HADOOP-17318.) The job must have been set up, so AbortJob cannot clear
 * an arbitrary destination.
 */
export async function abortListedUploads(
  ctx: DirectoriesContext,
  attempt: JobAttempt,
  tolerance = strict,
): Promise<void> {
  // Most configurations have no exclusive root. Return early to save the read of job.json.
  if (!ctx.roots.all.some(({ listing }) => listing === 'exclusive')) return;
  const job = await Job.read(attempt);
  if (job === undefined) return;
  const root = ctx.roots.rootOf(job.destination);
  if (root?.listing !== 'exclusive') return;
  const { bucket } = job.destination;
  const aborted = await mapLimit(
    exclusiveIn(ctx, job, listUploadsUnder(root, job.destination)),
    ctx.options.recordConcurrency,
    ({ key, uploadId }) => root.store.abort({ bucket, key, uploadId }),
  ).catch((error: unknown) => {
    // The capability may be known only now, because a private engine tests it at its first listing.
    if (root.store.capabilities.listUploadsByPrefix) skipCleanup(ctx.logger, job.token, error, tolerance);
    else
      ctx.logger.warn('the store cannot list uploads by prefix: cleanup.listing has no effect', {
        job: job.token,
      });
    return [];
  });
  if (aborted.length > 0)
    ctx.logger.info('listed uploads aborted', { job: job.token, uploads: aborted.length });
}

/** Leaves out the uploads in a nested root that others write to, or that the job's principal may not use. */
async function* exclusiveIn(
  { roots }: DirectoriesContext,
  { destination, record }: Job,
  uploads: AsyncIterable<ListedUpload>,
): AsyncGenerator<ListedUpload> {
  for await (const upload of uploads) {
    const uri = { ...destination, key: upload.key };
    if (roots.rootOf(uri)?.listing === 'exclusive' && roots.mayUse(uri, record.principal)) yield upload;
  }
}
