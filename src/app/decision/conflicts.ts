import { isDataFile } from '../../core/destination/data-objects.js';
import { CommitterError } from '../../core/errors.js';
import type { ReadComparison } from '../../core/job/read-files.js';
import { replacementOf, type ReplacedDirectory } from '../../core/job/replacement.js';
import { PartitionRows } from '../../core/destination/partition-rows.js';
import { Partitions } from '../../core/destination/partitions.js';
import { uriOf } from '../../core/records/attempt-record.js';
import { DeletionList } from '../../core/records/plan.js';
import { isSameBucket, isWithin, type StoreUri } from '../../core/uri.js';
import { hasRealDirectories } from '../directories/real-directories.js';
import type { Job } from '../records/job.js';
import { mapLimit } from '../support/map-limit.js';
import type { DecisionContext, Writer } from './context.js';
import { keptFilesWarnings } from '../../core/destination/kept-files.js';
import { conflictOf, listConflicts, type Conflict } from './list-conflicts.js';
import { markerAndManifestsOf } from './marker-and-manifests.js';
import { OutputDirectories, OwnKeys, type OutputKeys } from './output-keys.js';
import { refuseRivalOutput } from './rival-output.js';

export interface Conflicts {
  /** The existing objects that `replace` and the removals delete. A directory's key ends with a slash. */
  readonly deletions: DeletionList;
  /** Maps URI to ETag for the deleted files that have the name of a real directory that the job needs. */
  readonly blockers: ReadonlyMap<string, string>;
  /** How many of the deletions are files. */
  readonly deletedFiles: number;
  /** It has the existing files of the replaced and removed directories. */
  readonly rows: PartitionRows;
  readonly warnings: readonly string[];
}

/**
 * Finds what the job's removals and its conflict mode delete, among the objects that exist when the plan is
 * made. An object at one of the job's own final keys is not a deletion, because the publication replaces it.
 *
 * @param comparison sees each file that would be deleted, and may keep the file or fail the job.
 * @throws CommitterError DESTINATION_EXISTS in mode `fail` if there are data objects, if a file that must
 * exist is gone, or if a destination that was absent has another job's output.
 */
export async function judgeConflicts(
  ctx: DecisionContext,
  job: Job,
  keys: OutputKeys,
  comparison: ReadComparison | undefined,
): Promise<Conflicts> {
  const replacement = replacementOf(job.record);
  const { action, withHidden, keepsDirectories } = replacement;
  const rows = new PartitionRows(job.destination, replacement.directoriesIn(job.destination));
  const deletions = new DeletionList();
  const blockers = new Map<string, string>();
  const own = new OwnKeys(keys);
  const needed = new OutputDirectories(job.destination, keys);
  let deletedFiles = 0;
  const add = async (object: Conflict): Promise<void> => {
    if (object.key.endsWith('/')) {
      const directory = { ...object, key: object.key.slice(0, -1) };
      const stays = (keepsDirectories && rows.isPartition(directory)) || (await needed.has(directory));
      if (!stays) deletions.add(object);
      return;
    }
    if (await own.has(object)) return;
    if (comparison?.mayDelete(object) === false) {
      rows.addNew(object);
      return;
    }
    if (object.sizeBytes > 0 && object.isSingle !== true) rows.addOld(object);
    if ((await hasRealDirectories(ctx, object)) && (await needed.has(object)))
      blockers.set(uriOf(object), object.etag);
    deletions.add(object);
    deletedFiles++;
  };

  // `replace` may find the same objects again.
  const removed = new Set<string>();
  for await (const object of removedObjects(ctx, job, needed)) {
    if (action !== 'keep') removed.add(uriOf(object));
    await add(object);
  }
  if (action === 'keep') {
    await refuseRivalOutput(job, needed);
    return { deletions, blockers, deletedFiles, rows, warnings: [] };
  }

  const directories = await directoriesOf(job, keys);
  const spared = action === 'delete' && !withHidden ? new DeletionList() : undefined;
  const emptying = { withHidden, needed, spared };
  for await (const object of listConflicts(ctx, job, directories, emptying))
    if (removed.size === 0 || !removed.has(uriOf(object))) await add(object);
  const isGone = async (file: StoreUri): Promise<boolean> => removed.has(uriOf(file)) || own.has(file);
  return { deletions, blockers, deletedFiles, rows, warnings: await keptFilesWarnings(spared ?? [], isGone) };
}

/** Yields each existing object that the job's removals name, once. */
async function* removedObjects(
  ctx: DecisionContext,
  job: Job,
  needed: OutputDirectories,
): AsyncGenerator<Conflict> {
  const { destination, record } = job;
  if (record.removals === undefined) return;
  const removed = replacementOf(record).removedIn(destination);
  const rewritten = new Set(markerAndManifestsOf(job).map(({ key }) => key));
  const files = new Set(removed.files.map(({ key }) => key));

  const directories = removed.directories.map((uri) => ({ uri, isShallow: false, mayBeFile: false }));
  for await (const object of listConflicts(ctx, job, directories, { withHidden: true, needed })) {
    files.delete(object.key);
    yield object;
  }
  const mustExist = (uri: StoreUri): boolean =>
    record.removals?.filesMustExist === true &&
    isDataFile(destination.key, uri.key) &&
    !directories.some((directory) => isWithin(directory.uri, uri));
  const found = await mapLimit(files, ctx.options.completeConcurrency, async (key) => {
    const uri = { ...destination, key };
    const head = rewritten.has(key) ? undefined : await ctx.roots.storeOf(uri).head(uri);
    if (head === undefined && mustExist(uri)) {
      throw new CommitterError(
        'DESTINATION_EXISTS',
        `the job removes ${uriOf(uri)}, which no longer exists. Another job has probably replaced that file, so this job's output would duplicate its rows. Run the job again`,
      );
    }
    return head === undefined ? [] : [{ ...conflictOf(uri, head), isSingle: true }];
  });
  yield* found.flat();
}

/** The directories that the job's conflict mode applies to. */
export async function directoriesOf(
  { destination, record }: Writer,
  outputs: OutputKeys,
): Promise<ReplacedDirectory[]> {
  const replacement = replacementOf(record);
  if (replacement.extent !== 'written') return replacement.directoriesIn(destination);
  const directories: ReplacedDirectory[] = [];
  for (const { scheme, bucket, keys } of outputs.buckets) {
    const holdsDestination = isSameBucket({ scheme, bucket }, destination);
    const partitions = new Partitions(
      holdsDestination ? destination.key : undefined,
      record.options.allowOtherLocations,
    );
    for await (const block of keys.blocks()) for (const key of block) partitions.add(key);
    for (const { key, isShallow } of partitions)
      directories.push({ uri: { scheme, bucket, key }, isShallow });
  }
  return directories;
}
