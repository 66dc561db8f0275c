import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { committedPaths } from '../support/observer/index.js';
import { Daemon } from '../support/daemon/daemon.js';
import { bindings, stock, uploads } from '../e2e/spark-matrix/bindings.js';
import { hiddenFiles } from '../e2e/spark-matrix/hidden-files.js';
import type { SparkRun } from '../support/spark/index.js';
import {
  expectOverwriteDespiteKill,
  startSpark,
  stopSpark,
  succeed,
  warningsOfCheck,
} from '../support/spark/table-on-a-store.js';
import { newDirectory, removeDirectory, stagingKey } from './adapter-at.js';

const top = newDirectory();
let daemon: Daemon;
let spark: SparkRun;
beforeAll(async () => {
  daemon = await Daemon.serve({
    stores: { main: { type: 'file' } },
    roots: [{ uri: `file://${top}`, store: 'main' }],
  });
  spark = await startSpark(daemon, [], { 'commitbridge.schemes': 'file' });
});
afterAll(async () => {
  await stopSpark(spark);
  await daemon.stop();
  removeDirectory(top);
});

const fileOutputCommitter = (version: string) => ({
  ...stock,
  'mapreduce.fileoutputcommitter.algorithm.version': version,
});
const isByCommitbridge = async (path: string) => (await committedPaths(top)).includes(path);

it('the check command warns that a local filesystem has no conditional overwrite or conditional delete', async () => {
  expect((await warningsOfCheck(daemon)).filter((line) => !line.includes('lifecycle rules'))).toEqual([
    expect.stringContaining('conditional overwrite'),
    expect.stringContaining('conditional delete'),
  ]);
});

// This is the daemon's first job, so the plain file is also in the way of its output probe.
it('a successful overwrite replaces a regular file at the destination path, and a failed overwrite keeps it', async () => {
  const table = { path: `${top}/plain`, format: 'json' } as const;
  const write = {
    do: 'write',
    ...table,
    rows: 4,
    tasks: 2,
    mode: 'overwrite',
    conf: uploads.protocol,
  } as const;
  writeFileSync(table.path, 'old');
  expect((await spark.step({ ...write, fault: { task: 1, attempts: 4 } })).ok).toBe(false);
  expect(readFileSync(table.path, 'utf8')).toBe('old');
  await succeed(spark, write);
  expect(await succeed(spark, { do: 'read', ...table })).toMatchObject({ rows: 4, wrong_values: 0 });
  expect(await isByCommitbridge(table.path)).toBe(true);
});

hiddenFiles(
  () => spark,
  (directory) => `file://${top}/${directory}`,
);

it('stock Spark writes a table, overwrites it while an executor dies, and reads it', async () => {
  await expectOverwriteDespiteKill(spark, `file://${top}/table`);
  expect(await isByCommitbridge(`${top}/table`)).toBe(true);
  const staged = () => readdirSync(join(top, stagingKey), { recursive: true }).join();
  await expect.poll(staged).not.toMatch(/(tasks|opened|claims|\.uploads)\//);
});

it('an overwrite removes the old partitions and checksum files that FileOutputCommitter wrote', async () => {
  const table = { path: `${top}/a b%41`, format: 'parquet', value_bytes: 65_536 } as const;
  const write = { do: 'write', ...table, tasks: 1, partition_by: 'p' } as const;
  await succeed(spark, { ...write, rows: 3, conf: fileOutputCommitter('1') });
  await succeed(spark, { ...write, rows: 300, partitions: 1, mode: 'overwrite' });
  expect(await succeed(spark, { do: 'read', ...table })).toMatchObject({ rows: 300, wrong_values: 0 });
  expect(readdirSync(table.path).sort()).toEqual(['_SUCCESS', 'p=0']);
  expect(readdirSync(`${table.path}/p=0`)).toHaveLength(1);
});

it('Spark writes an RDD to a local directory through the old mapred API', async () => {
  const hadoop = { 'mapred.output.committer.class': 'io.commitbridge.mapred.BridgeOutputCommitter' };
  await succeed(spark, {
    do: 'rdd',
    call: 'saveAsHadoopFile',
    path: `${top}/rdd`,
    lines: 4,
    tasks: 2,
    hadoop,
  });
  expect(readdirSync(`${top}/rdd`).sort()).toEqual(['_SUCCESS', 'part-00000', 'part-00001']);
  expect(await isByCommitbridge(`${top}/rdd`)).toBe(true);
});

describe('comparison with FileOutputCommitter', () => {
  it.each([
    ['BridgeCommitProtocol', 'nothing', 'keeps', bindings.protocol],
    ['BridgeOutputCommitter', 'nothing', 'keeps', uploads.committers],
    ['FileOutputCommitter v1', 'nothing', 'loses', fileOutputCommitter('1')],
    ['FileOutputCommitter v2', 'files', 'loses', fileOutputCommitter('2')],
  ])('%s: a failed overwrite leaves %s behind, and %s the old files', async (name, own, old, conf) => {
    const path = join(top, name);
    const files = () =>
      (existsSync(path) ? readdirSync(path) : []).filter((each) => each.startsWith('part-'));
    // The failing third task starts only after one of the other tasks has committed.
    const write = { do: 'write', path, format: 'parquet', rows: 30, tasks: 3, conf } as const;
    await succeed(spark, write);
    expect(await isByCommitbridge(path)).toBe(name.startsWith('Bridge'));
    const before = files();
    const failed = await spark.step({ ...write, mode: 'overwrite', fault: { task: 2, attempts: 4 } });
    expect(failed.ok).toBe(false);
    expect(files().filter((each) => before.includes(each))).toHaveLength(old === 'keeps' ? 3 : 0);
    expect(files().some((each) => !before.includes(each))).toBe(own === 'files');
  });
});
