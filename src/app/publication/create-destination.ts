import { PartitionRows } from '../../core/destination/partition-rows.js';
import { replacementOf } from '../../core/job/replacement.js';
import { parentKey, type StoreUri } from '../../core/uri.js';
import { isStoreError, type PutOptions } from '../../ports/object-store.js';
import { hasRealDirectories } from '../directories/real-directories.js';
import { ifAbsent } from '../records/roots.js';
import { eachLimit } from '../support/map-limit.js';
import type { Commit } from './commit.js';
import { markerAttributes } from './output-attributes.js';

/** Creates the destination directory of a job without a success marker, unless it holds an object. */
export async function createDestination(commit: Commit): Promise<void> {
  const { job, sets, record } = commit;
  if (record?.options.createDestination !== true || record.options.successMarker) return;
  const { bucket, key } = job.destination;
  // The job's first file usually shows that the directory exists, which saves the listing.
  if (key === '' || sets.firstKeys(1)[0]?.startsWith(`${key}/`) === true) return;
  await ifAllowed(commit, async () => {
    if ((await job.root.store.list(bucket, `${key}/`, { maxKeys: 1 })).objects.length > 0) return;
    // Once another daemon has finished the job, the table may have been dropped.
    await markDirectory(commit, job.destination, {}, () => commit.published.holds());
  });
}

/** Marks the partitions that the job empties, if it keeps their directories. Real directories just stay. */
export async function keepEmptiedPartitions(commit: Commit): Promise<void> {
  const { ctx, job, plan, sets, record } = commit;
  const replacement = record && replacementOf(record);
  if (replacement?.keepsDirectories !== true) return;
  const rows = new PartitionRows(job.destination, replacement.directoriesIn(job.destination));
  for (const deletion of plan.deletions) rows.addOld(deletion);
  for (const { file } of sets.outputs()) rows.addNew(file);
  await eachLimit(rows.emptied, ctx.options.completeConcurrency, async (partition) => {
    if (await hasRealDirectories(ctx, partition)) return;
    await ifAllowed(commit, () => markDirectory(commit, partition, {}, () => commit.published.holds()));
  });
}

/**
 * Writes the directory markers without which a store would hide the table from Spark once the success marker
 * is deleted. A destination such as `day=1` would hide the table above it too.
 */
export async function keepTableVisible(commit: Commit): Promise<void> {
  const { ctx, job, deciding } = commit;
  const { destination } = job;
  const table = { ...destination, key: parentKey(destination.key) };
  const isPartition =
    destination.key.includes('=', table.key.length) &&
    ctx.roots.rootOf(table) === ctx.roots.rootOf(destination);
  const isRunning = async (): Promise<boolean> => (await deciding.readOutcome()) === undefined;
  for (const directory of isPartition ? [destination, table] : [destination]) {
    if (directory.key !== '')
      await ifAllowed(commit, () => markDirectory(commit, directory, ifAbsent(job.root), isRunning));
  }
}

async function markDirectory(
  commit: Commit,
  directory: StoreUri,
  condition: PutOptions,
  check: () => Promise<boolean>,
): Promise<void> {
  const attributes = markerAttributes(commit);
  const options = {
    ...condition,
    attributes,
    isDirectory: true,
    contentType: 'application/x-directory',
  } as const;
  const put = { bucket: directory.bucket, key: `${directory.key}/` };
  await commit.fence.send({
    writes: () => [{ store: commit.ctx.roots.storeOf(directory), put, body: new Uint8Array(), options }],
    check,
  });
}

async function ifAllowed({ ctx, job }: Commit, mark: () => Promise<void>): Promise<void> {
  try {
    await mark();
  } catch (error) {
    if (isStoreError(error, 'precondition-failed', 'conflict', 'immutable')) return;
    // A retry would be refused too, and the job could never be finished.
    if (!isStoreError(error, 'access-denied', 'invalid', 'unsupported')) throw error;
    const fields = { job: job.token, destination: job.record.destination, error: error.message };
    ctx.logger.warn('could not write a directory marker', fields);
  }
}
