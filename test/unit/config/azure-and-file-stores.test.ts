import { describe, expect, it } from 'vitest';
import { loadConfig } from '../../../src/config/load.js';
import { formatUri, parseUri, unfitKey } from '../../../src/core/uri.js';

function configBy(keys: Record<string, string>, ...uris: string[]) {
  const own = Object.entries(keys).map(([name, text]) => [`COMMITBRIDGE_STORES_MAIN_${name}`, text] as const);
  const roots = JSON.stringify(uris.map((uri) => ({ uri, store: 'main' })));
  return loadConfig({ env: { ...Object.fromEntries(own), COMMITBRIDGE_ROOTS: roots } }).config;
}

describe('azure', () => {
  const lake = 'abfss://lake@acme.dfs.core.windows.net';
  const storeBy = (keys = {}, uris = [lake]) =>
    configBy({ TYPE: 'azure', ...keys }, ...uris).stores.get('main');

  it('an Azure store derives its storage account and Azure cloud from the configured root URIs', () => {
    expect(storeBy({}, ['wasbs://lake@acme.blob.core.chinacloudapi.cn/t'])).toMatchObject({
      account: 'acme',
      endpoint: 'https://acme.blob.core.chinacloudapi.cn',
    });
  });

  it.each(['abfs://lake@acme.dfs', 'wasbs://lake@acme.blob', 'WASB://lake@ACME.blob'])(
    'an Azure URI that starts with %s is normalized to abfss',
    (start) => {
      expect(formatUri(parseUri(`${start}.core.windows.net/T/`, 'uri'))).toBe(`${lake}/T`);
    },
  );

  it('invalid Azure settings are rejected with an error that names the setting', () => {
    expect(() => storeBy({}, [lake, lake.replace('acme', 'other')])).toThrow(
      'configure a separate store for each account',
    );
    expect(() => storeBy({}, ['abfss://lake/t'])).toThrow('does not name an Azure container and account');
    expect(() => storeBy({ REGION: 'westeurope' })).toThrow(
      'stores.main.region does not apply to stores of type azure',
    );
    expect(() => storeBy({ CREDENTIALS_ACCOUNT_KEY: 'AccountName=a;AccountKey=b' })).toThrow(
      'not a connection string',
    );
    expect(() => storeBy({ ENDPOINT: 'http://127.0.0.1:1' })).toThrow('must be https');
  });

  it('blob names that Azure would silently alter are rejected', () => {
    const isFit = (key: string) => unfitKey(parseUri(`${lake}/${key}`, 'uri')) === undefined;
    expect(['c=Inc./a', 'a.', 'a\\b', '.a/b.c'].map(isFit)).toEqual([false, false, false, true]);
  });
});

describe('file', () => {
  it.each(['file:/data/lake', 'file:///data/lake/', 'FILE://localhost/data/lake'])(
    'a file store puts its default staging directory inside the root %s',
    (uri) => {
      const [root] = configBy({ TYPE: 'file' }, uri).roots;
      expect(formatUri(root!.staging)).toBe('file:///data/lake/.commitbridge/jobs');
    },
  );

  it('invalid settings of a file store are rejected with an error that names the setting', () => {
    expect(() => configBy({ TYPE: 'file' }, 'file://data/lake')).toThrow('three slashes');
    expect(() => configBy({ TYPE: 'file' }, 'file:///data/../etc')).toThrow('path segment');
    expect(() => configBy({ TYPE: 'file', STORAGE_CLASS: 'x' }, 'file:///a')).toThrow(
      'storageClass does not apply to',
    );
    expect(() => configBy({ TYPE: 's3', FSYNC: 'false' }, 's3://a')).toThrow(
      'fsync applies only to stores of type file',
    );
  });

  it('a file store rejects file names over 255 bytes and names reserved for checksum files', () => {
    expect(unfitKey(parseUri('file:///t/.a.crc', 'uri'))).toContain('checksum file');
    expect(unfitKey(parseUri(`file:///${'x'.repeat(255)}/a`, 'uri'))).toBeUndefined();
    expect(unfitKey(parseUri(`file:///${'é'.repeat(128)}/a`, 'uri'))).toContain('255 bytes');
  });
});
