import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { azureFailureOf } from '../../../src/adapters/azure/azure-errors.js';
import { CredentialsTransport } from '../../../src/adapters/credentials/credentials-transport.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { toError } from '../../../src/app/support/store-errors.js';
import { loadConfig } from '../../../src/config/load.js';
import type { ObjectStore } from '../../../src/ports/object-store.js';
import { home, isolateLibraries, s3, sources } from './credential-sources.js';
import { startScriptedServer, type Answer } from './scripted-server.js';

isolateLibraries();
const clock = new SystemClock();
const object = { bucket: 'lake', key: 'k' };

async function against(answer: Answer, open: (endpoint: string) => ObjectStore) {
  const { endpoint, seen, stop } = await startScriptedServer([answer]);
  const store = open(endpoint);
  onTestFinished(() => store.close().then(stop));
  return { seen, error: await store.head(object).catch((error: unknown) => error) };
}

it.each(sources)('a refusal of $name is no denial of the store', async ({ open }) => {
  const { error } = await against({ status: 403, body: '{}' }, (endpoint) => open(endpoint, clock));
  expect(error).toMatchObject({ kind: 'no-credentials', isAnswer: false });
});

it.each(sources)('after a refusal of $name, a later request gets credentials', async ({ open, respond }) => {
  let isRefusing = true;
  const { endpoint, stop } = await startScriptedServer((request) =>
    isRefusing
      ? { status: 403, body: '{}' }
      : { status: 200, headers: { 'metadata-flavor': 'Google' }, body: respond(request) },
  );
  const store = open(endpoint, clock);
  onTestFinished(() => store.close().then(stop));
  await expect(store.preparePut(object, {}, 30)).rejects.toMatchObject({ kind: 'no-credentials' });
  isRefusing = false;
  await expect(store.preparePut(object, {}, 30)).resolves.toHaveProperty('request.url');
});

it.each([
  [403, 'AccessDenied', 'Not authorized to perform sts:AssumeRoleWithWebIdentity'],
  [400, 'InvalidIdentityToken', 'No OpenIDConnect provider found in your account'],
])(
  'the error for a web identity that STS refuses with %i %s names the role and the reason',
  async (status, code, why) => {
    const body = `<ErrorResponse><Error><Code>${code}</Code><Message>${why}</Message></Error></ErrorResponse>`;
    const { open } = sources.find(({ name }) => name === 'a web identity on AWS')!;
    const { error } = await against({ status, body }, (endpoint) => open(endpoint, clock));
    const { reason, message } = toError(error, 's3://lake/k');
    expect(reason).toBe('STORE_ACCESS_DENIED');
    expect(message).toContain(
      `STS returned no credentials for arn:aws:iam::1:role/r (${why}): check the role's trust`,
    );
    expect(message).not.toMatch(/bucket's policy|jwt/);
  },
);

it.each(sources)('an outage of $name is blamed on neither the store nor a policy', async ({ open }) => {
  const { error } = await against({ status: 503, body: '{}' }, (endpoint) => open(endpoint, clock));
  expect(error).toMatchObject({ isTransient: true, details: { isOfCredentials: true } });
  expect(String(error)).not.toMatch(/trust policy|check .*credentials\.sts/);
});

it('Azure’s refusal of a key is no answer about its rights', () => {
  const refusal = (code: string) =>
    azureFailureOf({ status: 403, headers: { 'x-ms-error-code': code }, body: Buffer.alloc(0) });
  expect(refusal('AuthenticationFailed').isAnswer).toBe(false);
  expect(refusal('AuthorizationPermissionMismatch').isAnswer).toBe(true);
});

describe('an AWS profile', () => {
  async function withProfile(...lines: string[]) {
    await writeFile(join(home, 'credentials'), ['[default]', ...lines, ''].join('\n'));
    return against({ status: 404 }, (endpoint) => s3(endpoint, clock));
  }

  it('may name its keys in capitals, as for the AWS CLI', async () => {
    const { seen } = await withProfile(
      'AWS_ACCESS_KEY_ID=KEY',
      'Aws_Secret_Access_Key=s',
      'AWS_SESSION_TOKEN=t',
    );
    expect(seen[0]?.headers).toMatchObject({
      authorization: expect.stringContaining('Credential=KEY/') as string,
      'x-amz-security-token': 't',
    });
  });

  const oldKeys = ['AWS_ACCESS_KEY_ID=OLD', 'AWS_SECRET_ACCESS_KEY=s', 'AWS_SESSION_TOKEN=old'];
  const printed = JSON.stringify({ Version: 1, AccessKeyId: 'NEW', SecretAccessKey: 's' });

  it.each([
    ['keys in lower case', 'aws_access_key_id=NEW\naws_secret_access_key=s'],
    ['a credential_process', `credential_process=echo '${printed}'`],
  ])('with %s ignores old keys in capitals', async (_name, lines) => {
    await writeFile(join(home, 'config'), ['[default]', ...oldKeys, ''].join('\n'));
    const { seen } = await withProfile(lines);
    expect(seen[0]?.headers.authorization).toContain('Credential=NEW/');
    expect(seen[0]?.headers).not.toHaveProperty('x-amz-security-token');
  });

  it('with old keys in capitals does not hide a web identity', async () => {
    await writeFile(join(home, 'credentials'), ['[default]', ...oldKeys, ''].join('\n'));
    const { open } = sources.find(({ name }) => name === 'a web identity on AWS')!;
    const { error } = await against({ status: 403, body: '{}' }, (endpoint) => open(endpoint, clock));
    expect(String(error)).toContain('STS returned no credentials');
  });

  it.each([
    [
      'CREDENTIAL_PROCESS = true',
      /profile default .* ignores CREDENTIAL_PROCESS: write such names in lower case/,
    ],
    ['credential_process = false --password=hush', /profile default .* credential_process has failed/],
  ])('with %s is named in the error', async (line, message) => {
    const { error } = await withProfile(line);
    expect(String(error)).toMatch(message);
    expect(String(error)).not.toContain('hush');
  });
});

describe('the host of STS', () => {
  it.each([
    ['eu-west-1', {}, 'sts.eu-west-1.amazonaws.com'],
    ['cn-north-1', {}, 'sts.cn-north-1.amazonaws.com.cn'],
    ['eusc-de-east-1', {}, 'sts.eusc-de-east-1.amazonaws.eu'],
    ['us-east-1', { AWS_USE_FIPS_ENDPOINT: 'true' }, 'sts-fips.us-east-1.amazonaws.com'],
    ['eu-west-1', { AWS_USE_DUALSTACK_ENDPOINT: 'true' }, 'sts.eu-west-1.api.aws'],
  ])('in %s with %j is %s', async (region, variables, host) => {
    for (const [name, value] of Object.entries<string>(variables)) vi.stubEnv(name, value);
    // Every request for credentials ends here, so none is sent.
    const send = vi.spyOn(CredentialsTransport.prototype, 'send').mockRejectedValue(new Error('not sent'));
    onTestFinished(() => send.mockRestore());
    const credentials = { kind: 'static', accessKeyId: 'A', secretAccessKey: 's' } as const;
    const role = { roleArn: 'arn:aws:iam::1:role/r', sessionName: 'test', durationSeconds: 900 };
    await against({ status: 404 }, (endpoint) => s3(endpoint, clock, { region, credentials, role }));
    expect(send.mock.calls.map(([{ origin }]) => origin)).toEqual([`https://${host}`]);
  });

  it.each(['oss', 's3'])('of a store of type %s gets https:// if it has no scheme', (type) => {
    const main = 'COMMITBRIDGE_STORES_MAIN';
    const env = {
      [`${main}_TYPE`]: type,
      [`${main}_REGION`]: 'cn-hangzhou',
      [`${main}_CREDENTIALS_ACCESS_KEY_ID`]: 'A',
      [`${main}_CREDENTIALS_SECRET_ACCESS_KEY`]: 's',
      [`${main}_CREDENTIALS_STS_ROLE_ARN`]: 'acs:ram::1:role/r',
      [`${main}_CREDENTIALS_STS_ENDPOINT`]: 'sts.example.test:8443',
      COMMITBRIDGE_ROOTS: JSON.stringify([{ uri: `${type}://lake/`, store: 'main' }]),
    };
    const store = loadConfig({ env }).config.stores.get('main');
    expect(JSON.stringify(store)).toContain('"endpoint":"https://sts.example.test:8443"');
  });
});
