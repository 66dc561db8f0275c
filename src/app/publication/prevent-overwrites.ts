import { uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import { revokeUploads } from '../cleanup/abort-uploads.js';
import { outputsOf } from '../records/files-of.js';
import { isMadeBy } from '../records/is-made-by.js';
import { eachWinner } from '../records/load-records.js';
import { Limit } from '../support/limit.js';
import { eachLimit } from '../support/map-limit.js';
import type { Commit } from './commit.js';

/**
 * Returns true if the job has overwritten nothing and never will, so that a rollback restores the destination.
 *
 * Another call may be publishing the same job, and must not overwrite an object after this check. It would first have to
 * complete `gate`, so that upload is aborted before the check.
 */
export async function preventOverwrites(commit: Commit, gate: PendingFile): Promise<boolean> {
  const { ctx, deciding, plan } = commit;
  const checked = new Set([...plan.overwrites, uriOf(gate)]);
  // On a disk, a file in the way of a directory was deleted before the first upload was completed.
  for (const deletion of plan.deletions) if (checked.has(uriOf(deletion))) return false;
  const limit = new Limit(ctx.options.recordConcurrency);
  await revokeUploads(ctx, [gate], limit);
  let published = 0;
  const isWhole = await eachWinner(ctx, deciding, plan.winners, commit.tolerance, async (set) => {
    const files = [...outputsOf([set])].filter((file) => checked.has(uriOf(file)));
    await eachLimit(files, ctx.options.recordConcurrency, async (file) => {
      if (isMadeBy(await limit.run(() => ctx.roots.storeOf(file).head(file)), file)) published++;
    });
  });
  return isWhole && published === 0;
}
