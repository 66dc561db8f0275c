import { probePrefix } from '../../core/layout/staging-layout.js';
import { joinKey, type StoreUri } from '../../core/uri.js';
import { unfenced, type FencedStore } from '../../ports/signed-writes.js';

const neverMet = { ifMatch: '"0"' };

/**
 * Tests the delete permission without deleting anything, since stores check permissions first. The condition
 * also keeps a versioned bucket from creating a delete marker.
 *
 * @param name a file for which a policy may have its own rule. Without conditions, the test uses an absent
 * key that ends with this name.
 */
export function deleteNothing(store: FencedStore, { bucket, key }: StoreUri, name = ''): Promise<unknown> {
  const { conditionalDelete } = store.capabilities;
  const absent = conditionalDelete && name !== '' ? '' : `${probePrefix}absent`;
  const object = { bucket, key: joinKey(key, absent, name) };
  return unfenced(store).delete(object, conditionalDelete ? neverMet : {});
}
