import { mkdirSync } from 'node:fs';
import { ConfigError } from '../config.js';
import type { Environment } from '../credentials.js';
import { searchedStaging } from '../staging.js';
import { cloudStoreOf, type StoreKeys } from './cloud-stores.js';
import { chosenStaging, formatDestination, type Destination } from './destination.js';
import { chosenRootOf, localRootOf, readersRootOf, type LocalRoot, UnwritableError } from './local-root.js';

/** The keys `stores` and `roots` of a configuration. */
export interface DerivedKeys {
  readonly stores: { readonly main: StoreKeys };
  readonly roots: readonly [DerivedRoot];
}

interface DerivedRoot {
  readonly uri: string;
  readonly store: 'main';
  readonly staging: string;
  readonly formerStaging?: readonly string[];
}

export interface DeriveOptions {
  readonly endpoint?: string | undefined;
  /** The keys of `stores.main.credentials` that the user has set. */
  readonly credentials?: StoreKeys | undefined;
  /** The staging root that the user chose, written like a destination. */
  readonly staging?: string | undefined;
  /** A job is about to write a table at the location. */
  readonly isWritten?: boolean | undefined;
  /** The caller only lists files. It creates nothing, and needs no permission to write. */
  readonly isReader?: boolean | undefined;
  /**
   * Makes the location itself the root, and creates it on a disk. A daemon needs this, because its callers
   * may write anywhere below its root. Otherwise the root is the whole bucket or directory tree, and the
   * location need not exist.
   */
  readonly isExact?: boolean | undefined;
}

/**
 * Configures one store and one root for a location. Every entry point without a configuration comes here, so
 * they all share one commit queue for a table.
 *
 * @throws ConfigError
 */
export function deriveKeys(
  location: Destination,
  env: Environment,
  options: DeriveOptions = {},
): DerivedKeys {
  const { endpoint, isExact = false, isWritten = false, isReader = false } = options;
  const chosen = chosenStaging(options.staging, env);
  if (location.scheme !== 'file') {
    const uri = formatDestination(isExact ? location : { ...location, key: '' });
    return {
      stores: { main: cloudStoreOf(location.scheme, env, endpoint, location.ossHost, options.credentials) },
      roots: [
        {
          uri,
          store: 'main',
          staging: chosen === undefined ? searchedStaging : atEndpointOf(location, chosen),
        },
      ],
    };
  }
  const path = `/${location.key}`;
  if (endpoint !== undefined)
    throw new ConfigError([
      `An endpoint was given for the local directory ${path}: remove the endpoint, or use a store URI as the destination.`,
    ]);
  if (isReader) {
    const root = { ...spelled(readersRootOf(path, env)), ...(chosen !== undefined && { staging: chosen }) };
    return { stores: { main: { type: 'file' } }, roots: [{ ...root, store: 'main' }] };
  }
  try {
    const root =
      chosen === undefined
        ? spelled(localRootOf(path, env, isWritten))
        : { ...spelled(chosenRootOf(path, chosen.replace(/^file:\/\//, ''), env)), staging: chosen };
    if (isExact) mkdirSync(path, { recursive: true });
    return {
      stores: { main: { type: 'file' } },
      roots: [{ ...root, uri: isExact ? fileUri(path) : root.uri, store: 'main' }],
    };
  } catch (error) {
    if (error instanceof ConfigError) throw error;
    throw new UnwritableError([`Cannot write to ${path}: ${(error as Error).message}.`]);
  }
}

/**
 * An OSS store uses the internal endpoint only if all its URIs name it, so the staging root takes the
 * destination's.
 */
function atEndpointOf({ bucket, ossHost = bucket }: Destination, staging: string): string {
  return staging.replace(/^oss:\/\/[^/]+/, (start) => start + ossHost.slice(bucket.length));
}

function spelled({ root, staging, former }: LocalRoot): Omit<DerivedRoot, 'store'> {
  return { uri: fileUri(root), staging: fileUri(staging), formerStaging: former.map(fileUri) };
}

function fileUri(path: string): string {
  return `file://${path}`;
}
