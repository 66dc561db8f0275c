import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parseOssCredentials } from '../../../src/adapters/oss/oss-credentials.js';
import { ConfigError } from '../../../src/config/config.js';
import { loadConfig } from '../../../src/config/load.js';
import { hasEcsMetadata } from '../../../src/config/stores/ecs-instance.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { silent, unmeasured } from '../../support/silent.js';
import { startScriptedServer } from '../adapters/scripted-server.js';

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'commitbridge-oss-'));
});
afterEach(() => {
  rmSync(dir, { recursive: true });
});

type Environment = Readonly<Record<string, string>>;
const keys = 'accessKeyId: ID, secretAccessKey: hush';
const longTermKey = `credentials: {${keys}}`;
const inOss = { OSS_ACCESS_KEY_ID: 'OSS', OSS_ACCESS_KEY_SECRET: 'hush' };
const inAlibaba = { ALIBABA_CLOUD_ACCESS_KEY_ID: 'ALI', ALIBABA_CLOUD_ACCESS_KEY_SECRET: 'hush' };

function load(store: string, env: Environment, uri = 'oss://lake/tables') {
  const file = join(dir, 'config.yaml');
  writeFileSync(file, `stores:\n  main: {type: oss, ${store}}\nroots:\n  - {uri: ${uri}, store: main}\n`, {
    mode: 0o600,
  });
  return loadConfig({ file, env, flags: [] }).config;
}

function problemsOf(store: string, env: Environment, uri?: string): readonly string[] {
  try {
    load(store, env, uri);
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
  return [];
}

/** Presigns a part with the configured store, and returns the URL's target, access key, region and token. */
async function signed(store: string, env: Environment = {}, uri?: string) {
  const app = await buildApp({ config: load(store, env, uri), logger: silent, metrics: unmeasured });
  try {
    const upload = { bucket: 'lake', key: 'tables/a', uploadId: 'u' };
    const { url } = await app.stores.get('main')!.presignPart(upload, 1, 60);
    const { origin, pathname, searchParams } = new URL(url);
    const credential = searchParams.get('x-oss-credential')?.split('/') ?? [];
    return {
      place: `${origin}${pathname}`,
      by: credential[0] ?? searchParams.get('OSSAccessKeyId'),
      region: credential[2],
      token: searchParams.get('x-oss-security-token') ?? searchParams.get('security-token'),
    };
  } finally {
    await app.close();
  }
}

describe('endpoints of OSS', () => {
  const hangzhou = 'region: cn-hangzhou';
  it.each([
    ['public', hangzhou, 'https://lake.oss-cn-hangzhou.aliyuncs.com/tables/a'],
    [
      'public, region with prefix',
      'region: oss-cn-hangzhou',
      'https://lake.oss-cn-hangzhou.aliyuncs.com/tables/a',
    ],
    [
      'internal',
      `${hangzhou}, internal: true`,
      'https://lake.oss-cn-hangzhou-internal.aliyuncs.com/tables/a',
    ],
    [
      'own',
      `${hangzhou}, endpoint: "https://oss.example.com:8443"`,
      'https://lake.oss.example.com:8443/tables/a',
    ],
    [
      'cname',
      `${hangzhou}, cname: true, endpoint: "https://data.example.com"`,
      'https://data.example.com/tables/a',
    ],
    [
      'path style',
      `${hangzhou}, pathStyle: true, endpoint: "http://oss.test"`,
      'http://oss.test/lake/tables/a',
    ],
    [
      'IP address, path style',
      `${hangzhou}, pathStyle: true, endpoint: "http://127.0.0.1:9000"`,
      'http://127.0.0.1:9000/lake/tables/a',
    ],
  ])('OSS URLs are signed for the right host (endpoint: %s)', async (_, store, place) => {
    expect(await signed(`${store}, ${longTermKey}`)).toEqual({
      place,
      by: 'ID',
      region: 'cn-hangzhou',
      token: null,
    });
  });

  it.each([
    [
      'the region of an internal endpoint',
      'region: oss-cn-hangzhou-internal',
      /region is oss-cn-hangzhou-internal, .*: set it to cn-hangzhou, and stores\.main\.internal to true/,
    ],
    ['no region', 'signature: v4', /^stores\.main\.region is missing: OSS needs a region/],
    [
      'IPv4 without path style',
      `${hangzhou}, endpoint: "http://127.0.0.1:9000"`,
      /endpoint is an IP address.*pathStyle/,
    ],
    ['IPv6', `${hangzhou}, endpoint: "http://[::1]:9000"`, /endpoint is an IPv6 address.*use a host name/],
    ['IPv6, path style', `${hangzhou}, pathStyle: true, endpoint: "http://[::1]:9000"`, /is an IPv6 address/],
    ['cname without endpoint', `${hangzhou}, cname: true`, /cname needs stores\.main\.endpoint/],
    [
      'cname and path style',
      `${hangzhou}, cname: true, pathStyle: true, endpoint: "https://a.example.com"`,
      /cname cannot be combined with stores\.main\.pathStyle/,
    ],
    [
      'cname and IPv4',
      `${hangzhou}, cname: true, endpoint: "http://127.0.0.1:9000"`,
      /cname requires a domain that is bound to the bucket, but .*endpoint is an IP address/,
    ],
    [
      'internal and endpoint',
      `${hangzhou}, internal: true, endpoint: "https://a.example.com"`,
      /internal and .* both select the endpoint/,
    ],
  ])('invalid OSS endpoint settings are rejected: %s', (_, store, message) => {
    expect(problemsOf(`${store}, ${longTermKey}`, {})).toEqual([expect.stringMatching(message)]);
  });
});

describe('OSS URIs that include an endpoint, as on EMR', () => {
  const host = 'lake.oss-cn-shanghai-internal.aliyuncs.com';

  it.each([
    ['select the internal endpoint', 'signature: v4', host, host],
    ['are overridden by the internal key', 'internal: false', host, host.replace('-internal', '')],
    [
      'select the public endpoint',
      'signature: v4',
      host.replace('-internal', ''),
      host.replace('-internal', ''),
    ],
  ])('OSS URIs that include an endpoint %s', async (_, store, authority, place) => {
    expect(await signed(`${store}, ${longTermKey}`, {}, `oss://${authority}/tables`)).toMatchObject({
      place: `https://${place}/tables/a`,
      region: 'cn-shanghai',
    });
  });

  it.each([
    ['oss-cn-hzjbp-b-internal', 'cn-hangzhou-finance'],
    ['oss-cn-hzfinance', 'cn-hangzhou-finance'],
    ['oss-cn-szfinance-internal', 'cn-shenzhen-finance-1'],
    ['oss-cn-beijing-finance-1-pub', 'cn-beijing-finance-1'],
    ['oss-cn-shanghai-finance-1-internal', 'cn-shanghai-finance-1'],
    ['cn-shanghai-finance.oss', 'cn-shanghai-finance-1'],
    ['oss-accelerate', 'eu-central-1'],
  ])('a URL for %s keeps that host, and is signed for %s', async (name, region) => {
    const env = { ...inOss, OSS_REGION: 'eu-central-1' };
    const uri = `oss://lake.${name}.aliyuncs.com/tables`;
    const expected = { place: `https://lake.${name}.aliyuncs.com/tables/a`, region };
    expect(await signed('signature: v4', env, uri)).toMatchObject(expected);
    expect(await signed(`region: ${region}`, env, uri)).toMatchObject(expected);
    expect(await signed(`endpoint: "https://${name}.aliyuncs.com"`, env)).toMatchObject(expected);
  });

  it('a store is rejected if its endpoint is that of OSS-HDFS', () => {
    expect(
      problemsOf('region: cn-shanghai, endpoint: "https://cn-shanghai.oss-dls.aliyuncs.com"', inOss),
    ).toEqual([expect.stringMatching(/^stores\.main\.endpoint is an OSS-HDFS endpoint/)]);
  });

  it('an OSS URI that includes an endpoint is rejected if the store is configured for another region', () => {
    expect(problemsOf(`region: cn-hangzhou, ${longTermKey}`, {}, `oss://${host}/`)).toEqual([
      expect.stringMatching(
        /^stores\.main can serve only one region, .* name cn-hangzhou, cn-shanghai: give each region a store/,
      ),
    ]);
  });

  it('an OSS URI is rejected if it points to an OSS-HDFS endpoint', () => {
    expect(
      problemsOf(`region: cn-shanghai, ${longTermKey}`, {}, 'oss://lake.cn-shanghai.oss-dls.aliyuncs.com/'),
    ).toEqual([expect.stringMatching(/^roots\[0\]\.uri names .* is an OSS-HDFS endpoint/)]);
  });
});

describe('credentials of OSS', () => {
  const store = 'region: cn-hangzhou';
  it.each<[string, string, Environment, string, string | null]>([
    ['static', `${store}, ${longTermKey}`, inOss, 'ID', null],
    ['static, temporary', `${store}, credentials: {${keys}, sessionToken: T}`, {}, 'ID', 'T'],
    ['static, V1', `${store}, signature: v1, credentials: {${keys}, sessionToken: T}`, {}, 'ID', 'T'],
    ['OSS_*', store, inOss, 'OSS', null],
    ['OSS_* before ALIBABA_CLOUD_*', store, { ...inAlibaba, ...inOss }, 'OSS', null],
    ['OSS_SESSION_TOKEN', store, { ...inOss, OSS_SESSION_TOKEN: 'T' }, 'OSS', 'T'],
    ['ALIBABA_CLOUD_*', store, { ...inAlibaba, ALIBABA_CLOUD_SECURITY_TOKEN: 'T' }, 'ALI', 'T'],
    ['a token of the other key', store, { ...inAlibaba, OSS_SESSION_TOKEN: 'T' }, 'ALI', null],
    ['OSS_SECURITY_TOKEN', store, { ...inOss, OSS_SECURITY_TOKEN: 'T' }, 'OSS', 'T'],
    ['both tokens', store, { ...inOss, OSS_SESSION_TOKEN: 'T', OSS_SECURITY_TOKEN: 'U' }, 'OSS', 'T'],
    [
      'a leftover token',
      store,
      { ...inOss, OSS_ACCESS_KEY_ID: 'LTAI', OSS_SECURITY_TOKEN: 'T' },
      'LTAI',
      null,
    ],
    ['half of a key', store, { ...inAlibaba, OSS_ACCESS_KEY_ID: 'OSS' }, 'ALI', null],
  ])(
    'OSS requests are signed with the right access key and session token: %s',
    async (_, text, env, by, token) => {
      expect(await signed(text, env)).toMatchObject({ by, token });
    },
  );

  it('an OSS credentials file can be in JSON or ossutil format', async () => {
    const path = join(dir, 'keys');
    const text = `${store}, credentials: {file: "${path}"}`;
    writeFileSync(path, '{"AccessKeyId":"STS.A","AccessKeySecret":"hush","SecurityToken":"T"}');
    expect(await signed(text, inOss)).toMatchObject({ by: 'STS.A', token: 'T' });
    writeFileSync(path, '[Credentials]\nlanguage=EN\naccessKeyID = B\naccessKeySecret=hush\n');
    expect(await signed(text, inOss)).toMatchObject({ by: 'B', token: null });
  });

  it('an OSS store calls STS with the long-term access key and the configured role and duration', async () => {
    const answer = { AccessKeyId: 'STS.R', AccessKeySecret: 'hush', SecurityToken: 'TR' };
    const Credentials = { ...answer, Expiration: new Date(Date.now() + 3_600_000).toISOString() };
    const sts = await startScriptedServer([{ status: 200, body: JSON.stringify({ Credentials }) }]);
    const role = `roleArn: "acs:ram::1:role/r", duration: 30m, endpoint: "${sts.endpoint}"`;
    try {
      for (const [text, env, asker] of [
        [`${store}, credentials: {sts: {${role}}}`, inOss, 'OSS'],
        [`${store}, credentials: {${keys}, sts: {${role}}}`, {}, 'ID'],
      ] as const) {
        sts.seen.length = 0;
        expect(await signed(text, env)).toMatchObject({ by: 'STS.R', token: 'TR' });
        const asked = new URLSearchParams(sts.seen[0]!.body.toString());
        expect(Object.fromEntries(asked)).toMatchObject({
          Action: 'AssumeRole',
          RoleArn: 'acs:ram::1:role/r',
          RoleSessionName: 'commitbridge',
          DurationSeconds: '1800',
          AccessKeyId: asker,
        });
      }
    } finally {
      await sts.stop();
    }
  });

  const inPod = {
    ALIBABA_CLOUD_ROLE_ARN: 'acs:ram::1:role/pod',
    ALIBABA_CLOUD_OIDC_PROVIDER_ARN: 'acs:ram::1:oidc-provider/p',
    ALIBABA_CLOUD_OIDC_TOKEN_FILE: '/var/run/token',
  };
  it.each<[string, string, Environment, object]>([
    [
      'a role of the pod',
      store,
      inPod,
      { kind: 'oidc', roleArn: 'acs:ram::1:role/pod', tokenFile: '/var/run/token' },
    ],
    [
      'an access key takes precedence over the role of the pod',
      store,
      { ...inPod, ...inOss },
      { kind: 'static', accessKeyId: 'OSS' },
    ],
    [
      'the STS endpoint that ACK sets',
      store,
      { ...inPod, ALIBABA_CLOUD_STS_ENDPOINT: 'sts.invalid', ALIBABA_CLOUD_STS_REGION: 'cn-beijing' },
      { endpoint: 'https://sts.invalid' },
    ],
    [
      'any role of the instance',
      `${store}, credentials: {instanceRole: "*"}`,
      {},
      { kind: 'instance-role', name: undefined },
    ],
    [
      'a role of the instance',
      store,
      { ALIBABA_CLOUD_ECS_METADATA: 'etl' },
      { kind: 'instance-role', name: 'etl' },
    ],
    [
      'instanceRole takes precedence over the role of the pod',
      `${store}, credentials: {instanceRole: etl}`,
      inPod,
      { kind: 'instance-role', name: 'etl' },
    ],
  ])('an OSS store uses a RAM role if no access key is configured: %s', (_, text, env, expected) => {
    expect(load(text, env).stores.get('main')).toMatchObject({ credentials: expected });
  });

  it('the metadata service is a default only on ECS, and only if it is not disabled', () => {
    const file = join(dir, 'product_name');
    expect(hasEcsMetadata({}, file)).toBe(false);
    writeFileSync(file, 'Standard PC\n');
    expect(hasEcsMetadata({}, file)).toBe(false);
    writeFileSync(file, 'Alibaba Cloud ECS\n');
    expect(hasEcsMetadata({}, file)).toBe(true);
    expect(hasEcsMetadata({ ALIBABA_CLOUD_ECS_METADATA_DISABLED: 'True' }, file)).toBe(false);
  });

  const sts = 'sts: {roleArn: "acs:ram::1:role/r"}';
  it.each<[string, string, Environment, RegExp]>([
    [
      'none',
      store,
      { ALIBABA_CLOUD_ECS_METADATA_DISABLED: 'true' },
      /credentials is empty, .* OSS_ACCESS_KEY_ID with OSS_ACCESS_KEY_SECRET/,
    ],
    [
      'a role with a temporary key from OSS_* variables',
      `${store}, credentials: {${sts}}`,
      { ...inOss, OSS_SESSION_TOKEN: 'T' },
      /^stores\.main\.credentials\.sts\.roleArn needs a long-term key, but OSS_SESSION_TOKEN is set/,
    ],
    [
      'a role with a temporary key from ALIBABA_CLOUD_* variables',
      `${store}, credentials: {${sts}}`,
      { ...inAlibaba, ALIBABA_CLOUD_SECURITY_TOKEN: 'T' },
      /but ALIBABA_CLOUD_SECURITY_TOKEN is set/,
    ],
    [
      'a role with a temporary key from the configuration',
      `${store}, credentials: {${keys}, sessionToken: T, ${sts}}`,
      {},
      /sts\.roleArn needs a long-term key, but stores\.main\.credentials\.sessionToken is set/,
    ],
    [
      'an instance role together with an access key',
      `${store}, credentials: {${keys}, instanceRole: etl}`,
      {},
      /credentials\.instanceRole cannot be combined with access keys or stores\.main\.credentials\.sts/,
    ],
    [
      'a profile without a file',
      `${store}, credentials: {profile: etl}`,
      inOss,
      /credentials\.profile needs stores\.main\.credentials\.file, which is not set/,
    ],
    [
      'a role together with a credentials file',
      `${store}, credentials: {file: /x, ${sts}}`,
      {},
      /credentials\.sts cannot be combined with stores\.main\.credentials\.file/,
    ],
  ])('invalid OSS credentials are rejected without printing the secret: %s', (_, text, env, message) => {
    const problems = problemsOf(text, env);
    expect(problems).toEqual([expect.stringMatching(message)]);
    expect(problems.join()).not.toContain('hush');
  });
});

describe('parseOssCredentials', () => {
  const expiration = new Date('2030-01-01T00:00:00Z');
  const whole = { accessKeyId: 'A', accessKeySecret: 'S', securityToken: 'T' };
  it.each([
    [
      '{"AccessKeyId":"A","AccessKeySecret":"S","SecurityToken":"T","Expiration":"2030-01-01T00:00:00Z"}',
      { ...whole, expiration },
    ],
    ['{"AccessKeyId":"A","AccessKeySecret":"S"}', { accessKeyId: 'A', accessKeySecret: 'S' }],
    ['[Credentials]\naccessKeyID=A\naccessKeySecret = S\nstsToken=T\n[Bucket-Endpoint]\nb=e\n', whole],
    [
      '[other]\naccessKeyID=B\naccessKeySecret=S\nstsToken=X\n[default]\naccess_key_id=A\naccess_key_secret=S\n',
      { accessKeyId: 'A', accessKeySecret: 'S' },
    ],
  ])('parseOssCredentials reads %j', (text, expected) => {
    expect(parseOssCredentials(text)).toEqual(expected);
  });

  it.each([
    ['', 'empty'],
    ['accessKeyID = A', 'lacks'],
    [
      '[default]\ntype=ecs_ram_role\nrole_name=r\n[other]\naccess_key_id=B\naccess_key_secret=hush\n',
      'its profile default has role_name in place of keys: ',
    ],
    ['{"AccessKeyId":"A","SecretAccessKey":"hush"}', 'lacks'],
    ['{"AccessKeyId":"A","AccessKeySecret":"hush","Expiration":"soon"}', 'not a valid date'],
    ['{"AccessKeyId":"A","AccessKeySecret":"hush"', 'not valid JSON'],
  ])('parseOssCredentials rejects %j without including the secret in the error', (text, reason) => {
    expect(() => parseOssCredentials(text)).toThrow(reason);
    expect(() => parseOssCredentials(text)).toThrow(/^(?!.*hush)/);
  });
});
