import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { byDepth } from '../../scripts/lib/depth.mjs';
import { testSeed } from '../../scripts/lib/seed.mjs';
import { files, runJob, runTask } from '../../src/index.js';
import { runInProcess } from '../support/daemon/command.js';
import { startServed } from '../support/daemon/served-daemon.js';
import { DaemonClient } from '../support/memory-daemon/client.js';
import { Refusal } from '../support/s3-double/index.js';
import { everyNth } from '../support/sampling.js';
import { Disk, type Variables } from './lakes.js';
import { faultsOf, FickleCloud, type Fault, type Target } from './passing-faults/fickle-cloud.js';
import { programsOn } from './reruns/programs.js';

const disk = new Disk();
const table = 's3://lake/team/t';
const tokenFile = join(disk.directoryWith({ token: 'jwt' }), 'token');
const programs = programsOn(disk);

/** Each run names its files differently, as Spark does, so that a second publication shows. */
function newFiles(): Record<string, Buffer> {
  const run = randomBytes(4).toString('hex');
  return { [`p/large-${run}`]: Buffer.alloc(40_000), [`p/small-${run}`]: Buffer.from('row') };
}

/** The AWS SDK of this process reads the variables too. */
function environmentOf({ endpoint }: FickleCloud): Variables {
  const env = {
    HOME: disk.home,
    AWS_ENDPOINT_URL: endpoint,
    AWS_ENDPOINT_URL_STS: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_ROLE_ARN: 'arn:aws:iam::1:role/admin',
    AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  return env;
}
afterEach(() => void vi.unstubAllEnvs());

function startDaemon(env: Variables, more: Variables = {}): ReturnType<typeof startServed> {
  const COMMITBRIDGE_ROOTS = JSON.stringify([{ uri: 's3a://lake/team/', store: 'main', staging: 'auto' }]);
  return startServed({ ...env, COMMITBRIDGE_STORES_MAIN_TYPE: 's3', COMMITBRIDGE_ROOTS, ...more });
}

function runOn(daemon: string): Promise<unknown> {
  return runJob(table, { daemon, idempotencyKey: 'monday' }, async (job) => {
    const written = await runTask(job.task(0), async (task) => {
      for (const [path, data] of Object.entries(newFiles())) await task.writeFile(path, data);
    });
    job.add(written);
  });
}

/** Each runs the keyed job, and resolves to its error. */
const writers: Record<string, (env: Variables) => Promise<string | undefined>> = {
  async publish(env) {
    const args = ['publish', disk.directoryWith(newFiles()), table, '--idempotency-key', 'monday'];
    const { code, stderr } = await runInProcess(args, env);
    return code === 0 ? undefined : stderr;
  },
  async Python(env) {
    const keyed = { ...env, JOB_KEY: 'monday' };
    const { code, stderr } = await programs.Python(disk.directoryWith(newFiles()), table, 'append', keyed)
      .result;
    return code === 0 ? undefined : stderr;
  },
  async 'a daemon'(env) {
    const daemon = await startDaemon(env);
    return runOn(daemon.address)
      .then(() => undefined, String)
      .finally(() => daemon.stop());
  },
};

describe.each(Object.entries(writers))('a keyed job of %s and its rerun', (_name, write) => {
  /** The same fault hits both runs. A run may fail, if its retry succeeds. */
  async function runTwice(fault?: Fault) {
    const cloud = await FickleCloud.start();
    try {
      const env = environmentOf(cloud);
      const most = { fetch: 0, request: 0 };
      for (const run of ['first run', 'rerun']) {
        cloud.beginRun(fault);
        const error = await write(env);
        for (const target of ['fetch', 'request'] as const)
          most[target] = Math.max(most[target], cloud.counts[target]);
        cloud.beginRun();
        expect(error && (await write(env)), `the ${run} after ${JSON.stringify(fault)}`).toBeUndefined();
      }
      // Two runs that were misled in the same way would agree with each other.
      if (fault?.target === 'fetch') expect(await write(env)).toBeUndefined();
      return { most, state: await cloud.state() };
    } finally {
      await cloud.stop();
    }
  }

  let healthy: ReturnType<typeof runTwice> | undefined;

  it.each<[Target, number]>([
    ['fetch', 1],
    ['request', byDepth(100, 1)],
  ])(
    'keep their staging root, findings and rows if one %s fails',
    async (target, stride) => {
      const { most, state } = await (healthy ??= runTwice());
      expect(state).toEqual({
        stagings: ['team/.commitbridge/jobs'],
        findings: [expect.objectContaining({ conditionalDelete: true })],
        rows: ['large', 'small'],
      });
      const seed = testSeed();
      const points = everyNth([...Array(most[target]).keys()], stride, seed);
      expect(points).not.toEqual([]);
      for (const at of points) {
        // The first fetch is that of the search, where a refusal is the dangerous fault.
        const hows = faultsOf[target].slice(0, target === 'fetch' && at === 0 ? 2 : undefined);
        const fault = { target, at, how: hows[(at + seed) % hows.length]! };
        expect.soft((await runTwice(fault)).state, JSON.stringify(fault)).toEqual(state);
      }
    },
    byDepth(300_000, 3_600_000),
  );
});

async function startCloud(): Promise<FickleCloud> {
  const cloud = await FickleCloud.start();
  onTestFinished(() => cloud.stop());
  return cloud;
}

const listsTeamStaging = ({ url }: IncomingMessage): boolean => url!.includes('prefix=team%2F.commitbridge');

it.each([403, 404] as const)('a rerun fails if its search keeps getting a proxy’s page %i', async (how) => {
  const cloud = await startCloud();
  const publish = () => writers['publish']!(environmentOf(cloud));
  expect(await publish()).toBeUndefined();
  const before = await cloud.state();
  cloud.beginRun({ target: 'request', at: listsTeamStaging, how });
  expect(await publish()).toContain('not a store error');
  expect(await cloud.state()).toEqual(before);
});

it.each([405, 'InvalidAccessKeyId'] as const)('the probe stores every finding after one %s', async (how) => {
  const stateAfter = async (faults: number) => {
    const cloud = await startCloud();
    const isHit = ({ method, headers }: IncomingMessage): boolean =>
      how === 405 ? method === 'DELETE' && 'if-match' in headers : method === 'HEAD';
    const at = (request: IncomingMessage) =>
      isHit(request) && request.url!.includes('-parts') && faults-- > 0;
    cloud.beginRun({ target: 'request', at, how });
    expect(await writers['publish']!(environmentOf(cloud))).toBeUndefined();
    expect(faults).toBeLessThanOrEqual(0);
    return cloud.state();
  };
  expect(await stateAfter(1)).toEqual(await stateAfter(0));
});

it('`check` passes after its search has failed, and does not claim what depends on the staging root', async () => {
  const cloud = await startCloud();
  let refusals = 2;
  cloud.beginRun({ target: 'fetch', at: () => refusals-- > 0, how: 'AccessDenied' });
  const { code, stdout } = await runInProcess(['check', 's3://lake/team/'], environmentOf(cloud));
  expect(stdout).toContain('the search for the staging root has failed');
  expect(stdout).toMatch(/G8.*(unknown|weaker)/);
  expect(code, stdout).toBe(0);
});

it.each([
  ['refuses jobs and reads if the search then finds another staging root', true],
  ['runs jobs if the search then confirms the top of the bucket', false],
])('a daemon whose first search has failed %s', async (_name, hasTeamStaging) => {
  const cloud = await startCloud();
  const { s3 } = cloud;
  if (!hasTeamStaging) await s3.memory.delete(s3.memory.objects('lake')[0]!, {});
  s3.options.before = () => Promise.reject(new Refusal(503, 'SlowDown'));
  const daemon = await startDaemon(environmentOf(cloud), { COMMITBRIDGE_RETRY_ATTEMPTS: '1' });
  onTestFinished(() => daemon.stop());
  s3.options.before = undefined;
  for (const call of [() => files(table, { daemon: daemon.address }), () => runOn(daemon.address)]) {
    if (hasTeamStaging)
      await expect(call()).rejects.toThrow(/team\/\.commitbridge\/jobs.*Restart the daemon/);
    else await call();
  }
  expect((await cloud.state()).rows).toEqual(hasTeamStaging ? [] : ['large', 'small']);
});

it('a hurried read gives up on a silent store, even if the daemon has yet to confirm its staging root', async () => {
  const cloud = await startCloud();
  cloud.s3.options.before = () => Promise.reject(new Refusal(503, 'SlowDown'));
  const daemon = await startDaemon(environmentOf(cloud), { COMMITBRIDGE_RETRY_ATTEMPTS: '1' });
  onTestFinished(() => daemon.stop());
  cloud.s3.options.before = () => new Promise(() => undefined);
  const client = new DaemonClient(daemon.address);
  onTestFinished(() => client.close());
  await expect(client.listCommittedFiles({ directories: [table], failFast: true })).rejects.toThrow(
    /5000 ms/,
  );
});
