import { runJob } from '../../src/index.js';
import { median, say } from '../lib/report.js';
import { noDelay, profileOf } from '../lib/store-profiles.js';
import { runStep } from '../spark/session.js';
import { createFiles, readers, uri, withRatio, type Application, type Reader } from './application.js';

type Sizes = Readonly<Record<'partitions' | 'files' | 'rounds' | 'repeats', number>>;

interface Query {
  readonly ms: number;
  readonly lists: number;
  readonly heapMib: number;
}

const s3 = profileOf('s3');
const byPath = (directory: string): string => `text.\`${uri(directory)}\``;

/** A query with a limit lists every file and opens one, so the listing has its largest share of the time. */
const whole = 'select * from wide limit 1';

/** Returns the statements of one session, in order, each with the title of its case. */
function statementsOf({ repeats }: Sizes): (readonly [title: string, sql: string])[] {
  const times = (sql: (index: number) => string): string[] =>
    Array.from({ length: repeats }, (_, index) => sql(index));
  return Object.entries({
    'one partition': times((index) => `select * from wide where p = ${index}`),
    'the first query of all partitions': [whole],
    'a repeated query': times(() => whole),
    'a small directory': times(() => `select * from ${byPath('small')}`),
    'a small directory, just written': times(() => `select * from ${byPath('recent')}`),
    'all partitions by path': times(() => `select * from ${byPath('wide')} limit 1`),
  }).flatMap(([title, statements]) => statements.map((sql) => [title, sql] as const));
}

/** A release has an application of its own, so its figures come with stock's in that application. */
export async function compareTimes(
  sizes: Sizes,
  ours: Application,
  release?: Application,
): Promise<string[][]> {
  const { sink } = ours;
  await createTable(ours, 'wide', sizes.partitions, sizes.partitions);
  await release?.register('wide');
  await createFiles(sink, ['small', 'small']);
  await runJob(uri('recent'), { daemon: ours.daemon.endpoint }, (job) =>
    Promise.all(['a', 'b'].map((name) => job.writeFile(name, 'row\n'))),
  );
  const statements = statementsOf(sizes);
  const contestants = [ours, release ?? []]
    .flat()
    .flatMap((application) =>
      (['stock', 'default'] as const).map((reader) => ({ application, reader, rounds: [] as Query[][] })),
    );
  // Round 0 warms the JVMs up.
  for (let round = 0; round <= sizes.rounds; round++) {
    await sink.set({ ...(round === 0 ? noDelay : s3), trace: true });
    for (const { application, reader, rounds } of round % 2 === 0 ? contestants : contestants.toReversed()) {
      say(`round ${round}: ${reader}${application === ours ? '' : ' of the release'}`);
      const queries = await run(
        application,
        reader,
        statements.map(([, sql]) => sql),
      );
      if (round > 0) rounds.push(queries);
    }
  }
  // The latency is log-normal, so its mean is above its median.
  const roundTripMs = s3.latency_ms * Math.exp(s3.sigma ** 2 / 2);
  return [...new Set(statements.map(([title]) => title))].map((title) => {
    const medians = (field: keyof Query): number[] =>
      contestants.map(({ rounds }) =>
        median(
          rounds.flatMap((all) =>
            all.filter((_, at) => statements[at]![0] === title).map((each) => each[field]),
          ),
        ),
      );
    const [[stockMs = NaN, ourMs = NaN, ...releaseMs], lists] = [medians('ms'), medians('lists')];
    const added = ((ourMs - stockMs) / roundTripMs).toFixed(1);
    const counts = [...lists.slice(0, 2), ...releaseMs.toReversed(), ...lists.slice(3)];
    return [`${title}, ms`, ...withRatio(stockMs, ourMs), added, ...counts.map((each) => each.toFixed(0))];
  });
}

/** Measures the live heap after a query. Stock runs first, so whatever a session leaves counts against us. */
export async function compareHeaps({ files, partitions }: Sizes, ours: Application): Promise<string[][]> {
  await ours.sink.set(noDelay);
  await createTable(ours, 'large', files, partitions);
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
      heaps.set(title + reader, (await run(ours, reader, statements, true)).at(-2)?.heapMib ?? NaN);
    }
  }
  return Object.keys(sessions).map((title) => [
    `heap with ${files} files ${title}, MiB`,
    ...withRatio(heaps.get(`${title}stock`)!, heaps.get(`${title}default`)!),
  ]);
}

/** Runs the statements in a new session. */
async function run(
  { sink, spark }: Application,
  reader: Reader,
  statements: string[],
  heap = false,
): Promise<Query[]> {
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

async function createTable(
  ours: Application,
  name: string,
  files: number,
  partitions: number,
): Promise<void> {
  await createFiles(
    ours.sink,
    Array.from({ length: files }, (_, index) => `${name}/p=${index % partitions}`),
  );
  await ours.register(name);
}
