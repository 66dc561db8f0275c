import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { deriveKeys } from '../../../src/config/destination/derive.js';
import { loadConfig } from '../../../src/config/load.js';
import { noMetrics } from '../../../src/ports/metrics.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { silent } from '../../support/silent.js';
import recorded from './aws-cli-settings.json' with { type: 'json' };

/** Signs a URL, which sends no request, and returns its address, access key and region. */
async function signedWith(variables: Partial<Record<string, string>>, store: object = {}): Promise<string> {
  const home = mkdtempSync(join(tmpdir(), 'commitbridge-aws-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  });
  const env = {
    AWS_CONFIG_FILE: join(home, 'config'),
    AWS_SHARED_CREDENTIALS_FILE: join(home, 'credentials'),
    AWS_EC2_METADATA_DISABLED: 'true',
    ...variables,
  };
  writeFileSync(env.AWS_CONFIG_FILE, recorded.config.join('\n'));
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const { config } = loadConfig({
    env,
    derive: () => deriveKeys({ scheme: 's3', bucket: 'lake', key: 't' }, env),
    flags: [{ path: 'stores.main', value: JSON.stringify(store), origin: 'the test' }],
  });
  const app = await buildApp({ config, logger: silent, metrics: noMetrics, isReadOnly: true });
  onTestFinished(() => app.close());
  const { url } = await app.stores
    .get('main')!
    .presignPart({ bucket: 'lake', key: 'k', uploadId: 'u' }, 1, 60);
  const { origin, pathname, searchParams } = new URL(url);
  const [key, , region] = searchParams.get('X-Amz-Credential')!.split('/');
  // The CLI signs URLs for AWS's global host, although it sends its own requests to the regional one.
  return `${origin.replace(`lake.s3.${region}.`, 'lake.s3.')}${pathname} ${key} ${region}`;
}

it.each(recorded.cases)(
  'an S3 store signs as the AWS CLI does with $name',
  async ({ env, profile, signed }) => {
    expect(await signedWith(env, profile === undefined ? {} : { credentials: { profile } })).toBe(signed);
  },
);

it.each([
  [{ endpoint: 'http://own.test' }, 'virtual', 'http://own.test/lake/k virtual eu-west-2'],
  [{ pathStyle: true }, 'virtual', 'http://virtual.test/lake/k virtual eu-west-2'],
  [{ pathStyle: false }, 'minio', 'http://lake.minio.test:9000/k minio eu-west-2'],
  [{ endpoint: 'http://own.test' }, 'dangling', 'http://own.test/lake/k dangling eu-west-2'],
])('the configured key %j takes precedence over the profile %s', async (store, profile, signed) => {
  expect(await signedWith({ AWS_PROFILE: profile }, store)).toBe(signed);
});

it.each([
  ['dangling', /section \[services nowhere\], which does not exist/],
  ['schemeless', /endpoint_url of the AWS profile is not an http or https URL/],
])('the broken endpoint of the profile %s is an error, and does not select AWS', async (profile, message) => {
  await expect(signedWith({ AWS_PROFILE: profile })).rejects.toThrow(message);
});
