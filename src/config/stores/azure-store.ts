import { azureHostOf } from '../../core/bucket-name.js';
import type { AzureStoreConfig, CommonStoreConfig } from '../config.js';
import { refuseOtherKeys } from './other-keys.js';
import type { SchemaValues } from '../schema.js';

const ownKeys = ['endpoint', 'pathStyle', 'caFile', 'proxy', 'storageClass', 'credentials.accountKey'];

/** Validates the keys of an Azure store. The storage account is taken from the URIs of the store's roots. */
export function azureStoreOf(
  common: CommonStoreConfig,
  store: SchemaValues['stores'][string],
  uris: readonly string[],
  problems: string[],
): AzureStoreConfig {
  const path = `stores.${common.name}`;
  refuseOtherKeys(path, store, ownKeys, problems);
  const hosts = uris.flatMap((uri) => azureHostOf(uri.split('/')[2] ?? '') ?? []);
  const names = new Set(hosts.map(({ account, cloud }) => `${account}.blob.${cloud}`));
  if (names.size > 1)
    problems.push(
      `${path} can serve only one account, but its roots name ${[...names].join(', ')}: configure a separate store for each account.`,
    );
  if (uris.length === 0)
    problems.push(
      `${path} is not used by any root. Add one, because the account name is taken from the root's URI.`,
    );
  const [host = ''] = names;
  const { endpoint = `https://${host}`, pathStyle = false } = store;
  const { accountKey } = store.credentials;
  if (accountKey !== undefined && !/^[A-Za-z0-9+/]+={0,2}$/.test(accountKey.reveal()))
    problems.push(
      `${path}.credentials.accountKey must be the account key in base64, not a connection string or a SAS token.`,
    );
  if (accountKey === undefined && /^http:/i.test(endpoint))
    problems.push(
      `${path}.endpoint must be https to use Microsoft Entra ID tokens. For http, set ${path}.credentials.accountKey.`,
    );
  return { ...common, type: 'azure', account: hosts[0]?.account ?? '', endpoint, pathStyle, accountKey };
}
