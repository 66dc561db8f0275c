import { probePrefix } from '../../core/layout/staging-layout.js';
import { successMarkerName } from '../../core/records/success-marker.js';
import { joinKey, type StoreUri } from '../../core/uri.js';
import { unfenced, type FencedStore } from '../../ports/signed-writes.js';

const neverMet = { ifMatch: '"0"' };

/**
 * Tests the delete permission on a key that does not exist, since stores check permissions first. The
 * condition keeps a versioned bucket from creating a delete marker.
 */
export function deleteNothing(store: FencedStore, { bucket, key }: StoreUri): Promise<unknown> {
  const absent = { bucket, key: joinKey(key, `${probePrefix}absent`) };
  return unfenced(store).delete(absent, store.capabilities.conditionalDelete ? neverMet : {});
}

/**
 * Tests the permission to delete the success marker, which may be the only file that a policy lets an append
 * delete. Without conditions, the test needs an absent key of the same name.
 */
export function deleteNoMarker(store: FencedStore, { bucket, key }: StoreUri): Promise<unknown> {
  const { conditionalDelete } = store.capabilities;
  const directory = conditionalDelete ? key : joinKey(key, `${probePrefix}absent`);
  const marker = { bucket, key: joinKey(directory, successMarkerName) };
  return unfenced(store).delete(marker, conditionalDelete ? neverMet : {});
}
