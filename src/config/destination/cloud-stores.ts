import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { ossHostOf } from '../../core/bucket-name.js';
import { ConfigError } from '../config.js';
import type { Environment } from '../credentials.js';

/** Keys of `stores.NAME`. An undefined value keeps the default. */
export type StoreKeys = Readonly<Record<string, unknown>>;

/**
 * The store for a scheme, configured by the variables that the cloud's own tools read. The adapters find most
 * credentials themselves.
 */
export function cloudStoreOf(
  scheme: string,
  env: Environment,
  endpoint: string | undefined,
  ossHost = '',
  credentials: StoreKeys = {},
): StoreKeys {
  switch (scheme) {
    case 's3':
      return { type: 's3', endpoint: endpoint ?? awsEndpointOf(env) };
    case 'gs':
      return { type: 'gcs', endpoint, capabilities: { presign: hasSigningKey(credentials, env) } };
    case 'oss':
      return ossStoreOf(endpoint ?? ossEndpointOf(env, ossHost));
    default:
      return azureStoreOf(env, endpoint);
  }
}

/** The credentials of a user cannot sign URLs, and those of a machine often may not. */
function hasSigningKey({ accessKeyId, file }: StoreKeys, env: Environment): boolean {
  if (accessKeyId !== undefined) return true;
  const path = typeof file === 'string' ? file : firstOf(env, 'GOOGLE_APPLICATION_CREDENTIALS');
  try {
    return path !== undefined && /"type"\s*:\s*"service_account"/.test(readFileSync(path, 'utf8'));
  } catch {
    // The adapter reports a file that cannot be read.
    return false;
  }
}

export function azureAccountOf(env: Environment): string | undefined {
  return connectionStringOf(env).get('AccountName') ?? firstOf(env, 'AZURE_STORAGE_ACCOUNT_NAME');
}

/** The suffix of the account's host, which differs in Azure's national clouds. */
export function azureCloudOf(env: Environment): string {
  const fields = connectionStringOf(env);
  return (fields.has('BlobEndpoint') ? undefined : fields.get('EndpointSuffix')) ?? 'core.windows.net';
}

/** The variable does not apply to a destination whose URI names another region. */
function ossEndpointOf(env: Environment, ossHost: string): string | undefined {
  const endpoint = firstOf(env, 'OSS_ENDPOINT');
  const served = ossHostOf(`bucket.${endpoint?.replace(/^\w+:\/\/|\/$/g, '') ?? ''}`)?.region;
  const named = ossHostOf(ossHost)?.region;
  return served === undefined || named === undefined || served === named ? endpoint : undefined;
}

/** The variable that names the server of a scheme's buckets, if one is set. */
export function endpointVariableOf(scheme: string, env: Environment): string | undefined {
  const isIgnored = firstOf(env, 'AWS_IGNORE_CONFIGURED_ENDPOINT_URLS')?.toLowerCase() === 'true';
  const names = { s3: isIgnored ? [] : ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'], oss: ['OSS_ENDPOINT'] }[
    scheme
  ];
  return names?.find((name) => firstOf(env, name) !== undefined);
}

function awsEndpointOf(env: Environment): string | undefined {
  const name = endpointVariableOf('s3', env);
  return name && firstOf(env, name);
}

function ossStoreOf(given: string | undefined): StoreKeys {
  if (given === undefined) return { type: 'oss' };
  const endpoint = given.includes('://') ? given : `https://${given}`;
  const host = URL.canParse(endpoint) ? new URL(endpoint).hostname : '';
  return { type: 'oss', endpoint, pathStyle: isIP(host) === 4 };
}

function azureStoreOf(env: Environment, given: string | undefined): StoreKeys {
  const fields = connectionStringOf(env);
  if (fields.has('SharedAccessSignature')) {
    throw new ConfigError([
      'AZURE_STORAGE_CONNECTION_STRING has a SAS token, which is not supported: use an account key or Microsoft Entra ID.',
    ]);
  }
  const credentials = { accountKey: fields.get('AccountKey') ?? firstOf(env, 'AZURE_STORAGE_ACCOUNT_KEY') };
  const endpoint = given ?? fields.get('BlobEndpoint');
  if (endpoint === undefined || !URL.canParse(endpoint)) return { type: 'azure', credentials, endpoint };
  // The emulator has the account's name in the path.
  const { origin, pathname } = new URL(endpoint);
  return { type: 'azure', credentials, endpoint: origin, pathStyle: pathname !== '/' };
}

function connectionStringOf(env: Environment): ReadonlyMap<string, string> {
  const pairs = (env['AZURE_STORAGE_CONNECTION_STRING'] ?? '').matchAll(/([^;=\s]+)=([^;]+)/g);
  return new Map(Array.from(pairs, ([, name = '', value = '']) => [name, value.trim()]));
}

function firstOf(env: Environment, ...names: readonly string[]): string | undefined {
  return names.map((name) => env[name]?.trim() ?? '').find((value) => value !== '');
}
