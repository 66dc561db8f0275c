import { toError } from '../app/support/store-errors.js';
import type { RootConfig } from '../config/config.js';
import { CommitterError } from '../core/errors.js';
import { formatUri, type StoreUri } from '../core/uri.js';
import type { Random } from '../ports/clock.js';
import type { CallOptions, ObjectStore } from '../ports/object-store.js';
import { searchStaging } from './search.js';

/**
 * Repeats the searches that failed when the daemon started. A job in the wrong staging root would miss the
 * receipt of its key, and publish its rows again.
 */
export class GuessedStagings {
  readonly #unconfirmed: Map<string, RootConfig>;

  constructor(
    roots: readonly RootConfig[],
    private readonly stores: ReadonlyMap<string, ObjectStore>,
    private readonly random: Pick<Random, 'bytes'>,
  ) {
    const guessed = roots.filter(({ isStagingGuessed }) => isStagingGuessed === true);
    this.#unconfirmed = new Map(guessed.map((root) => [formatUri(root.location), root]));
  }

  /** @throws CommitterError if the search fails again, or finds another staging root. */
  async confirm(location: StoreUri, call: CallOptions = {}): Promise<void> {
    const uri = formatUri(location);
    const root = this.#unconfirmed.get(uri);
    const store = root && this.stores.get(root.store);
    if (root === undefined || store === undefined) return;
    const search = { store, random: this.random, isReadOnly: false, call };
    const found = await searchStaging(search, location).catch((error: unknown) => {
      throw toError(error, uri);
    });
    if (found !== undefined && found.staging.key !== root.staging.key) {
      throw new CommitterError(
        'UNSUPPORTED',
        `the staging root of ${uri} is ${formatUri(found.staging)}, but the daemon could not reach the store when it started, and uses ${formatUri(root.staging)}. Jobs and reads would miss the commits and idempotency keys of other writers. Restart the daemon`,
      );
    }
    this.#unconfirmed.delete(uri);
  }
}
