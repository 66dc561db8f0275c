import { deepestFirst, directoriesAbove } from '../../core/destination/directories.js';
import { changesDirectory, notesDirectory, queueDirectory } from '../../core/layout/staging-layout.js';
import { bucketHasRealDirectories } from '../directories/real-directories.js';
import type { PublicationContext } from '../publication/context.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { listAll } from '../support/list-all.js';
import { eachLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';

/**
 * Removes the empty real directories that a killed daemon or an earlier release has left in a staging root. A running
 * job is not disturbed, because each write creates its directories again.
 */
export async function removeStateDirectories(ctx: PublicationContext, root: Root): Promise<void> {
  const { store, staging, stagingStoreName } = root;
  if (stagingStoreName !== undefined || !(await bucketHasRealDirectories(ctx, root, staging))) return;
  const { bucket } = staging;
  const prefix = `${staging.key}/`;
  const directories: { key: string; top: string }[] = [];
  const occupied = new Set<string>();
  // A staging root may also hold other data, so a directory must show that it belonged to a job.
  const own = new Set([queueDirectory, changesDirectory, notesDirectory]);
  for await (const { key } of listAll(store, bucket, prefix, { directories: true })) {
    const path = key.slice(prefix.length);
    const [top = '', second = ''] = path.split('/');
    if (top === queueDirectory && second !== '') own.add(second);
    if (/^[^/]+\/\d+\/(?:tasks|opened|claims)\/$/.test(path)) own.add(top);
    if (key.endsWith('/')) directories.push({ key, top });
    else for (const above of directoriesAbove(key, staging.key)) occupied.add(`${above}/`);
  }
  for (const level of deepestFirst(
    directories.filter(({ key, top }) => own.has(top) && !occupied.has(key)),
  )) {
    await eachLimit(level, ctx.options.recordConcurrency, ({ key }) =>
      new RecordStore(root).delete(key).catch(ignoring('access-denied', 'precondition-failed')),
    );
  }
}
