import { compareUtf8 } from '../../core/utf8.js';
import { isStoreError, type ObjectStore } from '../../ports/object-store.js';
import { eachLimit } from '../support/map-limit.js';
import type { SortedKeys } from './sorted-keys.js';

/** What a page of a listing tells. */
interface Page {
  /** With the ETag of each. */
  readonly keys: ReadonlyMap<string, string>;
  /** Its last entry; `undefined` where it is the end of the listing, and every key is settled. */
  readonly upTo: string | undefined;
}

/**
 * Which of these keys hold an object, and its ETag. It walks the listing and the sorted keys side by side: each page settles
 * every key up to its last entry, and the next page starts just before the first key that is left, so that a
 * destination full of other objects costs no more pages than there are keys.
 */
export async function existingKeys(
  store: ObjectStore,
  bucket: string,
  keys: Pick<SortedKeys, 'blocks' | 'commonPrefix' | 'size'>,
): Promise<ReadonlyMap<string, string>> {
  const existing = new Map<string, string>();
  let page: Page | undefined;
  let left = keys.size;
  for await (const block of keys.blocks()) {
    for (const key of block) {
      while (page === undefined || (page.upTo !== undefined && compareUtf8(key, page.upTo) > 0)) {
        page =
          left === 1 ? await look(store, bucket, key) : await listFrom(store, bucket, keys, key, page?.upTo);
      }
      const etag = page.keys.get(key);
      if (etag !== undefined) existing.set(key, etag);
      left--;
    }
  }
  return existing;
}

/** The same where a listing can't skip: by its first page if that is all of it, and otherwise key by key. */
export async function existingKeysWithoutSeeking(
  store: ObjectStore,
  bucket: string,
  keys: Pick<SortedKeys, 'blocks' | 'commonPrefix'>,
  concurrency: number,
): Promise<ReadonlyMap<string, string>> {
  const page = await store.list(bucket, keys.commonPrefix, {}).catch((error: unknown) => {
    // What keys have in common may be nothing that can be listed, as a directory above their roots.
    if (!isStoreError(error, 'no-such-bucket', 'access-denied', 'invalid')) throw error;
    return undefined;
  });
  const isAll = page !== undefined && page.next === undefined;
  const listed = new Map(page?.objects.map((object) => [object.key, object]));
  const existing = new Map<string, string>();
  for await (const block of keys.blocks()) {
    await eachLimit(block, concurrency, async (key) => {
      const found = listed.get(key) ?? (isAll ? undefined : await store.head({ bucket, key }));
      if (found !== undefined) existing.set(key, found.etag);
    });
  }
  return existing;
}

/** For the last key, where no page is needed. */
async function look(store: ObjectStore, bucket: string, key: string): Promise<Page> {
  const found = await store.head({ bucket, key });
  return { keys: new Map(found === undefined ? [] : [[key, found.etag]]), upTo: undefined };
}

async function listFrom(
  store: ObjectStore,
  bucket: string,
  { commonPrefix }: Pick<SortedKeys, 'commonPrefix'>,
  key: string,
  listedUpTo = '',
): Promise<Page> {
  const before = justBefore(key);
  const startAfter = compareUtf8(before, listedUpTo) > 0 ? before : listedUpTo;
  const options = startAfter === '' ? {} : { startAfter };
  let page = await store.list(bucket, commonPrefix, options);
  // An empty page need not be the last one.
  while (page.objects.length === 0 && page.next !== undefined)
    page = await store.list(bucket, commonPrefix, { ...options, continuation: page.next });
  const { objects, next } = page;
  return {
    keys: new Map(objects.map((object) => [object.key, object.etag])),
    upTo: next === undefined ? undefined : objects.at(-1)?.key,
  };
}

/** A key below `key` with little between: `startAfter` excludes the key itself. */
function justBefore(key: string): string {
  return Array.from(key).slice(0, -1).join('');
}
