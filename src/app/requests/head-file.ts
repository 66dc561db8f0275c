import { isStoreError, type ObjectHead, type ObjectRef } from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';

/**
 * Checks for a file with the same key as a directory, which would hide the directory's content from Hadoop
 * readers. Access denied counts as no file: a policy may cover only the keys below a root, and then no writer
 * with that policy can have created the file.
 */
export async function headFile(store: FencedStore, directory: ObjectRef): Promise<ObjectHead | undefined> {
  if (directory.key === '') return undefined;
  try {
    return await store.head(directory);
  } catch (error) {
    if (!isStoreError(error, 'access-denied')) throw error;
    return undefined;
  }
}
