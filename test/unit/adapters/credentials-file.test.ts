import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { GcsObjectStore } from '../../../src/adapters/gcs/gcs-object-store.js';
import { OssObjectStore } from '../../../src/adapters/oss/oss-object-store.js';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { toError } from '../../../src/app/support/store-errors.js';
import type { ObjectStore } from '../../../src/ports/object-store.js';
import { startScriptedServer } from './scripted-server.js';

const clock = new SystemClock();
const object = { bucket: 'lake', key: 'k' };
const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 1_024 });
const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();

let path: string;
let server: Awaited<ReturnType<typeof startScriptedServer>>;

beforeEach(async () => {
  const home = await mkdtemp(join(tmpdir(), 'commitbridge-credentials-'));
  path = join(home, 'keys');
  server = await startScriptedServer([{ status: 403 }]);
  // The libraries must find none of this machine's credentials, and contact only the fake server.
  for (const name of Object.keys(process.env))
    if (/^(AWS|GOOGLE|GCE|CLOUDSDK)_/i.test(name)) vi.stubEnv(name, undefined);
  vi.stubEnv('HOME', home);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('GCE_METADATA_HOST', new URL(server.endpoint).host);
  return () => server.stop().then(() => rm(home, { recursive: true }));
});

afterEach(() => {
  vi.unstubAllEnvs();
});

const googleTokens: typeof fetch = () =>
  Promise.resolve(Response.json({ access_token: 't', expires_in: 3_600 }));

const stores = {
  s3: (endpoint: string) =>
    new S3ObjectStore({ region: 'r', endpoint, pathStyle: true, credentials: { kind: 'file', path } }, clock),
  oss: (endpoint: string) =>
    new OssObjectStore(
      { region: 'r', endpoint, addressing: 'path', credentials: { kind: 'file', path } },
      clock,
    ),
  gcs: (endpoint: string) =>
    new GcsObjectStore({ endpoint, credentials: { kind: 'file', path } }, clock, googleTokens),
  GOOGLE_APPLICATION_CREDENTIALS(endpoint: string) {
    vi.stubEnv('GOOGLE_APPLICATION_CREDENTIALS', path);
    return new GcsObjectStore({ endpoint, credentials: { kind: 'default-chain' } }, clock, googleTokens);
  },
  AWS_SHARED_CREDENTIALS_FILE(endpoint: string) {
    vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', path);
    return new S3ObjectStore({ region: 'r', endpoint, credentials: { kind: 'default-chain' } }, clock);
  },
  ALIBABA_CLOUD_OIDC_TOKEN_FILE(endpoint: string) {
    const role = { roleArn: 'r', providerArn: 'p', sessionName: 's', durationSeconds: 900 };
    const credentials = { kind: 'oidc', ...role, tokenFile: path, endpoint } as const;
    return new OssObjectStore({ region: 'r', endpoint, addressing: 'path', credentials }, clock);
  },
} satisfies Record<string, (endpoint: string) => ObjectStore>;

type Source = keyof typeof stores;

async function open(source: Source, content: string | undefined): Promise<ObjectStore> {
  if (content !== undefined) await writeFile(path, content);
  const store = stores[source](server.endpoint);
  onTestFinished(() => store.close());
  return store;
}

/** Returns the error message that a client of the daemon gets. It must not blame the store or quote the secret. */
async function messageFor(source: Source, content: string | undefined): Promise<string> {
  const store = await open(source, content);
  const error = toError(await store.get(object).catch((thrown: unknown) => thrown), 's3://lake/k');
  expect(error.reason).toBe('STORE_ACCESS_DENIED');
  expect(error.message).toMatch(/^there are no usable credentials for s3:\/\/lake\/k: /);
  expect(error.message).not.toMatch(/policy|hush/);
  expect(server.seen).toEqual([]);
  return error.message;
}

describe('a malformed credentials file', () => {
  const anyStore = (['s3', 'oss', 'gcs'] as const).flatMap(
    (source): [Source, string | undefined, string][] => [
      [source, undefined, 'ENOENT'],
      [source, ' \n', 'it is empty'],
      [source, '{\n"a": "hush"\n"b": "c"}', 'it is not valid JSON (line 3)'],
      [source, '[{"a": "hush"}]', 'it must hold a single JSON object'],
    ],
  );
  const keys = 'aws_access_key_id = A\naws_secret_access_key = hush\n';

  it.each<[Source, string | undefined, string]>([
    ...anyStore,
    ['s3', 'Access key ID,Secret access key\nA,hush\n', 'line 1 is not of the form name = value'],
    [
      's3',
      '# keys\n"AccessKeyId": "A", "SecretAccessKey": "hush"}',
      'line 2 is not of the form name = value',
    ],
    ['s3', `${keys}aws_session_token hush\n`, 'line 3: aws_session_token must be followed by ='],
    [
      's3',
      `${keys}aws_session_token = a\n${'hush'.repeat(5)}==\n`,
      'line 4 seems to continue aws_session_token',
    ],
    ['s3', '{"AccessKeyId":"A","SecretAccessKey":1234}', 'SecretAccessKey must be a string'],
    ['oss', '{"AccessKeyId":"A","AccessKeySecret":"hush\u200b"}', 'AccessKeySecret holds a line break or an'],
    ['oss', 'accessKeyID A\naccessKeySecret hush', 'line 1: accessKeyID must be followed by ='],
    ['gcs', '{"type":"authorized_user","client_secret":"hush"}', 'it lacks client_id and refresh_token'],
    ['gcs', '{"client_email":"a@b","private_key":"hush"}', 'private_key is missing or is not a PEM'],
    ['gcs', '{"private_key":"hush"}', 'it lacks client_email'],
    ['oss', '// keys\n{"AccessKeyId":"A","AccessKeySecret":"hush"}', 'it has text before its JSON'],
    ['ALIBABA_CLOUD_OIDC_TOKEN_FILE', '\n', 'it is empty'],
  ])(
    'the error for a malformed %s credentials file with the content %j gives the path and the cause',
    async (source, content, cause) => {
      const setting = source === source.toUpperCase() ? source : 'stores.NAME.credentials.file';
      expect(await messageFor(source, content)).toContain(`file ${path} (${setting}): ${cause}`);
    },
  );

  it.each<[Source, string]>([
    ['AWS_SHARED_CREDENTIALS_FILE', 'A,hush'],
    ['GOOGLE_APPLICATION_CREDENTIALS', '{"private_key":"hush"}'],
  ])(
    'the error for a malformed credentials file names the variable %s that points to the file',
    async (variable, content) => {
      expect(await messageFor(variable, content)).toContain(variable);
    },
  );
});

describe('a JSON credentials file', () => {
  const padded = (json: object): object =>
    Object.fromEntries(
      Object.entries(json).map(([name, value]) => [` ${name} `, ` ${String(value)}\u00a0\n`]),
    );
  const aws = { AccessKeyId: 'A', SecretAccessKey: 'S', SessionToken: 'T' };
  const oss = { AccessKeyId: 'A', AccessKeySecret: 'S', SecurityToken: 'T' };
  const google = { type: 'service_account', client_email: 'a@b', private_key: pem };

  async function signedUrl(source: Source, json: object): Promise<string> {
    vi.spyOn(clock, 'nowMs').mockReturnValue(1_800_000_000_000);
    const store = await open(source, JSON.stringify(json));
    return (await store.presignPart({ ...object, uploadId: 'u' }, 1, 60)).url;
  }

  it.each<[Source, string, object, object]>([
    ['s3', 'whitespace around names and values', padded(aws), aws],
    ['oss', 'whitespace around names and values', padded(oss), oss],
    ['gcs', 'whitespace around names and values', padded(google), google],
    ['s3', 'a whole STS response', { Credentials: padded(aws), AssumedRoleUser: {} }, aws],
    ['oss', 'a whole STS response', { Credentials: oss, RequestId: 'R' }, oss],
  ])(
    'a JSON credentials file for %s that contains %s gives the same signed URL as a plain file',
    async (source, _, json, clean) => {
      expect(await signedUrl(source, json)).toBe(await signedUrl(source, clean));
    },
  );
});
