import { CommitterError } from '../errors.js';
import { compareUtf8, utf8Length } from '../text/utf8.js';
import { joinKey, type StoreUri } from '../uri.js';

/** What a job deletes at its commit in any conflict mode. All paths are relative to the job's destination. */
export interface Removals {
  readonly files: readonly string[];
  /** The empty string is the destination itself. */
  readonly directories: readonly string[];
  /** The commit fails if one of the data files is already gone. */
  readonly filesMustExist?: true | undefined;
}

export const noRemovals: Removals = { files: [], directories: [] };

/** The removals are part of job.json, which every commit reads and every daemon caches. */
const maxBytes = 2 * 1024 * 1024;

/**
 * Returns the union, sorted and without duplicates.
 *
 * @throws CommitterError LIMIT_EXCEEDED
 */
export function mergeRemovals(a: Removals, b: Removals): Removals {
  const files = [...new Set([...a.files, ...b.files])].sort(compareUtf8);
  const directories = [...new Set([...a.directories, ...b.directories])].sort(compareUtf8);
  const bytes = [...files, ...directories].reduce((sum, path) => sum + utf8Length(path), 0);
  const filesMustExist = a.filesMustExist ?? b.filesMustExist;
  if (bytes <= maxBytes)
    return { files, directories, ...(filesMustExist && files.length > 0 && { filesMustExist }) };
  throw new CommitterError(
    'LIMIT_EXCEEDED',
    `the paths that the job removes total ${bytes} bytes, and the limit is ${maxBytes}: remove whole directories instead of their files`,
  );
}

export function countRemovals({ files, directories }: Removals): number {
  return files.length + directories.length;
}

/** The locations that a job's removals name. */
export function removedUris(
  destination: StoreUri,
  { files, directories }: Removals = noRemovals,
): { readonly files: readonly StoreUri[]; readonly directories: readonly StoreUri[] } {
  const resolve = (path: string): StoreUri => ({ ...destination, key: joinKey(destination.key, path) });
  return { files: files.map(resolve), directories: directories.map(resolve) };
}
