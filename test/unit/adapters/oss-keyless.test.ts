import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { OssObjectStore } from '../../../src/adapters/oss/oss-object-store.js';
import type { OssCredentialsOptions } from '../../../src/adapters/oss/oss-options.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { errorXml, startScriptedServer, type Answer } from './scripted-server.js';

const stops: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  await Promise.all(stops.splice(0).map((stop) => stop()));
});

const keys = {
  AccessKeyId: 'STS.R',
  AccessKeySecret: 'secret',
  SecurityToken: 'T',
  Expiration: new Date(Date.now() + 3_600_000).toISOString(),
};

/** Starts a fake credentials service on loopback. */
async function serve(answers: readonly Answer[]) {
  const server = await startScriptedServer(answers);
  stops.push(server.stop);
  return server;
}

/** Sends one request with these credentials, and returns the security token that the store received. */
async function tokenBy(credentials: OssCredentialsOptions): Promise<unknown> {
  const { endpoint, seen } = await serve([{ status: 404, body: errorXml('NoSuchKey') }]);
  const options = { region: 'cn-hangzhou', endpoint, addressing: 'path', credentials } as const;
  const store = new OssObjectStore(options, new SystemClock());
  stops.push(() => store.close());
  await store.get({ bucket: 'lake', key: 'k' });
  return seen[0]?.headers['x-oss-security-token'];
}

describe('the RAM role of an instance', () => {
  it('the OSS adapter gets an instance’s RAM role credentials from the metadata service, using a metadata token', async () => {
    const metadata = await serve([
      { status: 200, body: 'of-the-instance' },
      { status: 200, body: JSON.stringify({ Code: 'Success', ...keys }) },
    ]);
    expect(await tokenBy({ kind: 'instance-role', name: 'etl', metadata: metadata.endpoint })).toBe('T');
    expect(metadata.seen.map(({ method, url }) => `${method} ${url}`)).toEqual([
      'PUT /latest/api/token',
      'GET /latest/meta-data/ram/security-credentials/etl',
    ]);
    expect(metadata.seen[0]?.headers['x-aliyun-ecs-metadata-token-ttl-seconds']).toBe('60');
    expect(metadata.seen[1]?.headers['x-aliyun-ecs-metadata-token']).toBe('of-the-instance');
  });

  it.each([200, 404])(
    'the OSS adapter asks for the role’s name, after a token response of %i',
    async (status) => {
      const metadata = await serve([
        { status, body: 'token' },
        { status: 200, body: 'etl\n' },
        { status: 200, body: JSON.stringify(keys) },
      ]);
      expect(await tokenBy({ kind: 'instance-role', name: undefined, metadata: metadata.endpoint })).toBe(
        'T',
      );
      const token = status === 200 ? 'token' : undefined;
      expect(
        metadata.seen.slice(1).map(({ url, headers }) => [url, headers['x-aliyun-ecs-metadata-token']]),
      ).toEqual([
        ['/latest/meta-data/ram/security-credentials/', token],
        ['/latest/meta-data/ram/security-credentials/etl', token],
      ]);
    },
  );

  it.each([
    [404, 'no-credentials'],
    [429, 'unavailable'],
  ])('the status %i for the role’s name means %s', async (status, kind) => {
    const { endpoint } = await serve([
      { status: 200, body: 'token' },
      { status, body: '<html></html>' },
    ]);
    await expect(
      tokenBy({ kind: 'instance-role', name: undefined, metadata: endpoint }),
    ).rejects.toMatchObject({ kind });
  });

  it('the error names the setting to fix if the instance does not have the configured RAM role', async () => {
    const metadata = await serve([
      { status: 200, body: 'token' },
      { status: 404, body: '<html></html>' },
    ]);
    await expect(
      tokenBy({ kind: 'instance-role', name: 'etl', metadata: metadata.endpoint }),
    ).rejects.toMatchObject({
      kind: 'no-credentials',
      message: 'the instance has no RAM role etl: check stores.NAME.credentials.instanceRole',
    });
  });
});

describe('the RAM role of a pod', () => {
  async function oidc(answer: Answer, token: string) {
    const directory = await mkdtemp(join(tmpdir(), 'commitbridge-oidc-'));
    stops.push(() => rm(directory, { recursive: true }));
    const tokenFile = join(directory, 'token');
    if (token !== '') await writeFile(tokenFile, token);
    const sts = await serve([answer]);
    const credentials = {
      kind: 'oidc' as const,
      roleArn: 'acs:ram::1:role/r',
      providerArn: 'acs:ram::1:oidc-provider/p',
      tokenFile,
      sessionName: 'commitbridge',
      durationSeconds: 1_800,
      endpoint: sts.endpoint,
    } as const;
    return { credentials, sts };
  }

  it('the OSS adapter exchanges a pod’s OIDC token for RAM role credentials at STS', async () => {
    const { credentials, sts } = await oidc(
      { status: 200, body: JSON.stringify({ Credentials: keys }) },
      'jwt\n',
    );
    expect(await tokenBy(credentials)).toBe('T');
    expect(Object.fromEntries(new URLSearchParams(sts.seen[0]?.body.toString()))).toMatchObject({
      Action: 'AssumeRoleWithOIDC',
      Version: '2015-04-01',
      OIDCToken: 'jwt',
      DurationSeconds: '1800',
      RoleArn: 'acs:ram::1:role/r',
      OIDCProviderArn: 'acs:ram::1:oidc-provider/p',
    });
  });

  it('throttling by STS is a transient failure', async () => {
    const { credentials } = await oidc({ status: 400, body: '{"Code":"Throttling.User"}' }, 'jwt');
    await expect(tokenBy(credentials)).rejects.toMatchObject({ isTransient: true });
  });

  it('the OSS adapter reads an STS response that starts with a byte order mark', async () => {
    const body = `\ufeff${JSON.stringify({ Credentials: keys })}`;
    expect(await tokenBy((await oidc({ status: 200, body }, 'jwt')).credentials)).toBe('T');
  });

  it.each([
    [
      'STS refuses it',
      'jwt',
      /^STS returned no credentials for acs:ram::1:role\/r \(.*Not you.*\): check ALIBABA_CLOUD_ROLE_ARN/,
    ],
    [
      'there is no token',
      '',
      /^cannot use the credentials file .*token \(ALIBABA_CLOUD_OIDC_TOKEN_FILE\): ENOENT/,
    ],
  ])(
    'getting a pod’s RAM role credentials fails with an error that names the cause if %s',
    async (_, token, message) => {
      const body = JSON.stringify({ Code: 'AuthenticationFail.NoPermission', Message: 'Not you.' });
      const { credentials } = await oidc({ status: 403, body }, token);
      await expect(tokenBy(credentials)).rejects.toThrow(message);
    },
  );
});
