import type { RootConfig } from '../config/config.js';
import { isDirectory } from '../config/destination/local-paths.js';
import { defaultStagingIn, keysAfterMove } from '../core/layout/staging-layout.js';
import { formatUri, isWithin, overlaps, type StoreUri } from '../core/uri.js';
import { isStoreError, type ObjectStore } from '../ports/object-store.js';
import { ancestorsOf, holdsObjects } from './search.js';

/** Bounds the memory of a daemon whose jobs write to ever new directories. */
const maxInspected = 10_000;

/** Notices that other writers of a directory may use another staging root, and so another commit queue. */
export class OtherStagings {
  readonly #inspected = new Set<string>();

  constructor(
    private readonly roots: readonly RootConfig[],
    private readonly stores: ReadonlyMap<string, ObjectStore>,
    /** Learns of each place that could not be listed. */
    private readonly onUnseen?: (staging: StoreUri) => void,
  ) {}

  /**
   * Also warns if job state is inside the table, as it must be if the table is all that the writer can reach.
   */
  async warningsForJob(destination: StoreUri): Promise<string[]> {
    const inside = this.roots.filter(
      ({ staging }) => destination.key !== '' && isWithin(destination, staging),
    );
    const toReaders = inside.map(
      ({ staging }) =>
        `Job state is kept inside the destination, in ${formatUri(staging)}. Polars does not skip hidden files, so ` +
        'give it a pattern such as **/*.parquet, or write to a subdirectory.',
    );
    return [...new Set(toReaders), ...(await this.warningsFor(destination))];
  }

  /**
   * Returns the warnings for a directory. Each place is inspected once, so later jobs cost no request.
   *
   * @param isThorough whether to inspect every level, which is free on a disk.
   */
  async warningsFor(directory: StoreUri, isThorough = directory.scheme === 'file'): Promise<string[]> {
    const root = this.roots.find(({ location }) => isWithin(location, directory));
    if (root === undefined) return [];
    const configured = this.roots
      .filter(({ location }) => overlaps(location, directory))
      .map(({ staging }) => staging)
      .filter((staging) => this.#isNew(root, staging));
    const levels = ancestorsOf(directory).map(defaultStagingIn);
    const candidates = (isThorough ? levels : likelyAmong(levels, root)).filter((staging) =>
      this.#isNew(root, staging),
    );
    const exist = await Promise.all(candidates.map((staging) => this.#exists(root, staging)));
    return [...configured, ...candidates.filter((_, index) => exist[index])].map(
      (other) =>
        `Jobs for ${formatUri(directory)} use the staging root ${formatUri(root.staging)}, but other writers there may use ` +
        `${formatUri(other)}. Their commits do not wait for each other, so overlapping overwrites can lose files. ` +
        `Give all writers of a table one staging root that they can all write to (docs/reference/staging.md). ${keysAfterMove}.`,
    );
  }

  #isNew(root: RootConfig, other: StoreUri): boolean {
    const { staging, formerStagings = [] } = root;
    const name = nameOf(root, other);
    if (this.#inspected.has(name) || [staging, ...formerStagings].some((own) => isWithin(other, own)))
      return false;
    if (this.#inspected.size === maxInspected) this.#inspected.clear();
    this.#inspected.add(name);
    return true;
  }

  async #exists(root: RootConfig, staging: StoreUri): Promise<boolean> {
    if (staging.scheme === 'file') return isDirectory(`/${staging.key}`);
    if (root.absentStagings?.some((absent) => isWithin(absent, staging)) === true) return false;
    const store = this.stores.get(root.store);
    try {
      return store !== undefined && (await holdsObjects(store, staging));
    } catch (error) {
      if (!isStoreError(error)) throw error;
      this.onUnseen?.(staging);
      // The next job looks again.
      if (!error.isAnswer) this.#inspected.delete(nameOf(root, staging));
      return false;
    }
  }
}

function nameOf({ index }: RootConfig, staging: StoreUri): string {
  return `${index} ${formatUri(staging)}`;
}

/**
 * The staging roots that a writer without a configuration would prefer to that of the root. The destination's
 * own is left out, because it would add a request to most jobs.
 */
function likelyAmong(levels: readonly StoreUri[], { staging }: RootConfig): StoreUri[] {
  const own = levels.findIndex((level) => isWithin(level, staging));
  return levels.slice(1, own === -1 ? undefined : own);
}
