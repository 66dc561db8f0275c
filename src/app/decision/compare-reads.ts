import { isDataFile } from '../../core/destination/data-objects.js';
import { directoriesAbove } from '../../core/destination/directories.js';
import { missingFile, type ReadComparison } from '../../core/job/read-files.js';
import { replacementOf } from '../../core/job/replacement.js';
import { DeletionList } from '../../core/records/plan.js';
import { compareUtf8 } from '../../core/text/utf8.js';
import { formatUri, isWithin, parentKey, parseUri, type StoreUri } from '../../core/uri.js';
import type { Job } from '../records/job.js';
import { requireAppended } from './appended-files.js';
import { directoriesOf } from './conflicts.js';
import type { DecisionContext } from './context.js';
import { OwnKeys, type OutputKeys } from './output-keys.js';
import type { Overwritten } from './overwrites.js';

/**
 * Finishes a comparison that has seen all deletions. It checks the overwritten files, the layout of the kept
 * files, and whether a file that the job has read is gone.
 *
 * @returns warnings.
 * @throws CommitterError STALE_READ
 */
export async function finishComparison(
  ctx: DecisionContext,
  job: Job,
  keys: OutputKeys,
  comparison: ReadComparison,
  overwritten: Overwritten,
): Promise<string[]> {
  for (const [uri, object] of overwritten) comparison.checkOverwrite({ ...parseUri(uri, 'uri'), ...object });
  if (comparison.kept > 0) comparison.checkLayout(await dataDirectories(job, keys));
  const warnings = await requireAppended(ctx, job, comparison);
  const unmet = [...comparison.unmet()];
  if (unmet.length === 0) return warnings;
  const wouldDelete = await deletionTest(job, keys);
  const own = new OwnKeys(keys);
  for (const file of unmet.sort((a, b) => compareUtf8(a.key, b.key))) {
    if ((wouldDelete(file) && ctx.roots.mayUse(file, job.record.principal)) || (await own.has(file)))
      throw missingFile(file);
  }
  return warnings;
}

/** Returns the keys of the directories that get the job's data files. */
export async function dataDirectories({ destination }: Job, keys: OutputKeys): Promise<Set<string>> {
  const directories = new Set<string>();
  for await (const { scheme, bucket, keys: block } of keys.blocks()) {
    for (const key of block) {
      const directory = parentKey(key);
      const table = isWithin(destination, { scheme, bucket, key }) ? destination.key : directory;
      if (!directories.has(directory) && isDataFile(table, key)) directories.add(directory);
    }
  }
  return directories;
}

/** Returns a test of whether the commit would delete a data file if that file existed. */
async function deletionTest(job: Job, keys: OutputKeys): Promise<(file: StoreUri) => boolean> {
  const { destination, record } = job;
  const replacement = replacementOf(record);
  const removed = replacement.removedIn(destination);
  const files = new Set(removed.files.map(formatUri));
  const trees = new Set(removed.directories.map(formatUri));
  const shallow = new Set<string>();
  for (const { uri, isShallow } of replacement.action === 'delete' ? await directoriesOf(job, keys) : [])
    (isShallow ? shallow : trees).add(formatUri(uri));
  return (file) => {
    const isIn = (places: ReadonlySet<string>, key: string): boolean =>
      places.has(formatUri({ ...file, key })) && isDataFile(key, file.key);
    return (
      (files.has(formatUri(file)) && isDataFile(destination.key, file.key)) ||
      isIn(shallow, parentKey(file.key)) ||
      [file.key, ...directoriesAbove(file.key), ''].some((key) => isIn(trees, key))
    );
  };
}

/** Leaves out the directories that still hold a kept file. */
export function withoutKeptDirectories(deletions: DeletionList, keptIn: Iterable<StoreUri>): DeletionList {
  const occupied = new Set<string>();
  for (const directory of keptIn)
    for (const key of directoriesAbove(`${directory.key}/`))
      occupied.add(formatUri({ ...directory, key: `${key}/` }));
  if (occupied.size === 0) return deletions;
  const rest = new DeletionList();
  for (const deletion of deletions) if (!occupied.has(formatUri(deletion))) rest.add(deletion);
  return rest;
}
