import { expect, it } from 'vitest';
import { loadConfig } from '../../../src/config/load.js';

function storeBy(keys: Record<string, string>, uri = 'gs://lake/') {
  const own = Object.entries({ TYPE: 'gcs', ...keys }).map(
    ([name, text]) => [`COMMITBRIDGE_STORES_MAIN_${name}`, text] as const,
  );
  const env = { ...Object.fromEntries(own), COMMITBRIDGE_ROOTS: JSON.stringify([{ uri, store: 'main' }]) };
  return loadConfig({ env }).config.stores.get('main');
}

it('a GCS store needs no setting except its type, and accepts a KMS key without an encryption mode', () => {
  expect(storeBy({})).toMatchObject({ credentials: { kind: 'default-chain' } });
  expect(storeBy({ ENCRYPTION_KMS_KEY_ID: 'k' })).toMatchObject({ encryption: { kmsKeyId: 'k' } });
});

it('a GCS store rejects settings that it does not support', () => {
  expect(() => storeBy({ ACL: 'private' })).toThrow('stores.main.acl does not apply to stores of type gcs');
  expect(() => storeBy({ CREDENTIALS_PROFILE: 'p' })).toThrow(
    'stores.main.credentials.profile does not apply to',
  );
  expect(() => storeBy({ REQUESTER_PAYS: 'true' })).toThrow('needs stores.main.userProject');
  expect(() => storeBy({}, 's3a://lake/')).toThrow('must have the scheme gs');
  expect(() => storeBy({ TYPE: 's3', USER_PROJECT: 'p' }, 's3a://lake/')).toThrow(
    'applies only to stores of type gcs',
  );
});
