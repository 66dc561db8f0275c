import { CommitterError } from '../../core/errors.js';
import { uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import { manifestFormats } from '../../core/records/manifest.js';
import { successMarkerName } from '../../core/records/success-marker.js';
import { formatUri, joinKey, type StoreUri } from '../../core/uri.js';
import type { AppContext } from '../context.js';
import type { Job } from '../records/job.js';
import { eachLimit } from '../support/map-limit.js';
import type { Winners } from './find-winners.js';

/**
 * Where a store can tell beforehand that it will refuse a file, the job ends before anything is visible: one that has
 * begun to replace objects can't be undone.
 *
 * @param replaced URIs.
 * @throws CommitterError DESTINATION_EXISTS
 */
export async function refuseObstacles(
  ctx: AppContext,
  { root, destination, record: { options } }: Job,
  { keys, sets }: Winners,
  replaced: ReadonlySet<string>,
): Promise<void> {
  const stores = [root.store, ...keys.buckets.map(({ store }) => store)];
  if (stores.every(({ capabilities }) => capabilities.obstacles === 'none')) return;

  const uploads = new Map<string, PendingFile>();
  for await (const { files } of replaced.size === 0 ? [] : sets.withUploads())
    for (const file of files) if (replaced.has(uriOf(file))) uploads.set(uriOf(file), file);

  const look = async (file: StoreUri): Promise<void> => {
    const store = ctx.roots.storeOf(file);
    const { obstacles } = store.capabilities;
    if (obstacles === 'none' || (obstacles === 'replacing' && !replaced.has(uriOf(file)))) return;
    const why = await store.obstacleTo?.({ ...file, upload: uploads.get(uriOf(file)) });
    if (why === undefined) return;
    throw new CommitterError(
      'DESTINATION_EXISTS',
      `nothing is published, since ${formatUri(file)} can't be: ${why}`,
    );
  };
  for await (const { keys: block, ...place } of keys.blocks())
    await eachLimit(block, ctx.options.completeConcurrency, (key) => look({ key, ...place }));
  const last = [
    ...(options.successMarker ? [successMarkerName] : []),
    ...(options.publishManifest === true ? manifestFormats.map(({ name }) => name) : []),
  ];
  for (const name of last) await look({ ...destination, key: joinKey(destination.key, name) });
}
