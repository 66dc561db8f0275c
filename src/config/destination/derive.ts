import { mkdirSync } from 'node:fs';
import { formatUri, type StoreUri } from '../../core/uri.js';
import { ConfigError } from '../config.js';
import type { Environment } from '../credentials.js';
import { cloudStoreOf, type StoreKeys } from './cloud-stores.js';
import { localRootOf } from './local-root.js';

/** The keys `stores` and `roots` of a configuration. */
export interface DerivedKeys {
  readonly stores: { readonly main: StoreKeys };
  readonly roots: readonly [{ readonly uri: string; readonly store: 'main'; readonly staging?: string }];
}

export interface DeriveOptions {
  readonly endpoint?: string | undefined;
  /**
   * Makes the location itself the root, and creates it on a disk. A daemon needs this, because its callers may write
   * anywhere below its root. Otherwise the root is the whole bucket or directory tree, and the location need not exist.
   */
  readonly isExact?: boolean | undefined;
}

/**
 * Configures one store and one root for a location. The staging root depends only on the bucket or the directory tree, so
 * all commands and libraries share one commit queue for a table.
 *
 * @throws ConfigError
 */
export function deriveKeys(location: StoreUri, env: Environment, options: DeriveOptions = {}): DerivedKeys {
  const { endpoint, isExact = false } = options;
  if (location.scheme !== 'file') {
    const uri = formatUri(isExact ? location : { ...location, key: '' });
    return {
      stores: { main: cloudStoreOf(location.scheme, env, endpoint) },
      roots: [{ uri, store: 'main' }],
    };
  }
  const path = `/${location.key}`;
  if (endpoint !== undefined)
    throw new ConfigError([
      `An endpoint was given for the local directory ${path}: remove the endpoint, or use a store URI as the destination.`,
    ]);
  try {
    const { root, staging } = localRootOf(path, env);
    if (isExact) mkdirSync(path, { recursive: true });
    return {
      stores: { main: { type: 'file' } },
      roots: [{ uri: `file://${isExact ? path : root}`, store: 'main', staging: `file://${staging}` }],
    };
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    throw new ConfigError([`Cannot write to ${path}: ${(error as Error).message}.`]);
  }
}
