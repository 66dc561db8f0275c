import { groupDirectories, GroupListing, keyPrefixOf } from '../../core/destination/directory-groups.js';
import type { StoreUri } from '../../core/uri.js';
import { isStoreError, type ListedObject } from '../../ports/object-store.js';
import type { Root } from '../records/roots.js';
import { listAll } from '../support/list-all.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';
import type { ReadsContext } from './context.js';

/** Visits each object below the directories once. The partitions of a table share one flat listing. */
export async function listDirectories(
  { readRoots, options }: Pick<ReadsContext, 'readRoots' | 'options'>,
  directories: readonly StoreUri[],
  visit: (file: StoreUri, object: ListedObject) => void,
): Promise<void> {
  const list = (near: StoreUri, prefix: string): AsyncIterable<ListedObject> =>
    listAll(readRoots.storeOf(near), near.bucket, prefix, { etagsOptional: true });

  /** Returns the directories that are left to list one by one. */
  async function listTogether(group: StoreUri[]): Promise<StoreUri[]> {
    const [first] = group;
    if (first === undefined || group.length === 1) return group;
    const listing = new GroupListing(group);
    try {
      for await (const object of list(first, listing.prefix)) {
        const action = listing.next(object.key);
        if (action === 'stop') return listing.unseen;
        if (action === 'keep') visit({ ...first, key: object.key }, object);
      }
      return [];
    } catch (error) {
      // The credentials may cover the directories, but not their parent.
      if (isStoreError(error, 'access-denied', 'invalid') && listing.unseen.length === group.length)
        return group;
      throw error;
    }
  }

  const byRoot = new Map<Root | undefined, StoreUri[]>();
  for (const directory of directories) {
    const root = readRoots.rootOf(directory);
    if (byRoot.get(root)?.push(directory) === undefined) byRoot.set(root, [directory]);
  }
  const groups = [...byRoot.values()].flatMap(groupDirectories);
  const rest = await mapLimit(groups, options.recordConcurrency, listTogether);
  await eachLimit(rest.flat(), options.recordConcurrency, async (directory) => {
    for await (const object of list(directory, keyPrefixOf(directory)))
      visit({ ...directory, key: object.key }, object);
  });
}
