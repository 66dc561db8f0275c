import type { AppContext } from '../app/app.js';
import { toError } from '../app/support/store-errors.js';
import type { Config, RootConfig } from '../config/config.js';
import { formatUri, isWithin, overlaps, type StoreUri } from '../core/uri.js';
import type { Random } from '../ports/clock.js';
import type { Logger } from '../ports/logger.js';
import { noMetrics, type Metrics } from '../ports/metrics.js';
import { isStoreError, type ObjectStore } from '../ports/object-store.js';
import { searchStaging, type Found } from './search.js';
import { splitWarning, unreachableCommits } from './split-queues.js';

/** What this folder needs of the composition root. */
export type BuildStores = (deps: {
  config: Config;
  logger: Logger;
  metrics: Metrics;
  isReadOnly: true;
}) => Promise<{
  engine: AppContext;
  stores: ReadonlyMap<string, ObjectStore>;
  random: Random;
  close(): Promise<void>;
}>;

export interface ResolveOptions {
  readonly buildApp: BuildStores;
  readonly logger: Logger;
  /** The search starts here, and otherwise at the root. */
  readonly destination?: StoreUri | undefined;
  readonly isReadOnly?: boolean;
  /**
   * For `serve` and `check`, which must start while their store is down. They then guess the default
   * staging root.
   */
  readonly mustStart?: boolean;
}

const startDeadlineMs = 10_000;

/**
 * Returns the configuration with a staging root in place of each `staging: auto`. If the store refuses every
 * candidate, the default stays, and the first request of a job reports why.
 *
 * @throws CommitterError
 */
export async function resolveStagings(config: Config, options: ResolveOptions): Promise<Config> {
  const { buildApp, logger, destination, isReadOnly = false, mustStart = false } = options;
  const startOf = ({ location }: RootConfig): StoreUri =>
    destination !== undefined && isWithin(location, destination) ? destination : location;
  const hasChoice = (root: RootConfig): boolean => root.searchesStaging === true && startOf(root).key !== '';
  if (!config.roots.some(hasChoice)) return config;

  const app = await buildApp({ config, logger, metrics: noMetrics, isReadOnly: true });
  const call = mustStart ? { signal: AbortSignal.timeout(startDeadlineMs) } : {};
  const resolve = async (root: RootConfig): Promise<RootConfig> => {
    const store = app.stores.get(root.store);
    if (store === undefined || !hasChoice(root)) return root;
    try {
      const search = { store, random: app.random, isReadOnly, call };
      const found = await searchStaging(search, startOf(root));
      if (found === undefined) return root;
      if (found.splitsQueue === true)
        logger.warn('staging root needs attention', { why: splitWarning(found.directory) });
      for (const why of await unreachableCommits(search, found, startOf(root)))
        logger.warn('staging root needs attention', { why });
      // An engine without a destination may run for long, so it must look for other staging roots itself.
      return { ...withFound(root, found), absentStagings: destination === undefined ? [] : found.absent };
    } catch (error) {
      if (!isStoreError(error)) throw error;
      const isNeeded =
        destination === undefined ? config.roots.length === 1 : overlaps(root.location, destination);
      if (isNeeded && !mustStart) throw toError(error, formatUri(startOf(root)));
      logger.warn('search for a staging root failed: using the top of the bucket', { root: root.uri, error });
      return { ...root, isStagingGuessed: true };
    }
  };
  try {
    return { ...config, roots: await Promise.all(config.roots.map(resolve)) };
  } finally {
    await app.close();
  }
}

/**
 * Narrows the root to the staging root's directory. Otherwise a record that was written with rights on one
 * prefix could make a writer with wider rights delete files outside it.
 */
function withFound(root: RootConfig, { directory, staging, formerStagings }: Found): RootConfig {
  const stagings = { staging, ...(formerStagings && { formerStagings }) };
  if (isWithin(directory, root.location)) return { ...root, ...stagings };
  return { ...root, ...stagings, location: directory, uri: formatUri(directory) };
}
