import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { Observer, StoreReader } from '../../support/observer/index.js';
import { repoRoot, startS3Proxy, type S3Server } from '../../support/servers/index.js';
import { SparkRun } from '../../support/spark/index.js';
import { Gate } from './gate.js';

/** The default of `recovery.after`. */
const staleAfterMs = 150_000;
const write = { do: 'write', format: 'parquet', rows: 60, tasks: 2 } as const;

describe('Spark applications with BridgePlugin that write one table', () => {
  let server: S3Server;
  let observer: Observer;
  let reader: StoreReader;
  let home: string;
  let first: SparkRun;
  let second: SparkRun;
  const started: SparkRun[] = [];

  async function startSpark(): Promise<SparkRun> {
    const spark = await SparkRun.start({
      steps: [],
      follow: true,
      master: 'local[2]',
      bundleJar,
      s3: { ...server, endpoint: observer.endpoint },
      conf: {
        'spark.plugins': 'io.commitbridge.spark.BridgePlugin',
        'spark.hadoop.commitbridge.daemon.config': join(home, 'commitbridge.yaml'),
        'spark.hadoop.commitbridge.daemon.executable': join(repoRoot, 'dist/main.js'),
        'spark.hadoop.commitbridge.inline-limit': '0',
        'spark.sql.sources.partitionOverwriteMode': 'dynamic',
      },
    });
    started.push(spark);
    return spark;
  }

  beforeAll(async () => {
    server = await startS3Proxy();
    observer = await Observer.start({ endpoint: server.endpoint });
    reader = new StoreReader(server, 'lake');
    await reader.createBucket();
    home = await mkdtemp(join(tmpdir(), 'commitbridge-daemon-'));
    const credentials = { accessKeyId: server.accessKey, secretAccessKey: server.secretKey };
    const main = {
      type: 's3',
      endpoint: observer.endpoint,
      region: server.region,
      pathStyle: true,
      credentials,
    };
    const config = { stores: { main }, roots: [{ uri: 's3a://lake/', store: 'main' }] };
    await writeFile(join(home, 'commitbridge.yaml'), stringify(config), { mode: 0o600 });
    first = await startSpark();
    second = await startSpark();
  });
  afterAll(async () => {
    for (const spark of started) spark.kill();
    await Promise.all(started.map(({ result }) => result));
    reader.close();
    await observer.stop();
    await server.stop();
    await rm(home, { recursive: true, force: true });
  });

  /** A daemon that outlives its driver finishes the commit. An evicted pod loses both. */
  async function killDaemons(): Promise<void> {
    const { stdout } = await promisify(execFile)('ps', ['-A', '-ww', '-o', 'pid=,args=']);
    for (const line of stdout.split('\n').filter((each) => each.includes(join(home, 'commitbridge.yaml')))) {
      try {
        process.kill(parseInt(line, 10), 'SIGKILL');
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    }
  }

  const dataFiles = async (table: string): Promise<string[]> =>
    (await reader.listObjects(`${table}/`)).map(({ key }) => key).filter((key) => key.endsWith('.parquet'));

  it('if two applications overwrite the same partition at once, the second waits and only one job’s rows remain', async () => {
    const overwrite = {
      ...write,
      path: 's3a://lake/days',
      mode: 'overwrite',
      partition_by: 'p',
      partitions: 1,
    } as const;
    const gate = new Gate(observer, { kind: 'complete', key: /^days\// }, { from: 2, sameKey: true });
    const writes = [first.step(overwrite)];
    await gate.reached;
    writes.push(second.step({ ...overwrite, first: 1_000, rows: 40 }));
    await expect.poll(() => second.log).toMatch(/The commit to s3a:\/\/lake\/days waits for job \S+/);
    gate.open();
    expect((await Promise.all(writes)).map(({ error }) => error)).toEqual([undefined, undefined]);
    const read = await first.step({ do: 'read', path: 's3a://lake/days', format: 'parquet' });
    expect(read, read.error).toMatchObject({ rows: 40, distinct_ids: 40, wrong_values: 0 });
  });

  it('an append that is killed mid-commit and run again later writes each row exactly once', async () => {
    second.kill();
    const append = { ...write, path: 's3a://lake/events', mode: 'append' } as const;
    const gate = new Gate(observer, { kind: 'complete', key: /^events\// }, { from: 2 });
    first.step(append).catch(() => undefined);
    await gate.reached;
    await expect.poll(() => dataFiles('events')).toHaveLength(1);
    first.kill();
    await killDaemons();
    await first.result;
    gate.drop();
    expect(await dataFiles('events')).toHaveLength(1);

    // Add a margin, because the store's timestamps have a resolution of one second.
    await sleep(staleAfterMs + 2_000);
    const rerun = await startSpark();
    expect((await rerun.step(append)).error, rerun.log).toBeUndefined();
    const read = await rerun.step({ do: 'read', path: 's3a://lake/events', format: 'parquet' });
    expect(read, read.error).toMatchObject({ rows: 60, distinct_ids: 60, wrong_values: 0 });
    expect(await reader.listUploads()).toEqual([]);
  });
});
