import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { bundleJar } from '../java/bundle-jar.js';
import type { Daemon } from '../daemon/daemon.js';
import { repoRoot } from '../servers/index.js';
import { smallJvm } from '../../../scripts/lib/small-jvm.mjs';
import { SparkRun, type SparkStep } from './index.js';

/** Runs `check` with a daemon's configuration, and returns the lines that report a problem or a skipped probe. */

export async function warningsOfCheck({ configFile }: Daemon): Promise<string[]> {
  const args = [join(repoRoot, 'dist/main.js'), 'check', '--config', configFile];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: {} });
  return stdout.split('\n').filter((line) => /^(warn|failed|unmet|skipped)/.test(line));
}

/** Starts a Spark application that uses the daemon, with one executor in a separate process. */
export function startSpark(
  daemon: Daemon,
  jars: string[],
  hadoop: Record<string, string>,
  properties: string[] = [],
): Promise<SparkRun> {
  const keys = Object.entries({ 'commitbridge.endpoints': daemon.endpoint, ...hadoop });
  return SparkRun.start({
    steps: [],
    follow: true,
    bundleJar,
    jars,
    master: 'local-cluster[1,2,1024]',
    ...(properties.length > 0 && { jvm: [...smallJvm, ...properties] }),
    conf: {
      'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
      ...Object.fromEntries(keys.map(([key, value]) => [`spark.hadoop.${key}`, value])),
    },
  });
}

export async function stopSpark(spark: SparkRun): Promise<void> {
  spark.kill();
  await spark.result;
}

export async function succeed(spark: SparkRun, step: SparkStep) {
  const result = await spark.step(step);
  expect(result.error).toBeUndefined();
  return result;
}

/** Writes a partitioned table of inline files, then overwrites it with uploads while the executor is killed. */
export async function expectOverwriteDespiteKill(spark: SparkRun, path: string): Promise<void> {
  const table = { path, format: 'parquet' } as const;
  const write = { do: 'write', ...table, tasks: 2, partition_by: 'p' } as const;
  const read = () => succeed(spark, { do: 'read', ...table });
  await succeed(spark, { ...write, rows: 600 });
  expect(await read()).toMatchObject({ rows: 600, distinct_ids: 600, wrong_values: 0 });

  const executors = await spark.executorPids();
  const conf = { 'commitbridge.inline-limit': '0' };
  await succeed(spark, {
    ...write,
    first: 1_000,
    rows: 100,
    mode: 'overwrite',
    fault: { task: 1, how: 'kill' },
    conf,
  });
  expect(await spark.executorPids()).not.toEqual(executors);
  expect(await read()).toMatchObject({ rows: 100, sum_ids: 104_950, wrong_values: 0 });
}
