import type { Deletion } from '../../core/records/plan.js';
import { deletesInBatches } from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import type { Commit } from './commit.js';

/**
 * S3 accepts 1,000 keys, but counts each one against its rate limit. A store also checks the signature only when the
 * request arrives, so the request must not run for long after that.
 */
const keysPerRequest = 250;

/** The most files to pass to {@link deleteInBatches} at once. */
export const filesPerRound = 16 * keysPerRequest;

interface Batch {
  readonly store: FencedStore;
  readonly bucket: string;
  /** The files that may still exist. */
  files: Deletion[];
}

/**
 * Deletes replaced files with batch requests. Each file is deleted only if it has the ETag in the plan.
 *
 * This is only a fast path, and it interprets no failure. The caller deletes the remaining files one by one.
 *
 * @returns the files that may still exist, or `undefined` if another call has finished the job.
 */
export async function deleteInBatches(
  commit: Commit,
  files: readonly Deletion[],
): Promise<readonly Deletion[] | undefined> {
  const { ctx } = commit;
  const batches = batchesOf(commit, files);
  const possible = batches.filter(({ store }) => deletesInBatches(store.capabilities));
  const isSent = await commit.fence.sendAll(possible, {
    writes(batch) {
      const onDeleted = (gone: ReadonlySet<string>): void => {
        batch.files = batch.files.filter(({ key }) => !gone.has(key));
      };
      return [{ store: batch.store, bucket: batch.bucket, deleteMany: batch.files, onDeleted }];
    },
    check: () => commit.published.holds(),
    recover(error, _tries, batch) {
      const fields = { bucket: batch.bucket, files: batch.files.length, error: error.message };
      ctx.logger.warn('a batch delete failed, so its files are deleted one by one', fields);
      return 'done';
    },
    maxExpiries: 0,
    concurrency: ctx.options.completeConcurrency,
  });
  return isSent ? batches.flatMap((batch) => batch.files) : undefined;
}

/** Splits the files into requests. A job's files may be in several buckets, but a request covers only one. */
function batchesOf({ ctx }: Commit, files: readonly Deletion[]): Batch[] {
  const batches: Batch[] = [];
  for (const file of files) {
    const store = ctx.roots.storeOf(file);
    const last = batches.at(-1);
    if (last?.store === store && last.bucket === file.bucket && last.files.length < keysPerRequest)
      last.files.push(file);
    else batches.push({ store, bucket: file.bucket, files: [file] });
  }
  return batches;
}
