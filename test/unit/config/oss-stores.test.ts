import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parseOssCredentials } from '../../../src/adapters/oss/oss-credentials.js';
import { ConfigError } from '../../../src/config/config.js';
import { loadConfig } from '../../../src/config/load.js';
import { buildApp } from '../../../src/wiring.js';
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
const lasting = `credentials: {${keys}}`;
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

/** What the daemon's own store signs a part with: where it goes to, and by whose key. */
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
  ])('%s', async (_, store, place) => {
    expect(await signed(`${store}, ${lasting}`)).toEqual({
      ...{ place, by: 'ID', region: 'cn-hangzhou', token: null },
    });
  });

  it.each([
    [
      'the region of an internal endpoint',
      'region: oss-cn-hangzhou-internal',
      /region is oss-cn-hangzhou-internal, .*: set it to cn-hangzhou, and stores\.main\.internal to true/,
    ],
    ['no region', 'signature: v4', /^stores\.main\.region is missing: OSS needs it/],
    [
      'IPv4 without path style',
      `${hangzhou}, endpoint: "http://127.0.0.1:9000"`,
      /endpoint is an IP address.*pathStyle/,
    ],
    ['IPv6', `${hangzhou}, endpoint: "http://[::1]:9000"`, /endpoint is an IPv6 address.*name a host/],
    ['IPv6, path style', `${hangzhou}, pathStyle: true, endpoint: "http://[::1]:9000"`, /is an IPv6 address/],
    ['cname without endpoint', `${hangzhou}, cname: true`, /cname needs stores\.main\.endpoint/],
    [
      'cname and path style',
      `${hangzhou}, cname: true, pathStyle: true, endpoint: "https://a.example.com"`,
      /cname excludes stores\.main\.pathStyle/,
    ],
    [
      'cname and IPv4',
      `${hangzhou}, cname: true, endpoint: "http://127.0.0.1:9000"`,
      /endpoint is a domain that is bound to the bucket, and it is an IP address/,
    ],
    [
      'internal and endpoint',
      `${hangzhou}, internal: true, endpoint: "https://a.example.com"`,
      /internal chooses the endpoint/,
    ],
  ])('refused: %s', (_, store, sentence) => {
    expect(problemsOf(`${store}, ${lasting}`, {})).toEqual([expect.stringMatching(sentence)]);
  });
});

describe('URIs as EMR writes them', () => {
  const host = 'lake.oss-cn-shanghai-internal.aliyuncs.com';

  it.each([
    ['name the endpoint', 'signature: v4', host, host],
    ['leave the endpoint to the configuration', 'internal: false', host, host.replace('-internal', '')],
    [
      'may name the public one',
      'signature: v4',
      host.replace('-internal', ''),
      host.replace('-internal', ''),
    ],
  ])('%s', async (_, store, authority, place) => {
    expect(await signed(`${store}, ${lasting}`, {}, `oss://${authority}/tables`)).toMatchObject({
      ...{ place: `https://${place}/tables/a`, region: 'cn-shanghai' },
    });
  });

  it('are refused where the store is of another region', () => {
    expect(problemsOf(`region: cn-hangzhou, ${lasting}`, {}, `oss://${host}/`)).toEqual([
      expect.stringMatching(
        /^stores\.main has one region, .* name cn-hangzhou, cn-shanghai: give each region a store/,
      ),
    ]);
  });

  it('are refused where they name OSS-HDFS', () => {
    expect(
      problemsOf(`region: cn-shanghai, ${lasting}`, {}, 'oss://lake.cn-shanghai.oss-dls.aliyuncs.com/'),
    ).toEqual([expect.stringMatching(/^roots\[0\]\.uri names .* is the address of OSS-HDFS/)]);
  });
});

describe('credentials of OSS', () => {
  const store = 'region: cn-hangzhou';
  it.each<[string, string, Environment, string, string | null]>([
    ['static', `${store}, ${lasting}`, inOss, 'ID', null],
    ['static, temporary', `${store}, credentials: {${keys}, sessionToken: T}`, {}, 'ID', 'T'],
    ['static, V1', `${store}, signature: v1, credentials: {${keys}, sessionToken: T}`, {}, 'ID', 'T'],
    ['OSS_*', store, inOss, 'OSS', null],
    ['OSS_* before ALIBABA_CLOUD_*', store, { ...inAlibaba, ...inOss }, 'OSS', null],
    ['OSS_SESSION_TOKEN', store, { ...inOss, OSS_SESSION_TOKEN: 'T' }, 'OSS', 'T'],
    ['ALIBABA_CLOUD_*', store, { ...inAlibaba, ALIBABA_CLOUD_SECURITY_TOKEN: 'T' }, 'ALI', 'T'],
    ['a token of the other key', store, { ...inAlibaba, OSS_SESSION_TOKEN: 'T' }, 'ALI', null],
    ['half of a key', store, { ...inAlibaba, OSS_ACCESS_KEY_ID: 'OSS' }, 'ALI', null],
  ])('%s', async (_, text, env, by, token) => {
    expect(await signed(text, env)).toMatchObject({ by, token });
  });

  it('a file, in both its forms', async () => {
    const path = join(dir, 'keys');
    const text = `${store}, credentials: {file: "${path}"}`;
    writeFileSync(path, '{"AccessKeyId":"STS.A","AccessKeySecret":"hush","SecurityToken":"T"}');
    expect(await signed(text, inOss)).toMatchObject({ by: 'STS.A', token: 'T' });
    writeFileSync(path, '[Credentials]\nlanguage=EN\naccessKeyID = B\naccessKeySecret=hush\n');
    expect(await signed(text, inOss)).toMatchObject({ by: 'B', token: null });
  });

  it('a role: STS is asked by the lasting key, for the role and the time that are configured', async () => {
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
          ...{ Action: 'AssumeRole', RoleArn: 'acs:ram::1:role/r', RoleSessionName: 'commitbridge' },
          ...{ DurationSeconds: '1800', AccessKeyId: asker },
        });
      }
    } finally {
      await sts.stop();
    }
  });

  const inPod = {
    ...{
      ALIBABA_CLOUD_ROLE_ARN: 'acs:ram::1:role/pod',
      ALIBABA_CLOUD_OIDC_PROVIDER_ARN: 'acs:ram::1:oidc-provider/p',
    },
    ALIBABA_CLOUD_OIDC_TOKEN_FILE: '/var/run/token',
  };
  it.each<[string, string, Environment, object]>([
    [
      'a role of the pod',
      store,
      inPod,
      { kind: 'oidc', roleArn: 'acs:ram::1:role/pod', tokenFile: '/var/run/token' },
    ],
    ['a key before it', store, { ...inPod, ...inOss }, { kind: 'static', accessKeyId: 'OSS' }],
    [
      'a role of the instance',
      store,
      { ALIBABA_CLOUD_ECS_METADATA: 'etl' },
      { kind: 'instance-role', name: 'etl' },
    ],
    [
      'the same by its key',
      `${store}, credentials: {instanceRole: etl}`,
      inPod,
      { kind: 'instance-role', name: 'etl' },
    ],
  ])('without a key: %s', (_, text, env, expected) => {
    expect(load(text, env).stores.get('main')).toMatchObject({ credentials: expected });
  });

  const sts = 'sts: {roleArn: "acs:ram::1:role/r"}';
  it.each<[string, string, Environment, RegExp]>([
    ['none', store, {}, /credentials is empty, and so are OSS_ACCESS_KEY_ID with OSS_ACCESS_KEY_SECRET/],
    [
      'a role by a temporary key of the environment',
      `${store}, credentials: {${sts}}`,
      { ...inOss, OSS_SESSION_TOKEN: 'T' },
      /^stores\.main\.credentials\.sts\.roleArn needs a lasting key, and OSS_SESSION_TOKEN is set/,
    ],
    [
      'the same by its other names',
      `${store}, credentials: {${sts}}`,
      { ...inAlibaba, ALIBABA_CLOUD_SECURITY_TOKEN: 'T' },
      /and ALIBABA_CLOUD_SECURITY_TOKEN is set/,
    ],
    [
      'a role by a temporary key of the configuration',
      `${store}, credentials: {${keys}, sessionToken: T, ${sts}}`,
      {},
      /sts\.roleArn needs a lasting key, and stores\.main\.credentials\.sessionToken is set/,
    ],
    [
      'a role of the instance beside a key',
      `${store}, credentials: {${keys}, instanceRole: etl}`,
      {},
      /credentials\.instanceRole excludes keys and stores\.main\.credentials\.sts/,
    ],
    [
      'a profile of no file',
      `${store}, credentials: {profile: etl}`,
      inOss,
      /credentials\.profile is one of stores\.main\.credentials\.file, which is missing/,
    ],
    [
      'a role by a file',
      `${store}, credentials: {file: /x, ${sts}}`,
      {},
      /credentials\.sts needs a key of its own/,
    ],
  ])('refused: %s', (_, text, env, sentence) => {
    const problems = problemsOf(text, env);
    expect(problems).toEqual([expect.stringMatching(sentence)]);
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
  ])('reads %j', (text, expected) => {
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
    ['{"AccessKeyId":"A","AccessKeySecret":"hush","Expiration":"soon"}', 'no date'],
    ['{"AccessKeyId":"A","AccessKeySecret":"hush"', 'no valid JSON'],
  ])('refuses %j, without quoting it', (text, reason) => {
    expect(() => parseOssCredentials(text)).toThrow(reason);
    expect(() => parseOssCredentials(text)).toThrow(/^(?!.*hush)/);
  });
});
