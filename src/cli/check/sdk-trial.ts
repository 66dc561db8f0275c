import type { Config, RootConfig } from '../../config/config.js';
import { canUseSdk } from '../../config/stores/stores.js';
import { subjectOf, type Finding } from './findings.js';

export interface SdkTrial {
  readonly config: Config;
  /** The finding to report if the root passes with that configuration. */
  readonly advice: Finding;
}

/** Switches a root's stores to the official SDK. Returns `undefined` if no store can be switched. */
export function sdkTrial(config: Config, root: RootConfig): SdkTrial | undefined {
  const stores = new Map(config.stores);
  const keys: string[] = [];
  for (const [name, store] of config.stores) {
    if (name !== root.store && name !== root.stagingStore) continue;
    if ((store.type !== 's3' && store.type !== 'oss') || store.client === 'sdk' || !canUseSdk(store))
      continue;
    stores.set(name, { ...store, client: 'sdk' });
    keys.push(`stores.${name}.client`);
  }
  if (keys.length === 0) return undefined;
  const message = `the checks fail with the built-in client, but pass with the official SDK: set ${keys.join(' and ')} to sdk.`;
  return {
    config: { ...config, stores },
    advice: { subject: subjectOf(root), check: 'official SDK', status: 'warn', message },
  };
}
