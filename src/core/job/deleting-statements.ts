import { ByDirectory } from '../collections/by-directory.js';
import { CommitterError } from '../errors.js';
import type { JobRecord } from '../records/job-record.js';
import { formatUri, isWithin, joinKey, parseUri, type StoreUri } from '../uri.js';
import { isElsewhere, maxReceiptDirectories } from './key-use.js';
import { maxDeletions } from './own-deletions.js';

/**
 * Remembers whether a keyed job has followed a deleting statement. That tells a program which always deletes
 * before it loads from a backfill, which deletes once and may bring the rows back (docs/decisions/0089).
 */

/**
 * Returns the directories of a client's deleting statements, for the job's record. A long list becomes the
 * destination, because every daemon that serves the job reads that record.
 *
 * @throws CommitterError INVALID_FIELD
 */
export function directoriesToRecord(destination: StoreUri, given: readonly string[]): string[] {
  const field = 'deleting_statements.directories';
  if (given.length > maxDeletions)
    throw new CommitterError('INVALID_FIELD', `${field} allows at most ${maxDeletions} entries`);
  const directories = given.map((directory) => parseUri(directory, field));
  const coversAll =
    directories.length > maxReceiptDirectories || directories.some((each) => isWithin(each, destination));
  return [...new Set((coversAll ? [destination] : directories).map(formatUri))];
}

/**
 * Selects the directories of a receipt in which its job has followed a deleting statement. Returns undefined
 * if the job's client has not reported such statements.
 */
export function directoriesAfterDeletion(
  { destination, deletingStatements }: JobRecord,
  directories: readonly string[] = [],
): string[] | undefined {
  if (deletingStatements === undefined) return undefined;
  // A statement that applies to a whole table also applies to its partitions in other locations.
  if (deletingStatements.includes(destination)) return [...directories];
  const table = parseUri(destination, 'destination');
  const deleted = new ByDirectory(deletingStatements, (uri) => parseUri(uri, 'deletingStatements'));
  return directories.filter((name) => {
    const uri = isElsewhere(name) ? parseUri(name, 'directory') : { ...table, key: joinKey(table.key, name) };
    return deleted.atOrAbove(uri).length > 0;
  });
}
