import { isStoreError, type CallOptions, type UploadRef } from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';

/** Whether an upload is still open, which means that it was neither completed nor aborted. */
export async function isOpen(
  store: FencedStore,
  upload: UploadRef,
  call: CallOptions = {},
): Promise<boolean> {
  try {
    await store.listParts(upload, { maxParts: 1 }, call);
    return true;
  } catch (error) {
    if (!isStoreError(error, 'no-such-upload', 'not-found')) throw error;
    return false;
  }
}

/** True if the upload is still open, or if the daemon has no permission to check. */
export async function mayBeOpen(store: FencedStore, upload: UploadRef, call?: CallOptions): Promise<boolean> {
  try {
    return await isOpen(store, upload, call);
  } catch (error) {
    if (isStoreError(error, 'access-denied')) return true;
    throw error;
  }
}
