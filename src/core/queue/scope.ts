import { formatUri, parentKey, type StoreUri } from '../uri.js';

/** A directory in which a commit publishes or deletes files. */
export interface ScopeDirectory {
  readonly uri: StoreUri;
  /** If set, subdirectories are not included. */
  readonly isShallow: boolean;
}

/** Keeps a ticket small however many partitions its job writes. */
const maxDirectories = 1_000;

/**
 * The directories that a commit touches. If there are too many, the deepest are replaced by their parents, so
 * a scope may cover more than the commit touches but never less.
 */
export class Scope implements Iterable<ScopeDirectory> {
  readonly #directories = new Map<string, ScopeDirectory>();
  /** Only a parent whose key has one of these lengths can be a directory with its subdirectories. */
  readonly #treeLengths = new Set<number>();

  constructor(directories: Iterable<ScopeDirectory> = []) {
    for (const directory of directories) this.add(directory);
  }

  [Symbol.iterator](): Iterator<ScopeDirectory> {
    return this.#directories.values();
  }

  add({ uri, isShallow }: ScopeDirectory): void {
    if (this.#includes({ uri, isShallow })) return;
    this.#directories.set(formatUri(uri), { uri, isShallow });
    if (!isShallow) this.#treeLengths.add(uri.key.length);
    if (this.#directories.size > maxDirectories) this.#mergeDeepest();
  }

  covers(other: Scope): boolean {
    return [...other].every((directory) => this.#includes(directory));
  }

  overlaps(other: Scope): boolean {
    const reaches = (a: Scope, b: Scope): boolean =>
      [...b].some(({ uri }) => a.#includes({ uri, isShallow: true }));
    return reaches(this, other) || reaches(other, this);
  }

  #includes({ uri, isShallow }: ScopeDirectory): boolean {
    if (isShallow && this.#directories.has(formatUri(uri))) return true;
    for (let { key } = uri; ; key = parentKey(key)) {
      const found = this.#treeLengths.has(key.length) && this.#directories.get(formatUri({ ...uri, key }));
      if (found !== false && found?.isShallow === false) return true;
      if (key === '') return false;
    }
  }

  /** Cuts the directories to the greatest depth at which they are few enough. */
  #mergeDeepest(): void {
    const all = Array.from(this, ({ uri }) => ({ uri, names: uri.key === '' ? [] : uri.key.split('/') }));
    const cut = ({ uri, names }: (typeof all)[number], depth: number): StoreUri => ({
      ...uri,
      key: names.slice(0, depth).join('/'),
    });
    // A binary search, because deep paths may first meet hundreds of levels further up.
    let [depth, tooDeep] = [0, Math.max(...all.map(({ names }) => names.length))];
    while (tooDeep - depth > 1) {
      const middle = (depth + tooDeep) >> 1;
      if (new Set(all.map((each) => formatUri(cut(each, middle)))).size > maxDirectories) tooDeep = middle;
      else depth = middle;
    }
    const merged = all.filter(({ names }) => names.length > depth);
    for (const { uri } of merged) this.#directories.delete(formatUri(uri));
    for (const each of merged) this.add({ uri: cut(each, depth), isShallow: false });
  }
}
