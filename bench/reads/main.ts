// Compares Spark's default reads, which are consistent, with stock Spark's own listing in one application.
import { randomUUID } from 'node:crypto';
import { runJob } from '../../src/index.js';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { bundleJar } from '../../test/support/java/bundle-jar.js';
import { SparkRun } from '../../test/support/spark/index.js';
import { alignTable } from '../../test/support/stack.js';
import { benchSpark } from '../lib/bench-spark.js';
import { options } from '../lib/options.js';
import { median, report, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';
import { noDelay, profileOf } from '../lib/store-profiles.js';
import { runStep } from '../spark/session.js';

const chosen = options({ partitions: 2_000, files: 200_000, slots: 16, rounds: 3, repeats: 7 });
const bucket = 'bench';
const s3 = profileOf('s3');
const readers = { stock: { 'commitbridge.spark.consistent-reads': 'false' }, default: {} };
type Reader = keyof typeof readers;

interface Query {
  readonly ms: number;
  readonly lists: number;
  readonly heapMib: number;
}

const uri = (directory: string): string => `s3a://${bucket}/${directory}`;
const byPath = (directory: string): string => `text.\`${uri(directory)}\``;
const times = (sql: (index: number) => string): string[] =>
  Array.from({ length: chosen.repeats }, (_, index) => sql(index));

/** A query with a limit lists every file and opens one, so the listing has its largest share of the time. */
const whole = 'select * from wide limit 1';
/** The statements of one session, in order. */
const cases: Readonly<Record<string, readonly string[]>> = {
  'one partition': times((index) => `select * from wide where p = ${index}`),
  'the first query of all partitions': [whole],
  'a repeated query': times(() => whole),
  'a small directory': times(() => `select * from ${byPath('small')}`),
  'a small directory, just written': times(() => `select * from ${byPath('recent')}`),
  'all partitions by path': [`select * from ${byPath('wide')} limit 1`],
};

const sink = await Sink.start();
// Without timers, the daemon sends only the requests of the queries.
const config = { cleanup: { interval: '0s' }, health: { interval: '1h' }, recovery: { enabled: false } };
const daemon = await Daemon.start({ store: sink.access, bucket, config });
const spark = await SparkRun.start({
  steps: [],
  follow: true,
  version: benchSpark,
  master: `local[${chosen.slots}]`,
  s3: sink.access,
  bundleJar,
  // Drop the tests' JVM options, so that the JIT compiler works as in production.
  jvm: [],
  driverOptions: ['-Xmx3g', ...(await sink.javaOptions())],
  conf: {
    'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
    'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
  },
});
try {
  const rows = [['', 'stock', 'default', 'ratio', 'added round trips', 'LISTs of stock', 'LISTs of default']];
  rows.push(...(await compareTimes()));
  say(alignTable(rows));
  rows.push(...(await compareHeaps()));
  report(chosen.json, rows, {});
} finally {
  spark.kill();
  await spark.result;
  await daemon.stop();
  await sink.stop();
}

async function compareTimes(): Promise<string[][]> {
  await createTable('wide', chosen.partitions);
  await createFiles(['small', 'small']);
  await runJob(uri('recent'), { daemon: daemon.endpoint }, (job) =>
    Promise.all(['a', 'b'].map((name) => job.writeFile(name, 'row\n'))),
  );
  const titles = Object.entries(cases).flatMap(([title, statements]) => statements.map(() => title));
  const found: (Query & { title: string | undefined; reader: Reader })[] = [];
  // Round 0 warms the JVM up.
  for (let round = 0; round <= chosen.rounds; round++) {
    await sink.set({ ...(round === 0 ? noDelay : s3), trace: true });
    for (const reader of round % 2 === 0
      ? (['stock', 'default'] as const)
      : (['default', 'stock'] as const)) {
      say(`round ${round}: ${reader}`);
      const queries = await run(reader, Object.values(cases).flat());
      if (round > 0) found.push(...queries.map((query, at) => ({ ...query, title: titles[at], reader })));
    }
  }
  // The latency is log-normal, so its mean is above its median.
  const roundTripMs = s3.latency_ms * Math.exp(s3.sigma ** 2 / 2);
  return Object.keys(cases).map((title) => {
    const of = (reader: Reader, field: keyof Query): number =>
      median(
        found.filter((each) => each.title === title && each.reader === reader).map((each) => each[field]),
      );
    const [stock, ours] = [of('stock', 'ms'), of('default', 'ms')];
    const added = ((ours - stock) / roundTripMs).toFixed(1);
    const lists = [of('stock', 'lists'), of('default', 'lists')].map(String);
    return [`${title}, ms`, stock.toFixed(0), ours.toFixed(0), (ours / stock).toFixed(2), added, ...lists];
  });
}

/** Measures the live heap after a query. Stock runs first, so whatever a session leaves counts against us. */
async function compareHeaps(): Promise<string[][]> {
  await sink.set(noDelay);
  await createTable('large', chosen.files);
  const view = `create temporary view v using text options (path '${uri('large')}')`;
  const sessions = {
    'by name': ['select * from large limit 1', 'refresh table large'],
    // Spark's shared cache would keep the view's files after its session.
    'by path': [
      'set spark.sql.hive.filesourcePartitionFileCacheSize=0',
      view,
      'select * from v limit 1',
      'drop view v',
    ],
  };
  const heaps = new Map<string, number>();
  for (const reader of ['stock', 'default'] as const) {
    for (const [title, statements] of Object.entries(sessions)) {
      say(`heap ${title}: ${reader}`);
      heaps.set(title + reader, (await run(reader, statements, true)).at(-2)?.heapMib ?? NaN);
    }
  }
  return Object.keys(sessions).map((title) => {
    const [stock = NaN, ours = NaN] = [heaps.get(`${title}stock`), heaps.get(`${title}default`)];
    const cells = [stock.toFixed(0), ours.toFixed(0), (ours / stock).toFixed(2)];
    return [`heap with ${chosen.files} files ${title}, MiB`, ...cells];
  });
}

/** Runs the statements in a new session. */
async function run(reader: Reader, statements: string[], heap = false): Promise<Query[]> {
  await sink.forgetCounts();
  const { queries = [] } = await runStep(spark, { do: 'timed-sql', statements, heap, conf: readers[reader] });
  if (queries.some(({ rows }, at) => rows === 0 && statements[at]?.startsWith('select') === true))
    throw new Error(`A query of the reader "${reader}" has found no rows.`);
  if (spark.log.includes('may see part of a job'))
    throw new Error(`A read was not consistent:\n${spark.log}`);
  const lists = (await sink.trace()).filter(({ kind }) => kind === 'list');
  return queries.map(({ start, end, heap: bytes = NaN }) => ({
    ms: end - start,
    lists: lists.filter((list) => list.start >= start && list.start < end).length,
    heapMib: bytes / 2 ** 20,
  }));
}

async function createTable(name: string, files: number): Promise<void> {
  await createFiles(Array.from({ length: files }, (_, index) => `${name}/p=${index % chosen.partitions}`));
  const statements = [
    `create table ${name} (value string, p int) using text partitioned by (p) location '${uri(name)}'`,
    `msck repair table ${name}`,
  ];
  await runStep(spark, { do: 'sql', statements, conf: { 'spark.sql.hive.gatherFastStats': 'false' } });
}

function createFiles(directories: readonly string[]): Promise<void> {
  return sink.create(
    bucket,
    directories.map((directory) => ({ key: `${directory}/part-00000-${randomUUID()}.c000.txt`, etag: '0' })),
  );
}
