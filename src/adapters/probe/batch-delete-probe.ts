import { deletesInBatches, isStoreError } from '../../ports/object-store.js';
import { otherEtag, removingAfterwards, text, type CapabilityProbe } from './probe-basics.js';

const condition = 'ETags in DeleteObjects';

/** Sends one batch with a wrong ETag and a right one. The response must agree with what the store did. */
export const batchDeleteProbe: CapabilityProbe = async (store, { bucket, key }, call) => {
  if (!deletesInBatches(store.capabilities)) return { value: false, seen: `has no ${condition}` };
  const changed = { bucket, key, etag: otherEtag };
  // Partition names often contain such characters. A store that decodes them wrongly would look up another key.
  const unchanged = { bucket, key: `${key}-%41+&` };
  return removingAfterwards(store, [changed, unchanged], async () => {
    await store.put(changed, text, {}, call);
    const { etag } = await store.put(unchanged, text, {}, call);
    let gone: ReadonlySet<string>;
    try {
      const batch = await store.prepareDeleteMany(bucket, [changed, { ...unchanged, etag }], 60);
      gone = await store.sendDeleteMany(batch, call);
    } catch (error) {
      if (!isStoreError(error, 'unsupported', 'invalid', 'precondition-failed', 'access-denied')) throw error;
      return {
        value: false,
        seen: `rejects ${condition} (${error.message})`,
        wasDenied: error.kind === 'access-denied',
      };
    }
    if (gone.has(changed.key) || (await store.head(changed, call)) === undefined)
      return { value: false, seen: `ignores ${condition}` };
    if (!gone.has(unchanged.key) || (await store.head(unchanged, call)) !== undefined)
      return { value: false, seen: 'does not delete an object with the right ETag in DeleteObjects' };
    return { value: true, seen: `honours ${condition}` };
  });
};
