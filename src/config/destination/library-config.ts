import { withCommandOptions } from '../command-options.js';
import type { Config } from '../config.js';
import type { Environment } from '../credentials.js';
import { loadConfig } from '../load.js';
import { envPrefix } from '../sources.js';
import type { StoreKeys } from './cloud-stores.js';
import { deriveKeys, type DerivedKeys } from './derive.js';
import type { Destination } from './destination.js';

export interface LibraryOptions {
  readonly store?: StoreKeys | undefined;
  readonly staging?: string | undefined;
  readonly isReader?: boolean;
}

/**
 * The configuration for a job of the Node or Python library that has no shared daemon.
 *
 * @throws ConfigError
 */
export function libraryConfig(
  destination: Destination,
  { store = {}, staging, isReader = false }: LibraryOptions,
  variables: Environment,
): { readonly config: Config; readonly derived: DerivedKeys } {
  // These variables configure daemons and commands. A program's jobs must not depend on them.
  const env = Object.fromEntries(Object.entries(variables).filter(([name]) => !name.startsWith(envPrefix)));
  const endpoint = typeof store['endpoint'] === 'string' ? store['endpoint'] : undefined;
  const credentials = (store['credentials'] ?? {}) as StoreKeys;
  const derived = deriveKeys(destination, env, {
    endpoint,
    credentials,
    staging,
    isWritten: !isReader,
    isReader,
  });
  const value = JSON.stringify({ ...store, endpoint: undefined });
  const flags = [{ path: 'stores.main', value, origin: 'option store' }];
  return {
    config: withCommandOptions(loadConfig({ env, derive: () => derived, flags }).config, {
      endpoint,
      staging,
    }),
    derived,
  };
}
