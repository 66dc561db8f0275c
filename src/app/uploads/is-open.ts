import type { CallOptions, UploadRef } from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import { ignoring } from '../support/store-errors.js';

/** Whether an upload is still open, which means that it was neither completed nor aborted. */
export async function isOpen(store: FencedStore, upload: UploadRef, call?: CallOptions): Promise<boolean> {
  const listing = store.listParts(upload, { maxParts: 1 }, call).then(() => true);
  return (await listing.catch(ignoring('no-such-upload', 'not-found'))) ?? false;
}

/** True if the upload is still open, or if the daemon has no permission to check. */
export async function mayBeOpen(store: FencedStore, upload: UploadRef, call?: CallOptions): Promise<boolean> {
  return (await isOpen(store, upload, call).catch(ignoring('access-denied'))) ?? true;
}
