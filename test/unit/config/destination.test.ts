import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { deriveKeys } from '../../../src/config/destination/derive.js';
import { parseDestination, spellDestination } from '../../../src/config/destination/destination.js';
import { libraryConfig } from '../../../src/config/destination/library-config.js';
import { loadConfig } from '../../../src/config/load.js';
import { formatUri } from '../../../src/core/uri.js';
import { runInProcess } from '../../support/daemon/command.js';

type Variables = Record<string, string>;

function configOf(destination: string, env: Variables) {
  return loadConfig({ env, derive: () => deriveKeys(parseDestination(destination, env), env) }).config;
}

const { mistyped, accepted, uris, azureHosts } = JSON.parse(
  readFileSync(new URL('../../clients/plain-paths.json', import.meta.url), 'utf8'),
) as {
  mistyped: string[];
  accepted: string[];
  uris: Record<string, string>;
  azureHosts: Record<string, string>;
};

it.each(Object.entries(azureHosts))(
  'the connection string %s names %s, as in the Python package',
  (text, host) => {
    expect(parseDestination('az://c/t', { AZURE_STORAGE_CONNECTION_STRING: text }).bucket).toBe(`c@${host}`);
  },
);

it.each(Object.entries(uris))(
  '%s is sent to a shared daemon as %s, as by the Python package',
  (text, uri) => {
    const parsed = parseDestination(text, { AZURE_STORAGE_ACCOUNT_NAME: 'account' }, false);
    expect(spellDestination(parsed, text)).toBe(uri);
  },
);

it('parseDestination tells paths from mistyped URIs as the Python package does', () => {
  for (const path of mistyped) expect(() => parseDestination(path, {}), path).toThrow(/mistyped URI/);
  for (const path of accepted) expect(parseDestination(path, {}).scheme, path).toBe('file');
});

it('on Windows, a local destination is refused with advice to use WSL', () => {
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  onTestFinished(() => platform.mockRestore());
  expect(() => parseDestination('C:\\lake', {})).toThrow('Run the program in WSL');
});

describe('the configuration that is derived from a destination', () => {
  it.each<[string, Variables, string, object]>([
    [
      's3a://b/t/',
      { AWS_ENDPOINT_URL: 'http://other.test', AWS_ENDPOINT_URL_S3: 'http://s3.test' },
      's3://b',
      { type: 's3', endpoint: 'http://s3.test' },
    ],
    [
      'az://c/t',
      {
        AZURE_STORAGE_CONNECTION_STRING:
          'AccountName=acct;AccountKey=a2V5eQ==;EndpointSuffix=core.chinacloudapi.cn',
      },
      'abfss://c@acct.dfs.core.chinacloudapi.cn',
      { type: 'azure', endpoint: 'https://acct.blob.core.chinacloudapi.cn' },
    ],
    ['gcs://b/t', {}, 'gs://b', { type: 'gcs', capabilities: { presign: false } }],
    [
      'oss://b/t',
      {
        OSS_ENDPOINT: 'oss-cn-hangzhou.aliyuncs.com',
        OSS_ACCESS_KEY_ID: 'id',
        OSS_ACCESS_KEY_SECRET: 'secret',
      },
      'oss://b',
      { type: 'oss', region: 'cn-hangzhou', endpoint: 'https://oss-cn-hangzhou.aliyuncs.com' },
    ],
    [
      'az://c/t',
      {
        AZURE_STORAGE_CONNECTION_STRING:
          'AccountName=acct;AccountKey=a2V5eQ==;BlobEndpoint=http://azure.test/acct',
      },
      'abfss://c@acct.dfs.core.windows.net',
      { type: 'azure', endpoint: 'http://azure.test', pathStyle: true },
    ],
  ])(
    'the configuration derived from the destination %s uses that cloud’s environment variables and stages in the same bucket',
    (destination, env, root, store) => {
      const { stores, roots } = configOf(destination, env);
      expect(stores.get('main')).toMatchObject(store);
      expect(roots.map(({ uri, staging }) => [uri, formatUri(staging)])).toEqual([
        [root, `${root}/.commitbridge/jobs`],
      ]);
    },
  );

  it('a configuration environment variable overrides the settings derived from a destination URI', () => {
    const env = { AWS_ENDPOINT_URL: 'http://aws.test', COMMITBRIDGE_STORES_MAIN_ENDPOINT: 'http://own.test' };
    expect(configOf('s3://b', env).stores.get('main')?.endpoint).toBe('http://own.test');
  });

  it.each<[string, RegExp]>([
    ['', /is empty/],
    ['hdfs://host/t', /Cannot use/],
    ...['s3:/b/t', 's3//b/t', 's3;//b/t', ' s3://b/t', '"s3://b/t"'].map((text): [string, RegExp] => [
      text,
      /mistyped URI/,
    ]),
    ...['hdfs:/t', 'dbfs:/mnt/t', 'file:lake/t'].map((text): [string, RegExp] => [text, /mistyped URI/]),
    ['s3://b/../t', /path segment/],
    ['s3://b/caf\ufffd', /not UTF-8/],
  ])('no configuration is derived from the invalid destination %j', (destination, message) => {
    expect(() => parseDestination(destination, {})).toThrow(message);
  });

  it.each(['./hdfs:/t', 'run-12:30/t'])('the destination %j is a local directory', (destination) => {
    expect(parseDestination(destination, {}).scheme).toBe('file');
  });
});

it.each([
  ['service_account', true],
  ['authorized_user', false],
])('gs:// with Google credentials of the type %s signs requests: %s', async (type, presign) => {
  const directory = mkdtempSync(join(tmpdir(), 'commitbridge-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'key.json');
  writeFileSync(file, JSON.stringify({ type }, null, 2));
  for (const variable of ['GOOGLE_APPLICATION_CREDENTIALS', 'COMMITBRIDGE_STORES_MAIN_CREDENTIALS_FILE']) {
    const { stdout } = await runInProcess(['serve', 'gs://b', '--print-config'], { [variable]: file });
    expect(stdout).toContain(`stores.main.capabilities.presign: ${presign}`);
  }
  const { config } = libraryConfig(
    parseDestination('gs://b/t', {}),
    { store: { credentials: { file } } },
    {},
  );
  expect(config.stores.get('main')?.capabilities.presign).toBe(presign);
});
