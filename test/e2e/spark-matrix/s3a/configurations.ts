import fc from '../../../support/fast-check.js';
import { buckets, proxyLogin, secretKey, type Network } from './network.js';

export type Settings = Readonly<Record<string, string>>;

const common = 'fs.s3a.';
const own = (bucket: string): string => `fs.s3a.bucket.${bucket}.`;
const keys = (id: string): Settings => ({ 'access.key': id, 'secret.key': id && secretKey });
const merge = (parts: readonly Settings[]): Settings =>
  Object.fromEntries(parts.flatMap((part) => Object.entries(part)));
const under = (prefix: string, settings: Settings): Settings =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [prefix + name, value]));

/** Each list ends with the environment, so that no client asks a metadata service. */
function providers(...names: string[]): Settings {
  const classes = names.map((name) => `org.apache.hadoop.fs.s3a.${name}AWSCredentialsProvider`);
  return {
    'aws.credentials.provider': [
      ...classes,
      'com.amazonaws.auth.EnvironmentVariableCredentialsProvider',
    ].join(),
  };
}

/** What applies unless a configuration overrides it. */
export function defaults({ fronts }: Network): Settings {
  return under(common, {
    endpoint: fronts[0],
    'endpoint.region': 'us-east-1',
    'path.style.access': 'true',
    ...providers('Temporary', 'Simple'),
  });
}

/** Settings that the jar once read differently from S3A. */
export function regressions(network: Network, isSdk1: boolean): Settings[] {
  const role = {
    'aws.credentials.provider': 'org.apache.hadoop.fs.s3a.auth.AssumedRoleCredentialProvider',
    'assumed.role.arn': 'arn:aws:iam::123456789012:role/writer',
    'assumed.role.sts.endpoint': network.sts,
    'assumed.role.sts.endpoint.region': 'eu-north-1',
  };
  const proxy = { 'proxy.host': '127.0.0.1', 'proxy.port': network.proxyPort, ...proxyLogin };
  return [
    merge([
      under(common, { 'server-side-encryption-algorithm': 'SSE-KMS', 'encryption.key': 'team' }),
      under(common, { ...keys('common'), 'session.token': 'common' }),
      under(own('one'), { 'encryption.algorithm': '' }),
      under(own('two'), { ...keys('own'), ...providers('Simple') }),
      under(own('three'), { endpoint: network.blocked, ...proxy }),
    ]),
    merge([
      under(common, { 'encryption.key': 'team', ...keys('common') }),
      under(`stored.${common}`, { 'server-side-encryption-algorithm': 'SSE-KMS' }),
      under(own('one'), { 'server-side-encryption-algorithm': 'AES256', 'encryption.key': '' }),
      under(own('two'), { ...keys(''), 'server-side-encryption.key': '' }),
      // Later versions of S3A reject an STS endpoint that has a port.
      under(own('three'), isSdk1 ? role : { 'encryption.context': '' }),
      under(`stored.${common}`, isSdk1 ? {} : { 'encryption.context': 'team=common' }),
    ]),
  ];
}

/** Settings for all buckets and for each one: under current and deprecated names, empty, and in a keystore. */
export function generated({ fronts }: Network, isSdk1: boolean): fc.Arbitrary<Settings> {
  const each = (name: string, values: string[]): Settings[] => values.map((value) => ({ [name]: value }));
  const maybe = (prefixes: string[], choices: Settings[]): fc.Arbitrary<Settings> =>
    fc.option(
      fc
        .tuple(fc.constantFrom(...prefixes), fc.constantFrom(...choices))
        // A keystore cannot hold an empty value.
        .filter(([prefix, choice]) => !prefix.startsWith('stored.') || !Object.values(choice).includes(''))
        .map(([prefix, choice]) => under(prefix, choice)),
      { nil: {}, freq: 2 },
    );
  const level = (prefix: string, id: string): fc.Arbitrary<Settings>[] => {
    const secret = [prefix, prefix, `stored.${prefix}`, ...(prefix === common ? [] : [prefix + common])];
    const modes = ['', 'SSE-KMS', 'sse-kms ', 'AES256', ...(isSdk1 ? [] : ['DSSE-KMS'])];
    return [
      maybe(secret, each('encryption.algorithm', modes)),
      maybe(secret, each('server-side-encryption-algorithm', modes)),
      maybe(secret, each('encryption.key', ['', id])),
      maybe(secret, each('server-side-encryption.key', ['', `old-${id}`])),
      maybe(secret, each('encryption.context', isSdk1 ? [''] : ['', `team=${id}`])),
      maybe(secret, [keys(id), keys('')]),
      maybe(secret, each('session.token', ['', id])),
      maybe(
        [prefix],
        [providers('Simple'), providers('Simple', 'Temporary'), providers('Temporary', 'Simple')],
      ),
      maybe([prefix], each('acl.default', ['', 'BucketOwnerFullControl'])),
      maybe([prefix], each('endpoint', [...fronts, `https://${fronts[1]}/`])),
      maybe([prefix], each('endpoint.region', ['eu-west-1', 'us-west-2'])),
    ];
  };
  const levels = [level(common, 'common'), ...buckets.map((bucket) => level(own(bucket), 'own'))];
  return fc.noBias(fc.tuple(...levels.flat())).map(merge);
}
