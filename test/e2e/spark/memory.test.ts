import { readdir, readlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { Observer, StoreReader } from '../../support/observer/index.js';
import { startVersityGw } from '../../support/servers/index.js';
import { SparkRun, type SaveStep } from '../../support/spark/index.js';
import { Daemon } from '../../support/daemon/daemon.js';

const scale = { heapMib: 1024, taskMib: 1024, openFiles: 200, openFileMib: 10 };
const tasks = 8;
/** A row is 16 KiB: its id in 43 characters, 381 times, and a newline. */
const rowOf = (id: string): string => `repeat(lpad(${id}, 43, '0'), 381)`;
const rowsPerMib = 64;
/** Parts double from 8 to 64 MiB, and the store takes 20 MB/s per connection. */
const delayMsOf = (partNumber: number): number => 420 * 2 ** Math.min(partNumber - 1, 3);
/** With default settings, a task sends its first three parts at once. */
const partsPerTask = 3;

const cleanups: (() => unknown)[] = [];
let spark: SparkRun;
/** The local files that the JVM had open while the store received parts. */
const spilled = new Set<string>();

beforeAll(async () => {
  const server = await startVersityGw();
  cleanups.push(() => server.stop());
  const reader = new StoreReader(server, 'lake');
  cleanups.push(() => reader.close());
  await reader.createBucket();
  const slow = await Observer.start({ endpoint: server.endpoint });
  cleanups.push(() => slow.stop());
  let parts = 0;
  slow.on({ kind: 'part' }, async ({ key, target }) => {
    // On a busy machine the tasks are slow too, so the store first lets all of them fill their buffers.
    parts += 1;
    while (key.startsWith('large/') && parts < tasks * partsPerTask) await sleep(50, null, { ref: false });
    for (const path of await openLocalFiles()) spilled.add(path);
    await sleep(delayMsOf(Number(/partNumber=(\d+)/.exec(target)?.[1])));
    return undefined;
  });
  const { region, accessKey, secretKey } = server;
  const store = { endpoint: slow.endpoint, region, accessKey, secretKey };
  const daemon = await Daemon.startOnRoots({ store, root: 's3a://lake/' });
  cleanups.push(() => daemon.stop());
  spark = await SparkRun.start({
    steps: [],
    follow: true,
    s3: server,
    bundleJar,
    // The executor shares its heap with the driver, and a task that fails is not retried.
    master: `local[${tasks}]`,
    jvm: ['-XX:+UseG1GC', '-XX:+ExitOnOutOfMemoryError'],
    driverOptions: [`-Xmx${scale.heapMib}m`],
    conf: {
      'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
      'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
    },
  });
  cleanups.push(() => {
    spark.kill();
    return spark.result;
  });
});

afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

it(`${tasks} tasks write ${scale.taskMib} MiB each to a slow store, in a heap of ${scale.heapMib} MiB`, async () => {
  const rows = tasks * scale.taskMib * rowsPerMib;
  await writeAndVerify(rows, {
    path: 's3a://lake/large',
    query: `select ${rowOf('id')} from range(0, ${rows}, 1, ${tasks})`,
  });
});

it(`one task has ${scale.openFiles} open files of ${scale.openFileMib} MiB, in a heap of ${scale.heapMib} MiB`, async () => {
  const rows = scale.openFiles * scale.openFileMib * rowsPerMib;
  await writeAndVerify(rows, {
    path: 's3a://lake/many',
    query: `select ${rowOf('id')}, id % ${scale.openFiles} as p from range(0, ${rows}, 1, 1)`,
    partition_by: 'p',
    conf: { 'spark.sql.maxConcurrentOutputFileWriters': String(scale.openFiles + 1) },
  });
});

async function writeAndVerify(rows: number, step: Omit<SaveStep, 'do' | 'format'>): Promise<void> {
  spilled.clear();
  expect((await spark.step({ do: 'save', format: 'text', ...step })).error).toBeUndefined();
  const read = await spark.step({
    do: 'sql',
    statements: [
      `select concat_ws(' ', count(*), size(collect_set(id)), max(id), count_if(value = ${rowOf('id')}))
       from (select /*+ coalesce(2) */ value, bigint(left(value, 43)) as id from text.\`${step.path}\`)`,
    ],
  });
  expect(read.texts?.join().match(/\d+/g)?.map(Number), read.error).toEqual([rows, rows, rows - 1, rows]);

  // The open files are read from /proc.
  if (process.platform !== 'linux') return;
  expect(spilled.size).toBeGreaterThan(0);
  for (const directory of new Set([...spilled].map((path) => dirname(path)))) {
    expect(directory, 'a local directory of Spark').toContain('/blockmgr-');
    expect((await readdir(directory)).filter((name) => name.startsWith('commitbridge'))).toEqual([]);
  }
  expect(await openLocalFiles()).toEqual([]);
}

/** The jar unlinks its files at once, so only the process's descriptors show them. */
async function openLocalFiles(): Promise<string[]> {
  if (process.platform !== 'linux') return [];
  const directory = `/proc/${spark.pid}/fd`;
  const paths = await Promise.all(
    (await readdir(directory)).map((name) => readlink(`${directory}/${name}`).catch(() => '')),
  );
  return paths.filter((path) => /\/commitbridge-\d+\.part/.test(path));
}
