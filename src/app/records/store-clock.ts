import { probePrefix } from '../../core/layout/staging-layout.js';
import { joinKey } from '../../core/uri.js';
import { randomHex } from '../context.js';
import { listAll } from '../support/list-all.js';
import type { RecordsContext } from './context.js';
import { RecordStore } from './record-store.js';
import type { Root } from './roots.js';
import { ignoring } from '../support/store-errors.js';

/**
 * Reads the store's clock by writing a small object to the staging root and taking its modification time.
 * Ages must be computed from this clock alone. If the local clock were an hour off, `gc` could treat a
 * running job as abandoned.
 */
export async function storeNowMs(ctx: RecordsContext, root: Root): Promise<number> {
  const { store, staging } = root;
  const key = joinKey(staging.key, `${probePrefix}gc-${randomHex(ctx.random, 12)}`);
  const records = new RecordStore(root);
  await records.put(key, Buffer.from('Written by commitbridge gc to learn the time of the store.\n'));
  try {
    // Use a listing, because the times compared with this one come from listings too. A HEAD rounds to whole
    // seconds.
    for await (const listed of listAll(store, staging.bucket, key)) return listed.lastModifiedMs;
    throw new Error(
      `cannot read the store's clock: ${staging.bucket}/${key} is missing from a listing right after it was written`,
    );
  } finally {
    // If this delete fails, a later `gc` removes the object.
    await records.delete(key).catch(ignoring());
  }
}
