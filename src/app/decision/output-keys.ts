import { KeyClash } from '../../core/destination/key-clash.js';
import type { StoreUri } from '../../core/uri.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import type { Roots } from '../records/roots.js';
import { SortedKeys } from './sorted-keys.js';

/** Final keys in one bucket of one store. */
export interface KeysOfBucket {
  readonly store: FencedStore;
  readonly scheme: string;
  readonly bucket: string;
  readonly keys: SortedKeys;
}

export interface BlockOfKeys {
  readonly scheme: string;
  readonly bucket: string;
  readonly keys: readonly string[];
}

/** The final keys of all files of a job. */
export class OutputKeys {
  /** An array is fast enough, because few jobs write to more than one bucket. */
  readonly #buckets: KeysOfBucket[] = [];

  constructor(private readonly roots: Pick<Roots, 'storeOf'>) {}

  get buckets(): readonly KeysOfBucket[] {
    return this.#buckets;
  }

  add(file: StoreUri): void {
    const { scheme, bucket, key } = file;
    // Two stores may have buckets with the same name.
    const store = this.roots.storeOf(file);
    let found = this.#buckets.find(
      (each) => each.bucket === bucket && each.scheme === scheme && each.store === store,
    );
    if (found === undefined) this.#buckets.push((found = { store, scheme, bucket, keys: new SortedKeys() }));
    found.keys.add(key);
  }

  /** Frees the memory of all keys. */
  clear(): void {
    this.#buckets.length = 0;
  }

  /** Waits for {@link SortedKeys.settled} of every bucket. */
  async settled(): Promise<void> {
    for (const { keys } of this.#buckets) await keys.settled();
  }

  /** Yields the keys bucket by bucket, each in listing order. */
  async *blocks(): AsyncGenerator<BlockOfKeys> {
    for (const { scheme, bucket, keys } of this.#buckets)
      for await (const block of keys.blocks()) yield { scheme, bucket, keys: block };
  }

  /** @throws CommitterError DUPLICATE_KEY */
  async refuseClashes(): Promise<void> {
    const places = new Map<string, Omit<KeysOfBucket, 'store'>>();
    for (const each of this.#buckets) {
      const name = `${each.scheme} ${each.bucket}`;
      const other = places.get(name);
      // A nested root may use another store. Readers still see one directory tree, so check the keys together.
      places.set(name, other === undefined ? each : { ...each, keys: await merged(other.keys, each.keys) });
    }
    for (const { scheme, bucket, keys } of places.values()) {
      const clash = new KeyClash({ scheme, bucket });
      for await (const block of keys.blocks()) for (const key of block) clash.add(key);
    }
  }
}

async function merged(...all: readonly SortedKeys[]): Promise<SortedKeys> {
  const sorted = new SortedKeys();
  for (const keys of all) {
    for await (const block of keys.blocks()) {
      for (const key of block) sorted.add(key);
      await sorted.settled();
    }
  }
  return sorted;
}
