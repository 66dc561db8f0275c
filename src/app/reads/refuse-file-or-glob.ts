import { CommitterError } from '../../core/errors.js';
import { formatUri, type StoreUri } from '../../core/uri.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import { headFile } from '../requests/head-file.js';

/** Checks a URI that has nothing below it. For a file or a glob, an empty list would look like a table without rows. */
export async function refuseFileOrGlob(store: FencedStore, uri: StoreUri): Promise<void> {
  const isGlob = uri.key.includes('*');
  if (!isGlob && !(await isFile(store, uri))) return;
  throw new CommitterError(
    'INVALID_FIELD',
    `cannot list the committed files, because ${formatUri(uri)} is ${isGlob ? 'a glob' : 'a file'}. Name the directory of a table or of a partition`,
  );
}

async function isFile(store: FencedStore, uri: StoreUri): Promise<boolean> {
  // Some stores mark a directory with an empty object of the same name.
  return ((await headFile(store, uri))?.sizeBytes ?? 0) > 0;
}
