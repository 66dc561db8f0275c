import { formatUri, type StoreUri } from '../uri.js';

/** Groups items by their directory, and finds the groups at or above another directory. */
export class ByDirectory<T> {
  readonly #groups = new Map<string, T[]>();
  /** A parent whose URI has another length cannot have a group, so its URI is never built or hashed. */
  readonly #lengths = new Set<number>();

  constructor(items: readonly T[], directoryOf: (item: T) => StoreUri) {
    for (const item of items) {
      const uri = formatUri(directoryOf(item));
      const group = this.#groups.get(uri) ?? [];
      group.push(item);
      this.#groups.set(uri, group);
      this.#lengths.add(uri.length);
    }
  }

  /** Returns the groups of a directory and of its parents, nearest first. */
  atOrAbove(directory: StoreUri): (readonly T[])[] {
    const uri = formatUri(directory);
    const top = formatUri({ ...directory, key: '' }).length;
    const ends = [];
    for (let end = uri.length; end > top; end = uri.lastIndexOf('/', end - 1)) ends.push(end);
    return [...ends, top]
      .filter((end) => this.#lengths.has(end))
      .map((end) => this.#groups.get(uri.slice(0, end)))
      .filter((group) => group !== undefined);
  }
}
