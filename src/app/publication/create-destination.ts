import { isStoreError } from '../../ports/object-store.js';
import type { AppContext } from '../context.js';
import type { Job } from '../records/job.js';
import type { WinnerSets } from '../records/winner-sets.js';
import { signCheckSend, signPut } from '../support/fenced-requests.js';

/** Creates the destination directory of a job without a success marker, unless something is stored below it. */
export async function createDestination(ctx: AppContext, job: Job, sets: WinnerSets): Promise<void> {
  const { store } = job.root;
  const marker = { bucket: job.destination.bucket, key: `${job.destination.key}/` };
  // The job's first file usually shows that the directory exists, which saves the listing.
  if (job.destination.key === '' || sets.firstKeys(1)[0]?.startsWith(marker.key) === true) return;
  try {
    if ((await store.list(marker.bucket, marker.key, { maxKeys: 1 })).objects.length > 0) return;
    await signCheckSend(
      () =>
        signPut(store, marker, new Uint8Array(), {
          isDirectory: true,
          contentType: 'application/x-directory',
        }),
      // Once another daemon has finished the job, the table may have been dropped.
      async () => (await job.decidedBy.readOutcome())?.value.outcome === 'published',
      (send) => send(),
    );
  } catch (error) {
    if (isStoreError(error, 'precondition-failed', 'conflict')) return;
    // A retry would be refused too, and the published job could never be finished.
    if (!isStoreError(error, 'access-denied', 'invalid', 'unsupported')) throw error;
    const fields = { job: job.token, destination: job.record.destination, error: error.message };
    ctx.logger.warn('could not create the empty destination directory', fields);
  }
}
