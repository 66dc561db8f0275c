import { join } from 'node:path';
import type { Connection } from '../../client/connection.js';
import { existingData } from '../../client/job.js';
import { isDataObject } from '../../core/data-objects.js';
import { formatUri, parentKey, quote } from '../../core/uri.js';
import { CommandError, exitCodes } from '../exit-codes.js';
import { sourceFiles, type Source } from './source.js';

/** A partition includes its subdirectories. The destination itself includes only its own files. */
export function isInPartition(directories: ReadonlySet<string>, path: string): boolean {
  let directory = parentKey(path);
  do {
    if (directories.has(directory)) return true;
    directory = parentKey(directory);
  } while (directory !== '');
  return false;
}

/** Only the commit decides. This earlier check saves the upload, and keeps SetupJob from removing the old `_SUCCESS`. */
export async function refuseExistingPartitions(connection: Connection, source: Source): Promise<void> {
  const directories = new Set<string>();
  for (const { path } of sourceFiles(source)) directories.add(parentKey(path));
  const destination = formatUri(source.destination);
  for await (const path of connection.dataFiles?.(destination) ?? []) {
    if (isInPartition(directories, path)) throw existingData(destination, path);
  }
}

/**
 * An overwrite of partitions empties each directory that gets any file. A stray `year=2026/.DS_Store` would therefore
 * delete every month of that year.
 *
 * @throws CommandError if a directory of the table would get only hidden files.
 */
export function refuseHiddenOnlyPartitions(source: Source): void {
  const withData = new Set<string>();
  const hiddenFileIn = new Map<string, string>();
  for (const { path } of sourceFiles(source)) {
    const directory = parentKey(path);
    if (isDataObject('', path)) withData.add(directory);
    else if (isDataObject('', directory)) hiddenFileIn.set(directory, path);
  }
  for (const [directory, path] of hiddenFileIn) {
    if (withData.has(directory)) continue;
    throw new CommandError(
      exitCodes.usage,
      `Cannot publish ${quote(join(source.directory, path))}: its directory has no data files of its own, so --scope partitions would delete that directory's data in the destination. Remove the file, or add --skip-hidden if its name starts with a dot. Nothing was published.`,
    );
  }
}
