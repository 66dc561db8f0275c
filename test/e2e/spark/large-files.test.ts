// Large files with the default part sizes, on a real S3 server.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Daemon } from '../../support/daemon/daemon.js';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { errorBody, Observer, StoreReader, type ObservedRequest } from '../../support/observer/index.js';
import { startVersityGw } from '../../support/servers/index.js';
import { startTcpRouter } from '../../support/servers/tcp-router.js';
import { SparkRun } from '../../support/spark/index.js';

const mebibyte = 1024 * 1024;
/** A row is a little over 16 KiB, and each differs from all others. */
const rowsPerMib = 64;

const cleanups: (() => unknown)[] = [];
let server: Awaited<ReturnType<typeof startVersityGw>>;
let reader: StoreReader;
let spark: SparkRun;

beforeAll(async () => {
  server = await startVersityGw();
  cleanups.push(() => server.stop());
  reader = new StoreReader(server, 'lake');
  cleanups.push(() => reader.close());
  await reader.createBucket();
  spark = await SparkRun.start({
    steps: [],
    follow: true,
    s3: server,
    bundleJar,
    // A task that fails is not retried, so the jar itself must survive each fault.
    master: 'local[2]',
    driverOptions: ['-Xmx2g'],
    conf: {
      'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
      'spark.sql.parquet.compression.codec': 'none',
      'spark.sql.parquet.columnarReaderBatchSize': '256',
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

const partNumberOf = ({ target }: ObservedRequest): number => Number(/partNumber=(\d+)/.exec(target)?.[1]);

it('a Parquet file of 1 GiB has the rows of its query, although parts in its middle fail', async () => {
  const observer = await Observer.start({ endpoint: server.endpoint });
  onTestFinished(() => observer.stop());
  const firstTryOf = (part: number) =>
    ({
      kind: 'part',
      where: (request: ObservedRequest) => partNumberOf(request) === part,
      times: 1,
    }) as const;
  const faults = [
    observer.respond(firstTryOf(40), 503, errorBody('SlowDown', 'Please reduce your request rate.')),
    observer.dropRequest(firstTryOf(65)),
    observer.dropReply(firstTryOf(66)),
  ];

  await writeAndVerify(observer.endpoint, 'huge', 1, 1024);

  expect(faults.map(({ applied }) => applied)).toEqual([1, 1, 1]);
  const [file] = await reader.listObjects('huge/part-');
  const parts = Math.ceil(file!.sizeBytes / (8 * mebibyte));
  expect(observer.select({ kind: 'part', key: file!.key })).toHaveLength(parts + faults.length);
});

it('two tasks write 32 MiB each over a shared link of 10 Mbit/s', async () => {
  const link = await startTcpRouter(() => new URL(server.endpoint).host, 10e6 / 8);
  onTestFinished(() => link.stop());
  await writeAndVerify(`http://${link.address}`, 'slow', 2, 32);
});

/** The daemon signs its URLs for `endpoint`. Spark reads from the server itself. */
async function writeAndVerify(
  endpoint: string,
  table: string,
  files: number,
  fileMib: number,
): Promise<void> {
  const { region, accessKey, secretKey } = server;
  const daemon = await Daemon.start({ store: { endpoint, region, accessKey, secretKey }, bucket: 'lake' });
  try {
    const path = `s3a://lake/${table}`;
    const rows = files * fileMib * rowsPerMib;
    const query = `select id, repeat(md5(string(id)), 512) as text from range(0, ${rows}, 1, ${files})`;
    const conf = { 'commitbridge.endpoints': daemon.endpoint };
    expect((await spark.step({ do: 'save', format: 'parquet', path, query, conf })).error).toBeUndefined();

    const sizes = (await reader.listObjects(`${table}/part-`)).map(({ sizeBytes }) => sizeBytes / mebibyte);
    expect(sizes).toHaveLength(files);
    expect(Math.min(...sizes)).toBeGreaterThanOrEqual(fileMib);
    expect(await digestOf(`parquet.\`${path}\``)).toEqual([rows, (await digestOf(`(${query})`))[1]]);
    expect(await reader.listUploads(`${table}/`)).toEqual([]);
  } finally {
    await daemon.stop();
  }
}

async function digestOf(relation: string): Promise<number[]> {
  const statements = [`select concat_ws(' ', count(*), sum(hash(id, text))) from ${relation}`];
  const { texts = [], error } = await spark.step({ do: 'sql', statements });
  expect(error).toBeUndefined();
  return texts.join().match(/-?\d+/g)!.map(Number);
}
