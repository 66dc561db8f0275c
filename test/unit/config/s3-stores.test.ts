import { describe, expect, it } from 'vitest';
import type { S3StoreConfig } from '../../../src/config/config.js';
import { loadConfig } from '../../../src/config/load.js';

type Environment = Readonly<Record<string, string>>;

function storeBy(env: Environment, uri = 's3a://lake/tables') {
  const roots = JSON.stringify([{ uri, store: 'main' }]);
  const own = { COMMITBRIDGE_STORES_MAIN_TYPE: 's3', COMMITBRIDGE_ROOTS: roots };
  return loadConfig({ env: { ...own, ...env } }).config.stores.get('main') as S3StoreConfig | undefined;
}

const credentials = 'COMMITBRIDGE_STORES_MAIN_CREDENTIALS_';

describe('a role to assume', () => {
  it('an S3 store assumes its IAM role with the default credential chain if no access keys are set', () => {
    const roleArn = 'arn:aws:iam::1:role/r';
    expect(storeBy({ [`${credentials}STS_ROLE_ARN`]: roleArn })).toMatchObject({
      credentials: { kind: 'default-chain' },
      role: { roleArn, sessionName: 'commitbridge', durationMs: 3_600_000 },
    });
    expect(storeBy({})).toMatchObject({ role: undefined });
  });

  it('an S3 store rejects the instanceRole setting, which is only for OSS', () => {
    expect(() => storeBy({ [`${credentials}INSTANCE_ROLE`]: 'r' })).toThrow(
      /instanceRole applies only to stores of type oss/,
    );
  });
});

describe('credentials.profile', () => {
  it('credentials.profile selects a profile in credentials.file or in the shared AWS files', () => {
    const profile = { [`${credentials}PROFILE`]: 'etl' };
    expect(storeBy(profile)?.credentials).toEqual({ kind: 'default-chain', profile: 'etl' });
    expect(storeBy({ ...profile, [`${credentials}FILE`]: '/keys' })?.credentials).toEqual({
      kind: 'file',
      path: '/keys',
      profile: 'etl',
    });
  });

  it('credentials.profile is rejected together with access keys', () => {
    const keys = { [`${credentials}ACCESS_KEY_ID`]: 'A', [`${credentials}SECRET_ACCESS_KEY`]: 's' };
    expect(() => storeBy({ ...keys, [`${credentials}PROFILE`]: 'etl' })).toThrow(
      /^stores\.main\.credentials\.profile cannot be combined with access keys/,
    );
  });
});

describe('region of S3', () => {
  it.each<[string, Environment, string | undefined]>([
    ['none', {}, undefined],
    ['AWS_DEFAULT_REGION', { AWS_DEFAULT_REGION: 'eu-west-2' }, 'eu-west-2'],
    ['AWS_REGION first', { AWS_DEFAULT_REGION: 'eu-west-2', AWS_REGION: 'eu-west-1' }, 'eu-west-1'],
    ['an empty variable is ignored', { AWS_DEFAULT_REGION: 'eu-west-2', AWS_REGION: '' }, 'eu-west-2'],
    [
      'the region key overrides the variables',
      { AWS_REGION: 'eu-west-1', COMMITBRIDGE_STORES_MAIN_REGION: 'eu-west-3' },
      'eu-west-3',
    ],
  ])('the region of an S3 store is resolved in order of precedence: %s', (_, env, region) => {
    expect(storeBy(env)).toHaveProperty('region', region);
  });
});

describe('encryption', () => {
  const key = 'COMMITBRIDGE_STORES_MAIN_ENCRYPTION_';

  it('an S3 store accepts a KMS encryption context', () => {
    const context = '{"department":"finance"}';
    const store = storeBy({ [`${key}MODE`]: 'aws:kms:dsse', [`${key}CONTEXT`]: context });
    expect(store?.encryption).toEqual({ mode: 'aws:kms:dsse', kmsKeyId: undefined, context });
  });

  it.each(['department=finance', '["finance"]', '{"a":1}'])(
    'an S3 store rejects the invalid KMS encryption context %s',
    (context) => {
      expect(() => storeBy({ [`${key}MODE`]: 'aws:kms', [`${key}CONTEXT`]: context })).toThrow(
        'stores.main.encryption.context must be a JSON object with string values, such as {"department":"finance"}.',
      );
    },
  );

  it('an S3 store rejects an encryption context without a KMS mode', () => {
    expect(() => storeBy({ [`${key}MODE`]: 'AES256', [`${key}CONTEXT`]: '{}' })).toThrow(
      'stores.main.encryption.context requires stores.main.encryption.mode to be aws:kms.',
    );
  });
});
