import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpsServer } from 'node:https';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer, type Server } from 'node:tls';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { runInProcess } from '../../support/daemon/command.js';
import type { Settings } from '../../support/daemon/served-daemon.js';
import { fakeClouds, fakeS3, type FakeCloud } from '../../support/fake-clouds.js';
import { startDouble } from '../s3-scene.js';

const file = (name: string): string => join(import.meta.dirname, '../../e2e/daemon/tls', name);
const ca = file('ca.pem');
const tls = { cert: readFileSync(file('server.pem')), key: readFileSync(file('server.key')) };
const s3 = fakeS3([]);
let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'commitbridge-ca-'));
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_CONFIG_FILE', join(home, 'config'));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(home, 'credentials'));
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Lists the jobs of a fake cloud behind TLS, and returns `ok` or the error. */
async function reach(cloud: FakeCloud, env: Settings): Promise<string> {
  const { endpoint, settings, stop } = await cloud.start();
  onTestFinished(stop);
  const port = Number(new URL(endpoint).port);
  const front = createServer(tls, (socket) =>
    pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined),
  );
  const { code, stderr } = await runInProcess(['jobs', 'list'], {
    ...settings,
    ...env,
    COMMITBRIDGE_RETRY_ATTEMPTS: '1',
    COMMITBRIDGE_STORES_MAIN_ENDPOINT: await listen(front),
  });
  return code === 0 ? 'ok' : stderr;
}

it.each([s3, ...fakeClouds])(
  'a store on $name trusts a private CA only if a variable names it',
  async (cloud) => {
    expect(await reach(cloud, {})).toContain('unknown CA');
    expect(await reach(cloud, { SSL_CERT_FILE: ca })).toBe('ok');
    expect(await reach(cloud, { REQUESTS_CA_BUNDLE: ca })).toBe('ok');
    expect(await reach(cloud, { AWS_CA_BUNDLE: ca })).toMatch(cloud === s3 ? /^ok$/ : /unknown CA/);
  },
);

it.each(['fast', 'sdk'])('the %s S3 client trusts the ca_bundle of the AWS profile', async (client) => {
  writeFileSync(join(home, 'config'), `[default]\nca_bundle = ${ca}\n`);
  expect(await reach(s3, { COMMITBRIDGE_STORES_MAIN_CLIENT: client })).toBe('ok');
});

it('NODE_EXTRA_CA_CERTS still applies if other variables name another bundle, a directory or no file', async () => {
  vi.stubEnv('NODE_EXTRA_CA_CERTS', ca);
  const env = { SSL_CERT_FILE: file('stranger.pem'), REQUESTS_CA_BUNDLE: home, CURL_CA_BUNDLE: '/nowhere' };
  expect(await reach(s3, env)).toBe('ok');
});

it('a configured caFile takes the place of the variables', async () => {
  const env = { AWS_CA_BUNDLE: ca, COMMITBRIDGE_STORES_MAIN_CA_FILE: file('stranger.pem') };
  expect(await reach(s3, env)).toContain('unknown CA');
});

it('AWS_CA_BUNDLE also applies to the request to STS for the role of a profile', async () => {
  const double = await startDouble({ buckets: ['lake'] });
  double.keys.set('role', { secretKey: 'secret', sessionToken: 'token' });
  const issued =
    '<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>role</AccessKeyId>' +
    '<SecretAccessKey>secret</SecretAccessKey><SessionToken>token</SessionToken>' +
    '<Expiration>2100-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>';
  vi.stubEnv(
    'AWS_ENDPOINT_URL_STS',
    await listen(createHttpsServer(tls, (_, response) => response.end(issued))),
  );
  writeFileSync(
    join(home, 'config'),
    '[default]\nregion = us-east-1\nrole_arn = arn:aws:iam::111122223333:role/r\nsource_profile = user\n' +
      '[profile user]\naws_access_key_id = user\naws_secret_access_key = secret\n',
  );
  const env = { AWS_CA_BUNDLE: ca, AWS_ENDPOINT_URL: double.endpoint };
  const { code, stderr } = await runInProcess(['jobs', 'list', 's3://lake'], env);
  expect(code, stderr).toBe(0);
});
