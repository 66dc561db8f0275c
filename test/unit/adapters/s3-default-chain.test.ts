import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RetryingStore } from '../../../src/adapters/decorators/retrying-store.js';
import { S3ObjectStore } from '../../../src/adapters/s3/s3-object-store.js';
import type { S3Credentials } from '../../../src/adapters/s3/s3-options.js';
import { SystemClock } from '../../../src/adapters/system/clock.js';
import { SystemRandom } from '../../../src/adapters/system/random.js';
import type { ObjectStore } from '../../../src/ports/object-store.js';
import { unmeasured } from '../../support/silent.js';
import { errorXml, startScriptedServer, type Answer } from './scripted-server.js';

const object = { bucket: 'bucket', key: 'k' };
const stops: (() => Promise<void>)[] = [];
let directory: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'commitbridge-shared-'));
  stops.push(() => rm(directory, { recursive: true }));
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN', 'AWS_PROFILE'])
    vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(directory, 'credentials'));
  vi.stubEnv('AWS_CONFIG_FILE', join(directory, 'config'));
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  await rotate('OLD');
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await Promise.all(stops.splice(0).map((stop) => stop()));
});

function rotate(id: string, isTemporary = true): Promise<void> {
  const lines = [
    `aws_access_key_id = ${id}`,
    'aws_secret_access_key = s',
    ...(isTemporary ? [`aws_session_token = t-${id}`] : []),
  ];
  return writeFile(join(directory, 'credentials'), ['[default]', ...lines, ''].join('\n'));
}

async function against(answers: readonly Answer[], credentials: S3Credentials = { kind: 'default-chain' }) {
  const { endpoint, seen, stop } = await startScriptedServer(answers);
  const store = new S3ObjectStore(
    { region: 'eu-west-1', endpoint, pathStyle: true, credentials },
    new SystemClock(),
  );
  stops.push(stop, () => store.close());
  return {
    store,
    tokens: () => seen.map(({ headers }) => headers['x-amz-security-token']),
    keys: () => seen.map(({ headers }) => /Credential=([^/]+)/.exec(headers.authorization ?? '')?.[1]),
  };
}

/** Allows one attempt per request, so that only the extra retry after a credentials refresh can happen. */
function retrying(store: ObjectStore): ObjectStore {
  const retry = { attempts: 1, baseDelayMs: 1, maxDelayMs: 1 };
  const parts = { store: 's', clock: new SystemClock(), random: new SystemRandom(), metrics: unmeasured };
  return new RetryingStore(store, retry, parts);
}

it('the AWS shared credentials file is reread when S3 reports an expired session token', async () => {
  const { store, tokens } = await against([
    { status: 404, body: errorXml('NoSuchKey') },
    { status: 400, body: errorXml('ExpiredToken') },
    { status: 404, body: errorXml('NoSuchKey') },
  ]);
  await store.get(object);
  await rotate('NEWER');
  await expect(store.get(object)).rejects.toMatchObject({ kind: 'expired-credentials' });
  await store.get(object);
  expect(tokens()).toEqual(['t-OLD', 't-OLD', 't-NEWER']);
});

describe('a missing AWS profile', () => {
  it('the error for a missing AWS profile names AWS_PROFILE and the shared AWS files', async () => {
    vi.stubEnv('AWS_PROFILE', 'nope');
    const { store } = await against([{ status: 404 }]);
    await expect(store.head(object)).rejects.toMatchObject({
      kind: 'no-credentials',
      message: expect.stringMatching(
        /^the AWS profile nope that AWS_PROFILE names does not exist: found neither \[nope\] in .*AWS_SHARED_CREDENTIALS_FILE.* nor \[profile nope\] in .*AWS_CONFIG_FILE/,
      ) as string,
    });
  });

  it('the S3 adapter does not fall back to the instance role if the configured AWS profile is missing', async () => {
    vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', (await roleOfTheMachine()).endpoint);
    const { store, keys: used } = await against([{ status: 404 }], {
      kind: 'default-chain',
      profile: 'nope',
    });
    await expect(store.head(object)).rejects.toThrow(
      /^the AWS profile nope that stores\.NAME\.credentials\.profile names does not exist/,
    );
    await writeFile(join(directory, 'config'), '[profile nope]\nregion = eu-west-1\n');
    await expect(store.head(object)).resolves.toBeUndefined();
    expect(used()).toEqual(['MACHINE']);
  });

  async function roleOfTheMachine() {
    const expiration = new Date(Date.now() + 3_600_000).toISOString();
    const body = { AccessKeyId: 'MACHINE', SecretAccessKey: 's', Token: 't', Expiration: expiration };
    const server = await startScriptedServer([{ status: 200, body: JSON.stringify(body) }]);
    stops.push(server.stop);
    return server;
  }
});

describe('keys that expire while the metadata service throttles', () => {
  const lifetimeMs = 3_600_000;

  /** The service gives out keys once, and then responds with 429. */
  async function againstThrottled(answers: readonly Answer[]) {
    let isThrottling = false;
    const metadata = await startScriptedServer(({ url }) => {
      if (isThrottling) return { status: 429 };
      isThrottling = url.endsWith('/etl');
      const Expiration = new Date(Date.now() + lifetimeMs).toISOString();
      const keys = { AccessKeyId: 'A', SecretAccessKey: 's', Token: 't', Expiration };
      return { status: 200, body: isThrottling ? JSON.stringify(keys) : 'etl' };
    });
    stops.push(metadata.stop);
    await rm(join(directory, 'credentials'));
    vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', metadata.endpoint);
    vi.stubEnv('AWS_EC2_METADATA_DISABLED', undefined);
    return (await against(answers)).store;
  }
  const outage = { kind: 'unavailable', message: expect.stringContaining('status 429') as string };

  it('signing fails transiently in the last second of the keys', async () => {
    const store = await againstThrottled([]);
    vi.setSystemTime(Date.now());
    onTestFinished(() => void vi.useRealTimers());
    await store.preparePut(object, {}, 30);
    vi.setSystemTime(Date.now() + lifetimeMs - 500);
    await expect(store.preparePut(object, {}, 30)).rejects.toMatchObject(outage);
  });

  it('a request fails transiently if the keys have expired only by the store’s clock', async () => {
    const store = await againstThrottled([{ status: 400, body: errorXml('ExpiredToken') }]);
    await expect(retrying(store).get(object)).rejects.toMatchObject(outage);
  });
});

describe('a rotated long-term key', () => {
  const absent = { status: 404, body: errorXml('NoSuchKey') };
  const unknown = { status: 403, body: errorXml('InvalidAccessKeyId') };
  const sources = ['default-chain', 'file'] as const;
  const sourceOf = (kind: (typeof sources)[number]): S3Credentials =>
    kind === 'file' ? { kind, path: join(directory, 'credentials') } : { kind };

  it.each(sources)('a rotated access key is reloaded after S3 rejects the old key: %s', async (kind) => {
    await rotate('OLD', false);
    const { store, keys } = await against([absent, unknown, absent], sourceOf(kind));
    const repeated = retrying(store);
    await repeated.get(object);
    await rotate('NEWER', false);
    await expect(repeated.get(object)).resolves.toBeUndefined();
    expect(keys()).toEqual(['OLD', 'OLD', 'NEWER']);
  });

  it('a rotated access key is reloaded after a HEAD request gets a 403, which carries no error code', async () => {
    await rotate('OLD', false);
    const { store, keys } = await against([{ status: 404 }, { status: 403 }, { status: 404 }]);
    const repeated = retrying(store);
    await repeated.head(object);
    await rotate('NEWER', false);
    await expect(repeated.head(object)).resolves.toBeUndefined();
    expect(keys()).toEqual(['OLD', 'OLD', 'NEWER']);
  });

  it.each(sources)(
    'a request fails with access-denied and is not retried if reloading gives the same rejected access key: %s',
    async (kind) => {
      await rotate('OLD', false);
      const { store, keys } = await against([unknown], sourceOf(kind));
      await expect(retrying(store).get(object)).rejects.toMatchObject({ kind: 'access-denied' });
      expect(keys()).toEqual(['OLD']);
    },
  );
});

describe('a HEAD that gets a 400 without a body', () => {
  it('a HEAD request that gets a 400 without a body is retried with a fresh session token', async () => {
    const { store, tokens } = await against([{ status: 404 }, { status: 400 }, { status: 404 }]);
    const repeated = retrying(store);
    await repeated.head(object);
    await rotate('NEWER');
    await expect(repeated.head(object)).resolves.toBeUndefined();
    expect(tokens()).toEqual(['t-OLD', 't-OLD', 't-NEWER']);
  });

  it('the error lists the possible causes if a HEAD request still gets a 400 with a fresh session token', async () => {
    const { store } = await against([{ status: 400 }]);
    await expect(store.head(object)).rejects.toMatchObject({
      kind: 'expired-credentials',
      message: expect.stringContaining('the region is wrong') as string,
    });
  });

  it('a HEAD request that gets a 400 is treated as invalid if the credentials have no session token', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'AKID');
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', 's');
    const { store } = await against([{ status: 400 }]);
    await expect(store.head(object)).rejects.toMatchObject({ kind: 'invalid' });
  });
});
