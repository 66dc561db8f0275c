import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { OssObjectStore } from '../../src/adapters/oss/oss-object-store.js';
import { SystemClock } from '../../src/adapters/system/clock.js';
import { SystemRandom } from '../../src/adapters/system/random.js';
import { checkRoot } from '../../src/cli/check/check-root.js';
import type { Finding } from '../../src/cli/check/findings.js';
import type { RootConfig } from '../../src/config/config.js';
import { startServed } from '../support/daemon/served-daemon.js';
import { DaemonClient, type wire } from '../support/memory-daemon/index.js';
import { OssDouble } from '../support/oss-double/index.js';

const [tables, states] = ['tables', 'states'];

let double: OssDouble;
const stops: (() => unknown)[] = [];
beforeEach(async () => {
  double = await OssDouble.start({ buckets: [tables, states] });
  stops.push(() => double.stop());
});
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop();
});

async function startDaemon(staging: string): Promise<DaemonClient> {
  const daemon = await startServed({
    COMMITBRIDGE_STORES_MAIN_TYPE: 'oss',
    COMMITBRIDGE_STORES_MAIN_ENDPOINT: double.endpoint,
    COMMITBRIDGE_STORES_MAIN_REGION: double.region,
    COMMITBRIDGE_STORES_MAIN_PATH_STYLE: 'true',
    COMMITBRIDGE_STORES_MAIN_CREDENTIALS_ACCESS_KEY_ID: double.accessKey.accessKeyId,
    COMMITBRIDGE_STORES_MAIN_CREDENTIALS_SECRET_ACCESS_KEY: double.accessKey.accessKeySecret,
    COMMITBRIDGE_ROOTS: `[{uri: 'oss://${tables}/', store: main, staging: 'oss://${staging}/jobs'}]`,
  });
  stops.push(() => daemon.stop());
  const client = new DaemonClient(daemon.address);
  stops.push(() => client.close());
  return client;
}

async function check(staging: string): Promise<Map<string, Finding>> {
  const store = new OssObjectStore(
    {
      region: double.region,
      endpoint: double.endpoint,
      addressing: 'path',
      credentials: { kind: 'static', ...double.accessKey },
    },
    new SystemClock(),
  );
  const root: RootConfig = {
    index: 0,
    uri: `oss://${tables}/`,
    store: 'main',
    principals: undefined,
    dataPlane: 'direct',
    listing: 'never',
    location: { scheme: 'oss', bucket: tables, key: '' },
    staging: { scheme: 'oss', bucket: staging, key: 'jobs' },
  };
  const findings = await checkRoot(root, store, {
    clock: new SystemClock(),
    random: new SystemRandom(),
    configured: {},
  });
  await store.close();
  return new Map(findings.map((finding) => [finding.check, finding]));
}

function keysOf(bucket: string): string[] {
  return [...double.stateOf(bucket).versions.entriesFrom('')].map(([key]) => key);
}

function setUp(client: DaemonClient, token: string): Promise<unknown> {
  return client.setupJob({ job: jobOf(token), setupId: token, options: {}, protocolVersion: 1 });
}

function jobOf(token: string): wire.JobRef {
  return { tokens: [token], jobAttempt: 0, destination: `oss://${tables}/t` };
}

/** Runs and commits a job that writes one file. */
async function run(client: DaemonClient, token: string): Promise<void> {
  await setUp(client, token);
  const job = jobOf(token);
  const attempt = { task: 'm-000000', attemptNumber: 0, attemptId: `attempt_${token}` };
  const uri = `oss://${tables}/t/${token}`;
  const { file, signedParts } = await client.openFile({ job, attempt, uri, partsToSign: 1 });
  const [signed] = signedParts;
  const answer = await fetch(signed!.url, { method: 'PUT', body: 'five!', headers: { ...signed!.headers } });
  const part = { partNumber: 1, etag: answer.headers.get('etag') ?? '', sizeBytes: 5 };
  await client.commitTask({ job, attempt, fileCount: 1 }, [{ pending: file, parts: [part] }]);
  await client.commitJob({ job });
}

describe('a bucket with a retention policy', () => {
  beforeEach(() => {
    double.stateOf(tables).isRetained = true;
  });

  it('a bucket with a retention policy is rejected as a staging root, and the error names the policy and the setting', async () => {
    expect((await check(tables)).get('overwrite')).toMatchObject({
      status: 'unmet',
      message: expect.stringMatching(
        /^roots\[0\]\.staging .* does not allow objects to be overwritten or deleted there .*FileImmutable.* Put the staging root in a bucket that has no retention policy and no rule against overwrites\./,
      ) as string,
    });
    const client = await startDaemon(tables);
    await expect(setUp(client, 'refused')).rejects.toMatchObject({
      reason: 'UNSUPPORTED',
      message: expect.stringMatching(/retention policy.*roots\[\]\.staging/) as string,
    });
    expect(keysOf(tables).filter((key) => !key.includes('commitbridge-check'))).toEqual([]);
  });

  it('in a bucket with a retention policy, a second job for the same directory is rejected before it publishes anything', async () => {
    const client = await startDaemon(states);
    await run(client, 'first');
    expect(keysOf(tables)).toEqual(['t/_SUCCESS', 't/first']);
    expect((await check(states)).get('file of a job')).toMatchObject({
      status: 'warn',
      message: expect.stringMatching(
        /retention policy.*Each directory can be written by only one job/,
      ) as string,
    });
    await expect(run(client, 'second')).rejects.toMatchObject({
      reason: 'UNSUPPORTED',
      message: expect.stringMatching(/retention policy.*write to a new directory/) as string,
    });
    expect(keysOf(tables).filter((key) => key.endsWith('/second'))).toEqual([]);
  });
});

it('in a bucket with a hierarchical namespace, job records are deleted one by one', async () => {
  double.stateOf(states).isHierarchical = true;
  expect((await check(states)).get('delete many')).toMatchObject({
    status: 'ok',
    message: expect.stringContaining('deleted one by one') as string,
  });
  const client = await startDaemon(states);
  await run(client, 'job');
  await expect.poll(() => keysOf(states).filter((key) => /\/(tasks|opened)\//.test(key))).toEqual([]);
});
