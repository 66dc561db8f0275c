import { misleadsWhenEmpty } from '../../core/destination/directories.js';
import { replacementOf } from '../../core/job/replacement.js';
import type { Deletion } from '../../core/records/plan.js';
import { formatUri, isWithin, parentKey, type StoreUri } from '../../core/uri.js';
import { isStoreError } from '../../ports/object-store.js';
import { withoutNamesInUse } from '../directories/names-in-use.js';
import { forgetNewDirectories, readNewDirectories } from '../directories/new-directories.js';
import { distinct, hasRealDirectories, parentsOf, withSlash } from '../directories/real-directories.js';
import { discardParts, removeIfEmpty } from '../directories/remove-directories.js';
import type { Commit } from './commit.js';

/** The directories to remove after the files: those in the plan, and real partitions that lose a file. */
export async function emptiedDirectories({ ctx, job, plan, record }: Commit): Promise<Deletion[]> {
  const directories: Deletion[] = [];
  const replacement = record && replacementOf(record);
  let previous: string | undefined;
  for (const deletion of plan.deletions) {
    if (deletion.key.endsWith('/')) directories.push(deletion);
    // With replaceHidden, the plan lists exactly the directories that stock Spark removes.
    if (replacement?.withHidden === true && replacement.extent !== 'named') continue;
    if (replacement?.keepsDirectories === true) continue;
    const directory = `${deletion.bucket}/${parentKey(deletion.key)}`;
    if (directory === previous) continue;
    previous = directory;
    if (!(await hasRealDirectories(ctx, deletion))) continue;
    for (const parent of parentsOf(ctx, deletion)) {
      if (!misleadsWhenEmpty(parent.key) || isWithin(parent, job.destination)) break;
      directories.push({ ...withSlash(parent), etag: '' });
    }
  }
  return withoutNamesInUse(ctx, distinct(directories));
}

/**
 * Removes the new or emptied directories that only the parts of losing uploads have kept, and then the job's
 * records of new directories. The job is published, so a failure is only logged.
 */
export async function settleDirectories(commit: Commit, losers: readonly StoreUri[]): Promise<void> {
  const { ctx, job, tolerance } = commit;
  try {
    const parents = (await discardParts(ctx, losers, tolerance)).filter(
      (parent) => !isWithin(parent, job.destination),
    );
    if (parents.length > 0) {
      const created = (await readNewDirectories(ctx, job, tolerance)).map(withSlash);
      const removable = new Set([...created, ...(await emptiedDirectories(commit))].map(formatUri));
      await removeIfEmpty(
        ctx,
        parents.filter((parent) => removable.has(formatUri(withSlash(parent)))),
        tolerance,
      );
    }
    if (await hasRealDirectories(ctx, job.destination)) await forgetNewDirectories(ctx, job);
  } catch (error) {
    if (!isStoreError(error)) throw error;
    ctx.logger.warn('could not clean up the directories of a published job', {
      job: job.token,
      error: error.message,
    });
  }
}
