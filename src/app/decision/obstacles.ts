import { CommitterError } from '../../core/errors.js';
import { uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import { formatUri, parentKey, type StoreUri } from '../../core/uri.js';
import type { AppContext } from '../context.js';
import type { Job } from '../records/job.js';
import { eachLimit } from '../support/map-limit.js';
import type { Conflicts } from './conflicts.js';
import type { Winners } from './find-winners.js';
import { markerAndManifestsOf } from './marker-and-manifests.js';
import type { Overwritten } from './overwrites.js';

/**
 * Fails the job before any file is visible if a store can tell in advance that it will reject a file. This matters
 * because a job cannot be rolled back once it has begun to overwrite objects.
 *
 * @throws CommitterError DESTINATION_EXISTS
 */
export async function refuseObstacles(
  ctx: AppContext,
  job: Job,
  { keys, sets }: Winners,
  replaced: Overwritten,
  blockers: Conflicts['blockers'],
): Promise<void> {
  const stores = [job.root.store, ...keys.buckets.map(({ store }) => store)];
  if (stores.every(({ capabilities }) => capabilities.obstacles === 'none')) return;

  const uploads = new Map<string, PendingFile>();
  for await (const { files } of replaced.size === 0 ? [] : sets.withUploads())
    for (const file of files) if (replaced.has(uriOf(file))) uploads.set(uriOf(file), file);

  const check = async (file: StoreUri): Promise<void> => {
    const store = ctx.roots.storeOf(file);
    const { obstacles } = store.capabilities;
    if (obstacles === 'none' || (obstacles === 'replacing' && !replaced.has(uriOf(file)))) return;
    // If a parent directory will replace a file, that directory does not exist yet. Check the replaced file instead.
    const checked = blockerOf(file, blockers) ?? { ...file, upload: uploads.get(uriOf(file)) };
    const why = await store.obstacleTo?.(checked);
    if (why === undefined) return;
    throw new CommitterError(
      'DESTINATION_EXISTS',
      `cannot publish ${formatUri(file)}, so no file of the job was published: ${why}`,
    );
  };
  for await (const { keys: block, ...place } of keys.blocks())
    await eachLimit(block, ctx.options.completeConcurrency, (key) => check({ key, ...place }));
  for (const file of markerAndManifestsOf(job)) await check(file);
}

/** The file that is deleted to make room for a parent directory of this one, if there is such a file. */
function blockerOf(file: StoreUri, blockers: Conflicts['blockers']): StoreUri | undefined {
  for (let key = parentKey(file.key); key !== '' && blockers.size > 0; key = parentKey(key))
    if (blockers.has(uriOf({ ...file, key }))) return { ...file, key };
  return undefined;
}
