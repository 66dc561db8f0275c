import { compareUtf8 } from '../../../src/core/text/utf8.js';

/** An entry of a listing: either one name, or a common prefix for all names that share it up to the delimiter. */
export type PageItem<V> = { name: string; value: V } | { commonPrefix: string };

export interface PageRequest<V> {
  prefix: string;
  delimiter: string;
  /** Where the previous page ended. Earlier names are omitted, and so are names with this common prefix. */
  after: string;
  /** Omits additional names that `after` does not exclude. */
  skip: (name: string, value: V) => boolean;
  limit: number;
}

/**
 * Returns one page in name order, and whether more entries follow. `walk` iterates over the entries from a given name.
 */
export function pageOf<V>(
  walk: (from: string) => Iterable<readonly [name: string, value: V]>,
  { prefix, delimiter, after, skip, limit }: PageRequest<V>,
): { items: PageItem<V>[]; truncated: boolean } {
  const items: PageItem<V>[] = [];
  let folded = after; // the last common prefix that was listed
  // Restart the walk after each common prefix, so that a page costs time for its entries, not for the names that they
  // cover.
  let from: string | undefined = compareUtf8(after, prefix) > 0 ? after : prefix;
  while (from !== undefined) {
    const start: string = from;
    from = undefined;
    for (const [name, value] of walk(start)) {
      if (!name.startsWith(prefix)) break;
      if (skip(name, value)) continue;
      const common = commonPrefixOf(name, prefix, delimiter);
      if (common !== undefined && common === folded) {
        const past = pastAll(common);
        if (compareUtf8(name, past) >= 0) continue;
        from = past;
        break;
      }
      if (items.length === limit) return { items, truncated: true };
      if (common === undefined) items.push({ name, value });
      else {
        items.push({ commonPrefix: common });
        folded = common;
      }
    }
  }
  return { items, truncated: false };
}

function commonPrefixOf(name: string, prefix: string, delimiter: string): string | undefined {
  if (delimiter === '') return undefined;
  const index = name.indexOf(delimiter, prefix.length);
  return index < 0 ? undefined : name.slice(0, index + delimiter.length);
}

/** Returns a string that sorts after every name with this prefix, unless the name continues with U+10FFFF. */
function pastAll(prefix: string): string {
  return `${prefix}\u{10ffff}`;
}
