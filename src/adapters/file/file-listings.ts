import { readdir } from 'node:fs/promises';
import { LRUCache } from 'lru-cache';
import { metadataDirectory, uploadsDirectory } from '../../core/layout/staging-layout.js';
import { joinKey, parentKey } from '../../core/uri.js';
import { compareUtf8 } from '../../core/text/utf8.js';
import type { ListedObject, ListPageOptions, ObjectPage } from '../../ports/object-store.js';
import { decodeContinuation, encodeContinuation } from '../requests/continuation.js';
import { headFromStats } from './disk.js';
import { hasCode, ifThere, refusal } from './file-errors.js';
import type { FileTree } from './file-tree.js';
import { statOf } from './files.js';

/** Yields the keys of a listing in order. The keys of directories end with a slash. */
type Walk = AsyncGenerator<string, undefined>;

interface Wanted {
  readonly prefix: string;
  readonly after: string;
  readonly isShallow: boolean;
  readonly directories: boolean;
}

const maxPaused = 8;

/** Lists a directory tree in the same order and with the same paging as S3. */
export class FileListings {
  /**
   * Paused directory walks by continuation token, so that a large directory is not read and sorted again for
   * each page.
   */
  readonly #paused = new LRUCache<string, { readonly walk: Walk; readonly next: string }>({ max: maxPaused });
  /** The adapter's internal directories. A listing enters one only if its prefix names that directory. */
  readonly #skipped: ReadonlySet<string>;
  #pages = 0;

  constructor(private readonly tree: FileTree) {
    const own = [uploadsDirectory, metadataDirectory];
    this.#skipped = new Set(tree.places.stagings.flatMap(({ key }) => own.map((name) => `${key}/${name}/`)));
  }

  async list(bucket: string, prefix: string, page: ListPageOptions): Promise<ObjectPage> {
    const { maxKeys = 1_000, startAfter = '', continuation = '', delimiter } = page;
    await this.tree.enter({ bucket, key: prefix });
    const [after = startAfter] = continuation === '' ? [] : decodeContinuation(continuation);
    const paused = this.#paused.get(continuation);
    this.#paused.delete(continuation);
    const isShallow = delimiter !== undefined;
    const directories = page.directories === true && !isShallow;
    const walk = paused?.walk ?? this.#walk(parentKey(prefix), { prefix, after, isShallow, directories });
    const keys: string[] = [];
    let next = paused?.next ?? (await walk.next()).value;
    for (; next !== undefined && keys.length < maxKeys; next = (await walk.next()).value) keys.push(next);
    const isPrefix = (key: string): boolean => isShallow && key.endsWith('/');
    const objects = await Promise.all(keys.filter((key) => !isPrefix(key)).map((key) => this.#listed(key)));
    return {
      objects: objects.flat(),
      prefixes: keys.filter(isPrefix),
      ...(next !== undefined && { next: this.#pause(walk, next, keys.at(-1) ?? after) }),
    };
  }

  #pause(walk: Walk, next: string, last: string): string {
    const continuation = encodeContinuation([last, String(this.#pages++)]);
    this.#paused.set(continuation, { walk, next });
    return continuation;
  }

  async *#walk(directory: string, wanted: Wanted): Walk {
    const { prefix, after, isShallow, directories } = wanted;
    const own = `${directory}/`;
    if (directories && directory !== '' && own.startsWith(prefix) && compareUtf8(own, after) > 0) yield own;
    const keys = (await this.#keysIn(directory)).filter(
      (key) => key.startsWith(prefix) && !this.#skipped.has(key),
    );
    for (const key of keys.sort(compareUtf8)) {
      // Fail on a file name that is not UTF-8. Skipping the file would let an overwrite silently leave it in
      // place.
      if (key.includes('\ufffd') && (await statOf(this.tree.pathOf(key))) === undefined)
        throw refusal('EILSEQ', `the name of ${this.tree.pathOf(key)} is not UTF-8`);
      const isAfter = compareUtf8(key, after) > 0;
      if (isShallow || !key.endsWith('/')) {
        if (isAfter) yield key;
      } else if (isAfter || after.startsWith(key)) yield* this.#walk(key.slice(0, -1), wanted);
    }
  }

  async #keysIn(directory: string): Promise<string[]> {
    try {
      const entries = (await ifThere(readdir(this.tree.pathOf(directory), { withFileTypes: true }))) ?? [];
      return entries.map((entry) => joinKey(directory, entry.name) + (entry.isDirectory() ? '/' : ''));
    } catch (error) {
      // Only the root user can read lost+found, which exists at the top of a mount.
      if (hasCode(error, 'EACCES') && directory.endsWith('/lost+found')) return [];
      throw error;
    }
  }

  async #listed(key: string): Promise<ListedObject[]> {
    const stats = await statOf(this.tree.pathOf(key));
    if (stats === undefined) return [];
    return [{ key, ...headFromStats(stats), ...(stats.isSymbolicLink() && { isLink: true }) }];
  }
}
