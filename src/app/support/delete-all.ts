import { groupsOf } from '../../core/collections/groups-of.js';
import { pushAll } from '../../core/collections/push-all.js';
import { isStoreError, lacksDeleteMany, type ObjectStore } from '../../ports/object-store.js';
import { eachLimit } from './map-limit.js';

const batchSize = 1_000;

/**
 * Deletes objects in one bucket in batches, ignoring missing ones. If the bucket has no batch delete, such as
 * an OSS bucket with a hierarchical namespace, it deletes them one by one. Only one batch is in flight, because
 * S3 counts each key against the write rate that running jobs need in the staging root.
 *
 * @returns the store's error messages for the objects that were not deleted.
 */
export async function deleteAll(
  store: ObjectStore,
  bucket: string,
  keys: Iterable<string>,
  concurrency: number,
): Promise<readonly string[]> {
  const failures: string[] = [];
  let isOneByOne = false;
  for (const batch of groupsOf(keys, batchSize)) {
    if (!isOneByOne) {
      try {
        const { failed } = await store.deleteMany(bucket, batch);
        pushAll(
          failures,
          failed.map(({ message }) => message),
        );
        continue;
      } catch (error) {
        if (!isStoreError(error, ...lacksDeleteMany)) throw error;
        isOneByOne = true;
      }
    }
    await eachLimit(batch, concurrency, (key) => store.delete({ bucket, key }, {}));
  }
  return failures;
}
