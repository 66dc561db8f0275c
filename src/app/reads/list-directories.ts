import {
  groupDirectories,
  GroupListing,
  HiddenRun,
  keyPrefixOf,
  TreeListing,
} from '../../core/destination/directory-groups.js';
import type { ListedDirectories } from '../../core/destination/listed-directories.js';
import { formatUri, type StoreUri } from '../../core/uri.js';
import { isStoreError, type ListedObject } from '../../ports/object-store.js';
import type { Root } from '../records/roots.js';
import { listAll, listPages } from '../support/list-all.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';
import type { ReadsContext } from './context.js';

/** Each listing in flight holds a page in memory. */
const subdirectoriesAtOnce = 32;

/**
 * Visits the objects below the directories, except for most of a large hidden directory. The partitions of a
 * table share one flat listing.
 */
export async function listDirectories(
  { readRoots, options }: Pick<ReadsContext, 'readRoots' | 'options'>,
  directories: ListedDirectories,
  visit: (file: StoreUri, object: ListedObject) => void,
): Promise<{ readonly mayRepeat: boolean }> {
  let mayRepeat = false;
  const hiddenAbove = (near: StoreUri, key: string): string | undefined =>
    directories.hiddenAbove(formatUri({ ...near, key }));
  const list = (near: StoreUri, prefix: string): AsyncIterable<ListedObject> =>
    listAll(readRoots.storeOf(near), near.bucket, prefix, { etagsOptional: true });

  /** Returns the directories that are left to list one by one. */
  async function listTogether(group: StoreUri[]): Promise<StoreUri[]> {
    const [first] = group;
    if (first === undefined || group.length === 1) return group;
    const listing = new GroupListing(group);
    const hidden = new HiddenRun();
    try {
      for await (const object of list(first, listing.prefix)) {
        const action = listing.next(object.key);
        if (action === 'stop') return listing.unseen;
        if (action === 'skip') continue;
        if (hidden.isLong(hiddenAbove(first, object.key)) && listing.directory !== undefined) {
          mayRepeat = true;
          return [listing.directory, ...listing.unseen];
        }
        visit({ ...first, key: object.key }, object);
      }
      return [];
    } catch (error) {
      // The credentials may cover the directories, but not their parent.
      if (isStoreError(error, 'access-denied', 'invalid') && listing.unseen.length === group.length)
        return group;
      throw error;
    }
  }

  async function listTree(near: StoreUri, prefix: string): Promise<void> {
    const listing = new TreeListing(prefix);
    const hidden = new HiddenRun();
    for await (const object of list(near, prefix)) {
      // A disk has no latency to hide.
      if (near.scheme !== 'file' && listing.next(object.key) === 'stop')
        return listRest(near, prefix, listing.seen);
      if (hidden.isLong(hiddenAbove(near, object.key))) {
        mayRepeat = true;
        listing.seen.delete(listing.entryOf(object.key));
        return listRest(near, prefix, listing.seen);
      }
      visit({ ...near, key: object.key }, object);
    }
  }

  async function listRest(near: StoreUri, prefix: string, seen: ReadonlySet<string>): Promise<void> {
    const unseen: string[] = [];
    const how = { delimiter: '/', etagsOptional: true } as const;
    for await (const { objects, prefixes } of listPages(readRoots.storeOf(near), near.bucket, prefix, how)) {
      for (const object of objects) if (!seen.has(object.key)) visit({ ...near, key: object.key }, object);
      for (const each of prefixes)
        if (!seen.has(each) && hiddenAbove(near, each) === undefined) unseen.push(each);
    }
    await eachLimit(unseen, subdirectoriesAtOnce, (subdirectory) => listTree(near, subdirectory));
  }

  const byRoot = new Map<Root | undefined, StoreUri[]>();
  await eachLimit([...directories.shallow], options.recordConcurrency, async (directory) => {
    const how = { delimiter: '/', etagsOptional: true } as const;
    for await (const object of listAll(
      readRoots.storeOf(directory),
      directory.bucket,
      keyPrefixOf(directory),
      how,
    ))
      visit({ ...directory, key: object.key }, object);
  });
  for (const directory of directories.outermost) {
    if (directories.shallow.has(directory)) continue;
    const root = readRoots.rootOf(directory);
    if (byRoot.get(root)?.push(directory) === undefined) byRoot.set(root, [directory]);
  }
  const groups = [...byRoot.values()].flatMap(groupDirectories);
  const rest = await mapLimit(groups, options.recordConcurrency, listTogether);
  await eachLimit(rest.flat(), options.recordConcurrency, (directory) =>
    listTree(directory, keyPrefixOf(directory)),
  );
  return { mayRepeat };
}
