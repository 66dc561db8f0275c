import { commonPrefixOf } from '../text/common-prefix.js';
import type { StoreUri } from '../uri.js';

/**
 * Up to this many directories that are not partitions are taken for separate tables, with others between
 * them.
 */
const maxTables = 8;

export function keyPrefixOf({ key }: StoreUri): string {
  return key === '' ? '' : `${key}/`;
}

/**
 * Groups the directories of one root that are probably neighbours in a listing, such as a table's partitions.
 */
export function groupDirectories(directories: readonly StoreUri[]): StoreUri[][] {
  const tables = new Map<string, StoreUri[]>();
  for (const directory of directories) {
    const table = directory.key.slice(0, directory.key.indexOf('=') + 1);
    if (tables.get(table)?.push(directory) === undefined) tables.set(table, [directory]);
  }
  return [...tables].flatMap(([table, group]) =>
    // A disk reads each directory anyway, and would not follow a partition that is a symbolic link.
    group[0]?.scheme === 'file' || (table === '' && group.length <= maxTables)
      ? group.map((directory) => [directory])
      : [group],
  );
}

/** A flat listing of up to this many keys takes only a few requests. */
const smallListing = 4_000;

/**
 * Whether the rest of a flat listing is faster by directory. Pages come one after the other, whereas
 * directories are listed concurrently. Small directories would cost too many requests.
 */
function isWorthSplitting(keys: number, directories: number): boolean {
  return keys >= smallListing && keys >= 100 * directories;
}

/**
 * Follows one flat listing through a group. It relies only on the keys of a directory being listed together.
 */
export class GroupListing {
  readonly prefix: string;
  readonly #unseen: Map<string, StoreUri>;
  #current: string | undefined;
  /** The directory of the last key that was kept. */
  directory: StoreUri | undefined;
  readonly #kept = { keys: 0, directories: 0 };
  /** How many more keys of other directories are worth passing. */
  #allowance: number;

  /** @param group directories of which none contains another */
  constructor(group: readonly StoreUri[]) {
    this.#unseen = new Map(group.map((directory) => [keyPrefixOf(directory), directory]));
    this.prefix = [...this.#unseen.keys()].reduce((a, b) => commonPrefixOf(a, b));
    this.#allowance = 1_000 * Math.floor(Math.sqrt(group.length));
  }

  /** Takes the next key. After `stop`, only the directories in {@link unseen} still need a listing. */
  next(key: string): 'keep' | 'skip' | 'stop' {
    const kept = this.#kept;
    if (this.#current !== undefined && key.startsWith(this.#current)) {
      kept.keys++;
      return 'keep';
    }
    if (isWorthSplitting(kept.keys, kept.directories)) return 'stop';
    for (let end = key.indexOf('/') + 1; end > 0; end = key.indexOf('/', end) + 1) {
      const directory = this.#unseen.get(key.slice(0, end));
      if (!this.#unseen.delete(key.slice(0, end))) continue;
      this.directory = directory;
      this.#current = key.slice(0, end);
      kept.keys++;
      kept.directories++;
      return 'keep';
    }
    return this.#unseen.size === 0 || --this.#allowance === 0 ? 'stop' : 'skip';
  }

  get unseen(): StoreUri[] {
    return [...this.#unseen.values()];
  }
}

/** Follows the flat listing of one directory, and stops it if its subdirectories are large. */
export class TreeListing {
  /** The files and subdirectories directly below the prefix that are completely listed after a stop. */
  readonly seen = new Set<string>();
  #keys = 0;
  #staysFlat = false;

  constructor(private readonly prefix: string) {}

  next(key: string): 'keep' | 'stop' {
    if (this.#staysFlat) return 'keep';
    const entry = this.entryOf(key);
    if (!this.seen.has(entry)) {
      if (isWorthSplitting(this.#keys, this.seen.size)) return 'stop';
      this.#staysFlat = this.#keys >= smallListing;
      this.seen.add(entry);
    }
    this.#keys++;
    return 'keep';
  }

  entryOf(key: string): string {
    return key.slice(0, key.indexOf('/', this.prefix.length) + 1 || undefined);
  }
}

/** Notices that a flat listing has run into a large hidden directory, such as a stream's checkpoints. */
export class HiddenRun {
  #directory: string | undefined;
  #keys = 0;

  /** Takes the hidden directory above the next key. Half a page suffices, so that no second page is read. */
  isLong(directory: string | undefined): boolean {
    this.#keys = directory === this.#directory ? this.#keys + 1 : 1;
    this.#directory = directory;
    return directory !== undefined && this.#keys >= 500;
  }
}
