import { isDataFile } from '../../core/destination/data-objects.js';
import { directoriesAbove } from '../../core/destination/directories.js';
import type { PartitionRows } from '../../core/destination/partition-rows.js';
import { CommitterError, msg } from '../../core/errors.js';
import { showDirectories } from '../../core/history/changes.js';
import { replacementOf } from '../../core/job/replacement.js';
import { inHadoop, settings } from '../../core/text/advice.js';
import { formatUri, isWithin, parentKey, quote, type StoreUri } from '../../core/uri.js';
import type { Writer } from './context.js';
import type { OutputKeys } from './output-keys.js';

/**
 * A rerun would not replace a data file outside the named partitions, and would so repeat its rows.
 *
 * @throws CommitterError PATH_OUTSIDE_DESTINATION
 */
export async function refuseUnnamedOutput(
  { destination, record }: Writer,
  outputs: OutputKeys,
): Promise<void> {
  const replacement = replacementOf(record);
  if (replacement.extent !== 'named') return;
  const named = new Set(replacement.directoriesIn(destination).map(({ uri }) => uri.key));
  for await (const { scheme, bucket, keys } of outputs.blocks()) {
    for (const key of keys) {
      const isInside = isWithin(destination, { scheme, bucket, key });
      if (isInside && [...directoriesAbove(key, destination.key)].some((each) => named.has(each))) continue;
      if (!isDataFile(isInside ? destination.key : parentKey(key), key)) continue;
      const directory = formatUri({ scheme, bucket, key: parentKey(key) });
      const names = show(
        destination,
        replacement.directoriesIn(destination).map(({ uri }) => uri),
      );
      throw new CommitterError(
        'PATH_OUTSIDE_DESTINATION',
        msg`the job has written a data file to ${quote(directory)}, which is outside the partitions that it replaces (${names}). Leave out those rows, or add their directory to ${settings.replacePartitions}, spelled as it is here`,
      );
    }
  }
}

/**
 * Completes `rows`, which has the old and the kept files, with the job's own.
 *
 * @throws CommitterError DESTINATION_EXISTS if the job must not empty a partition, and would.
 */
export async function judgePartitions(
  { destination, record }: Writer,
  outputs: OutputKeys,
  rows: PartitionRows,
): Promise<{ readonly emptied: number; readonly warnings: string[] }> {
  const replacement = replacementOf(record);
  const named = replacement.extent === 'named' ? replacement.directoriesIn(destination) : [];
  if (rows.hasOldRows || named.length > 0) {
    for await (const { scheme, bucket, keys } of outputs.blocks())
      for (const key of keys) rows.addNew({ scheme, bucket, key });
  }
  const { emptied } = rows;
  const table = formatUri(destination);
  if (emptied.length > 0 && record.options.refuseEmptiedPartitions === true) {
    throw new CommitterError(
      'DESTINATION_EXISTS',
      msg`the overwrite of ${table} would empty partitions for which it has no rows (${show(destination, emptied)}), and options.refuse_emptied_partitions${inHadoop.overwriteGuard} forbids that. Replace only the partitions that get rows, or name the ones to replace${inHadoop.overwriteModes}`,
    );
  }
  const unmatched = named.map(({ uri }) => uri).filter((uri) => !rows.hasOldOrNewRows(uri));
  const warning = `The job names partitions of ${table} that had no rows and got none: ${show(destination, unmatched)}. Check their spelling.`;
  return { emptied: emptied.length, warnings: unmatched.length > 0 ? [warning] : [] };
}

function show(destination: StoreUri, directories: readonly StoreUri[]): string {
  return showDirectories(directories.map(formatUri), formatUri(destination));
}
