import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { Config } from '../../../src/config/config.js';
import { loadConfig } from '../../../src/config/load.js';

const directory = mkdtempSync(join(tmpdir(), 'commitbridge-'));
afterAll(() => rmSync(directory, { recursive: true }));

function load({ store = '', root = '', top = '' }, env: Record<string, string> = {}): Config {
  const file = join(directory, 'config.yaml');
  writeFileSync(
    file,
    `stores: { main: { type: s3, ${store} } }\nroots: [{ uri: 's3://b/', store: main, ${root} }]\n${top}`,
  );
  return loadConfig({ file, env }).config;
}

it.each([
  ['stores.main.endpoint (config.yaml line 1)', { store: 'endpoint: ' }],
  [
    'stores.main.encryption.kmsKeyId (config.yaml line 1)',
    { store: 'encryption: { mode: aws:kms, kmsKeyId: }' },
  ],
  ['stores.main.credentials (config.yaml line 1)', { store: 'credentials: ~' }],
  ['roots[0].staging (config.yaml line 2)', { root: 'staging: ' }],
  ['roots[0].allowedEncryption (config.yaml line 2)', { root: 'allowedEncryption: ' }],
  ['auth.tokensFile (config.yaml line 4)', { top: 'auth:\n  tokensFile:' }],
  ['tls.clientCa (config.yaml line 4)', { top: 'tls:\n  clientCa:' }],
])('%s is refused without a value', (subject, text) => {
  expect(() => load(text)).toThrow(`${subject} has no value`);
});

it('a key without a value is accepted if another source sets it', () => {
  const endpoint = 'https://store.example.com';
  const { stores } = load({ store: 'endpoint: ' }, { COMMITBRIDGE_STORES_MAIN_ENDPOINT: endpoint });
  expect(stores.get('main')?.endpoint).toBe(endpoint);
});
