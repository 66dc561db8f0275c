import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { bundleJar } from '../../scripts/lib/bundle-jar.js';
import { Daemon } from '../../scripts/lib/daemon.js';
import { GcsDouble } from '../support/gcs-double/gcs-double.js';
import { repoRoot } from '../support/servers/index.js';
import { installGcsConnector, SparkRun, type SparkStep } from '../support/spark/index.js';

/** Hadoop 3.5 has defaults for a connector of its own, as `64m`, which Google's doesn't read. */
const sizes = [
  'block.size',
  'rewrite.max.chunk.size',
  'outputstream.buffer.size',
  'inputstream.inplace.seek.limit',
  'inputstream.min.range.request.size',
];

let double: GcsDouble;
let daemon: Daemon;
beforeAll(async () => {
  double = await GcsDouble.start();
  double.limitsRewrites = true;
  daemon = await Daemon.serve({
    stores: { main: { type: 'gcs', endpoint: double.endpoint, credentials: double.identity.hmac } },
    roots: [{ uri: 'gs://lake/', store: 'main' }],
  });
});
afterAll(async () => {
  await daemon.stop();
  await double.stop();
});

it('check warns of nothing but Completes without a condition', async () => {
  const args = [join(repoRoot, 'dist/main.js'), 'check', '--config', daemon.configFile];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: {} });
  expect(stdout.split('\n').filter((line) => /^(warn|failed|unmet|skipped)/.test(line))).toEqual([
    expect.stringContaining('conditional complete'),
  ]);
});

it('stock Spark writes a table, overwrites it while an executor dies, and reads it by Google’s connector', async () => {
  const spark = await SparkRun.start({
    ...{ steps: [], follow: true, bundleJar, jars: [await installGcsConnector()] },
    master: 'local-cluster[1,2,1024]',
    conf: {
      'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
      'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
      'spark.hadoop.commitbridge.schemes': 'gs',
      'spark.hadoop.fs.gs.impl': 'com.google.cloud.hadoop.fs.gcs.GoogleHadoopFileSystem',
      ...Object.fromEntries(sizes.map((name) => [`spark.hadoop.fs.gs.${name}`, String(8 * 1024 * 1024)])),
      'spark.hadoop.fs.gs.auth.type': 'UNAUTHENTICATED',
      'spark.hadoop.fs.gs.client.type': 'HTTP_API_CLIENT',
      'spark.hadoop.fs.gs.storage.root.url': `${double.endpoint}/`,
    },
  });
  onTestFinished(async () => {
    spark.kill();
    await spark.result;
  });
  const run = async (step: SparkStep) => {
    const result = await spark.step(step);
    expect(result.error).toBeUndefined();
    return result;
  };
  const table = { path: 'gs://lake/table', format: 'parquet' } as const;
  const write = { do: 'write', ...table, tasks: 2, partition_by: 'p' } as const;
  await run({ ...write, rows: 600 });
  expect(await run({ do: 'read', ...table })).toMatchObject({
    rows: 600,
    distinct_ids: 600,
    wrong_values: 0,
  });

  const executors = await spark.executorPids();
  const conf = { 'commitbridge.inline-limit': '0' };
  await run({ ...write, first: 1_000, rows: 100, mode: 'overwrite', fault: { task: 1, how: 'kill' }, conf });
  expect(await spark.executorPids()).not.toEqual(executors);
  expect(await run({ do: 'read', ...table })).toMatchObject({ rows: 100, sum_ids: 104_950, wrong_values: 0 });
  const records = () => double.memory.objects().filter(({ key }) => /\/(tasks|opened|claims)\//.test(key));
  await expect.poll(() => [double.memory.uploads(), records()]).toEqual([[], []]);
});
