import { CommitterError } from '../errors.js';
import { uriOf } from '../records/attempt-record.js';
import type { StoreUri } from '../uri.js';
import { sortUtf8 } from '../text/utf8.js';

/**
 * Detects two kinds of clash between output keys. If two files have the same key, the last Complete would
 * silently overwrite the other file. If one file's key is a parent directory of another's, an object store
 * could hold both, but a file system cannot, and Hadoop readers would never find the nested file.
 */
export class KeyClash {
  /**
   * A stack of the last key added and the earlier keys that are prefixes of it. Keys arrive sorted, so once a
   * key does not start with an entry, no later key will, and the entry can be dropped.
   */
  readonly #prefixes: string[] = [];

  constructor(private readonly place: { readonly scheme: string; readonly bucket: string }) {}

  /**
   * Call this with every output key of the bucket, in listing order.
   *
   * @throws CommitterError DUPLICATE_KEY
   */
  add(key: string): void {
    let last = this.#prefixes.at(-1);
    while (last !== undefined && !key.startsWith(last)) {
      this.#prefixes.pop();
      last = this.#prefixes.at(-1);
    }
    if (last === key) {
      throw new CommitterError(
        'DUPLICATE_KEY',
        `two committed files have the final key ${this.#uri(key)}: give each task's files unique names`,
      );
    }
    // Checking `last` is enough. A shorter prefix that is a parent directory of this key would also be a
    // parent directory of `last`, so adding `last` would already have thrown.
    if (last !== undefined && key[last.length] === '/') {
      throw new CommitterError(
        'DUPLICATE_KEY',
        `${this.#uri(last)} is a committed file, but it is also a directory in the path of the committed file ${this.#uri(key)}. Readers would not find the nested file: rename one of them`,
      );
    }
    this.#prefixes.push(key);
  }

  #uri(key: string): string {
    return uriOf({ ...this.place, key });
  }
}

/**
 * Checks for key clashes among files that fit in memory, such as the files of one task attempt.
 *
 * @throws CommitterError DUPLICATE_KEY
 */
export function refuseDuplicateKeys(files: Iterable<StoreUri>): void {
  const byBucket = new Map<string, StoreUri[]>();
  for (const file of files) {
    const name = `${file.scheme} ${file.bucket}`;
    const found = byBucket.get(name);
    if (found === undefined) byBucket.set(name, [file]);
    else found.push(file);
  }
  for (const [first, ...others] of byBucket.values()) {
    if (first === undefined) continue;
    const clash = new KeyClash(first);
    const keys = [first, ...others].map(({ key }) => key);
    for (const key of sortUtf8(keys)) clash.add(key);
  }
}
