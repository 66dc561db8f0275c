import { formatUri, isWithin, parentKey, type StoreUri } from '../uri.js';
import { isDataFile } from './data-objects.js';
import { directoriesAbove, isPartitionName } from './directories.js';

/** Tells which partitions had rows before a commit, and which have rows after it. */
export class PartitionRows {
  readonly #listed: ReadonlySet<string>;
  readonly #losing = new Map<string, StoreUri>();
  /** These two sets have the URIs of directories with all their parents. */
  readonly #before = new Set<string>();
  readonly #after = new Set<string>();

  /** @param listed are partitions even if their names are not of the form `name=value`. */
  constructor(
    private readonly destination: StoreUri,
    listed: readonly { readonly uri: StoreUri }[],
  ) {
    this.#listed = new Set(listed.map(({ uri }) => formatUri(uri)));
  }

  /** Adds an existing file of a directory that the commit replaces. */
  addOld(file: StoreUri): void {
    const partition = this.#partitionOf(file);
    if (partition === undefined) return;
    this.#losing.set(formatUri(partition), partition);
    addWithParents(this.#before, partition);
  }

  /** Adds a file that the commit publishes or keeps. */
  addNew(file: StoreUri): void {
    const partition = this.#partitionOf(file);
    if (partition !== undefined) addWithParents(this.#after, partition);
  }

  get hasOldRows(): boolean {
    return this.#losing.size > 0;
  }

  /** The partitions that lose their rows and get none. */
  get emptied(): StoreUri[] {
    return [...this.#losing].flatMap(([name, partition]) => (this.#after.has(name) ? [] : [partition]));
  }

  hasOldOrNewRows(partition: StoreUri): boolean {
    return this.#before.has(formatUri(partition)) || this.#after.has(formatUri(partition));
  }

  isPartition(directory: StoreUri): boolean {
    return this.#partitionOf({ ...directory, key: `${directory.key}/file` })?.key === directory.key;
  }

  /** The innermost partition above a data file. The destination itself does not count as one. */
  #partitionOf(file: StoreUri): StoreUri | undefined {
    const { destination } = this;
    const { scheme, bucket } = file;
    const isInside = isWithin(destination, file);
    for (const key of directoriesAbove(file.key, isInside ? destination.key : '')) {
      const directory = { scheme, bucket, key };
      if (isPartitionName(key) || this.#listed.has(formatUri(directory)))
        return isDataFile(isInside ? destination.key : key, file.key) ? directory : undefined;
    }
    return undefined;
  }
}

function addWithParents(uris: Set<string>, directory: StoreUri): void {
  for (let { key } = directory; key !== ''; key = parentKey(key)) {
    const uri = formatUri({ ...directory, key });
    if (uris.has(uri)) return;
    uris.add(uri);
  }
}
