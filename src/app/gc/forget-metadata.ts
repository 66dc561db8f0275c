import { metadataDirectory } from '../../core/layout/staging-layout.js';
import type { PublicationContext } from '../publication/context.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { listAll } from '../support/list-all.js';
import { eachLimit } from '../support/map-limit.js';

/** A job may have its state on one store and files on another, whose clocks differ. */
const marginMs = 3_600_000;

/**
 * Deletes unneeded file metadata on stores that keep it in the staging root. The metadata proves that a file belongs to
 * a job, which matters only while that job has task records.
 *
 * @param sinceMs the start time of the oldest job, in any root, that still has task records.
 */
export async function forgetMetadata(
  ctx: PublicationContext,
  stagings: readonly Root[],
  sinceMs: number,
): Promise<void> {
  for (const root of stagings) {
    const { store, staging } = root;
    if (!store.capabilities.metadataInStaging) continue;
    const prefix = `${staging.key}/${metadataDirectory}/`;
    const entries = listAll(store, staging.bucket, prefix);
    await eachLimit(entries, ctx.options.recordConcurrency, async ({ key, lastModifiedMs }) => {
      const isOwn = /^[0-9a-f]{32}$/.test(key.slice(prefix.length));
      if (isOwn && lastModifiedMs < sinceMs - marginMs) await new RecordStore(root).delete(key);
    });
  }
}
