import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { runJob } from '../../src/index.js';
import { median, say } from '../lib/report.js';
import { noDelay, profileOf } from '../lib/store-profiles.js';
import { createFiles, readers, uri, withRatio, type Application, type Reader } from './application.js';

const [partitions, filesEach, pageMs] = [20, 1_000, 150];
const sources = { 'by path': `binaryFile.\`${uri('busy')}\``, 'by name': 'busy' };
/** Each job writes two files. Those of an append are on the first and the last page of a listing. */
const writers = {
  overwrite: {
    everyMs: 1_000,
    atOnce: 1,
    into: [0, 0],
    options: { conflictMode: 'replace', conflictScope: 'partitions' },
  },
  append: { everyMs: 200, atOnce: 10, into: [1, 9], options: { conflictMode: 'append' } },
} as const;
type Writer = keyof typeof writers;

export interface BusyRead {
  readonly source: string;
  readonly reader: Reader;
  readonly ms: number;
  /** The query's error, or what is wrong with its rows. */
  readonly fault: string | undefined;
}

/** A table of 20,000 files, of which one writer overwrites a partition while another appends. */
export class BusyTable {
  /** The numbers of each writer's jobs that have ended. */
  readonly ended: Record<Writer, number[]> = { overwrite: [], append: [] };
  private isBusy = true;

  constructor(private readonly application: Application) {}

  /** Runs this many default queries from two threads, and one of stock's after every third. */
  async read(queries: number): Promise<BusyRead[]> {
    await this.create();
    const failures: unknown[] = [];
    const writing = (['overwrite', 'append'] as const).map((writer) => this.keepWriting(writer, failures));
    const reads: BusyRead[] = [];
    await Promise.all(
      Object.entries(sources).map(async ([source, table]) => {
        for (let number = 0; number < queries / 2; number++) {
          reads.push({ source, ...(await this.query(table, 'default')) });
          if (number % 3 === 1) reads.push({ source, ...(await this.query(table, 'stock')) });
        }
      }),
    );
    this.isBusy = false;
    await Promise.all(writing);
    await this.application.sink.set({ page_ms: 0 });
    if (failures.length > 0) throw new AggregateError(failures, 'A writer of the busy table has failed.');
    return reads;
  }

  private async create(): Promise<void> {
    const { sink } = this.application;
    await sink.set(noDelay);
    const directories = Array.from(
      { length: partitions * filesEach },
      (_, at) => `busy/p=${1 + (at % partitions)}`,
    );
    await createFiles(sink, directories);
    await this.write('overwrite', 0);
    const columns = 'path string, modificationTime timestamp, length long, content binary, p int';
    await this.application.register('busy', `(${columns}) using binaryFile`);
    // These queries warm the JVM up.
    for (const table of Object.values(sources))
      for (const reader of ['stock', 'default'] as const) await this.query(table, reader);
    const s3 = profileOf('s3');
    await sink.set({ ...s3, page_ms: pageMs - s3.latency_ms });
  }

  /** Overwrites run in turn, so that their order is known. The limit keeps a slow machine from piling jobs up. */
  private async keepWriting(writer: Writer, failures: unknown[]): Promise<void> {
    const { everyMs, atOnce } = writers[writer];
    const jobs: Promise<unknown>[] = [];
    for (let number = 1; this.isBusy; number++) {
      jobs.push(this.write(writer, number).catch((error: unknown) => failures.push(error)));
      await Promise.all([sleep(everyMs), jobs.at(-atOnce)]);
    }
    await Promise.all(jobs);
  }

  private async write(writer: Writer, number: number): Promise<void> {
    const { into, options } = writers[writer];
    await runJob(uri('busy'), { daemon: this.application.daemon.endpoint, ...options }, (job) =>
      Promise.all(into.map((p) => job.writeFile(`p=${p}/${writer}-${number}-${randomUUID()}`, 'row'))),
    );
    this.ended[writer].push(number);
  }

  /**
   * Lists the whole table in a new session, and judges the files that the query would read. It runs no task,
   * because the next overwrite would have deleted two of those files by then.
   */
  private async query(table: string, reader: Reader): Promise<Omit<BusyRead, 'source'>> {
    const before = structuredClone(this.ended);
    const startMs = performance.now();
    const { texts = [], error } = await this.application.spark.step({
      do: 'planned-files',
      query: `select * from ${table} where _metadata.file_size < 1000`,
      conf: readers[reader],
    });
    const [ms, fault] = [performance.now() - startMs, error ?? faultOf(texts.join(), before)];
    say(`${reader} on ${table}: ${ms.toFixed(0)} ms, ${fault ?? 'whole jobs'}`);
    return { reader, ms, fault };
  }
}

/** Says why the names are not those of whole jobs, or lack a job that had ended before the query. */
function faultOf(names: string, ended: Record<Writer, number[]>): string | undefined {
  const files = new Map<string, number>();
  for (const [job] of names.matchAll(/(overwrite|append)-\d+/g)) files.set(job, (files.get(job) ?? 0) + 1);
  const partial = [...files.keys()].find((job) => files.get(job) !== 2);
  if (partial !== undefined) return `a part of ${partial}`;
  const overwrites = [...files.keys()].filter((job) => job.startsWith('overwrite'));
  if (overwrites.length !== 1) return `${overwrites.length} overwrites`;
  if (Number(overwrites[0]!.split('-')[1]) < ended.overwrite.at(-1)!) return `the old ${overwrites[0]}`;
  const missing = ended.append.find((number) => !files.has(`append-${number}`));
  return missing === undefined ? undefined : `no append-${missing}`;
}

export async function compareBusyTimes(application: Application, queries: number): Promise<string[][]> {
  const table = new BusyTable(application);
  const startMs = performance.now();
  const reads = await table.read(queries);
  const { overwrite, append } = table.ended;
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(0);
  say(
    `The writers have committed ${overwrite.length} overwrites and ${append.length} appends in ${seconds} s.`,
  );
  const of = (reader: Reader): BusyRead[] => reads.filter((read) => read.reader === reader);
  const faults = (reader: Reader): string[] => of(reader).flatMap(({ fault }) => fault ?? []);
  const msOf = (reader: Reader, source: string): number =>
    median(of(reader).flatMap((read) => (source.includes(read.source) ? read.ms : [])));
  return [
    ...[...Object.keys(sources), Object.keys(sources).join(' and ')].map((source) => [
      `a busy table ${source}, ms`,
      ...withRatio(msOf('stock', source), msOf('default', source)),
    ]),
    [
      'wrong or failed reads of that table',
      ...(['stock', 'default'] as const).map((reader) => `${faults(reader).length} of ${of(reader).length}`),
    ],
  ];
}
