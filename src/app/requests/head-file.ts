import type { ObjectHead, ObjectRef } from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import { ignoring } from '../support/store-errors.js';

/**
 * Checks for a file with the same key as a directory, which would hide the directory's content from Hadoop
 * readers. Access denied counts as no file: a policy may cover only the keys below a root, and then no writer
 * with that policy can have created the file.
 */
export async function headFile(store: FencedStore, directory: ObjectRef): Promise<ObjectHead | undefined> {
  return directory.key === '' ? undefined : store.head(directory).catch(ignoring('access-denied'));
}
