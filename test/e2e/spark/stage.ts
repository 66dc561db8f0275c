import { expect } from 'vitest';
import { bundleJar } from '../../support/java/bundle-jar.js';
import { Observer, StoreReader } from '../../support/observer/index.js';
import { startS3Proxy, type S3Access, type S3Server } from '../../support/servers/index.js';
import { SparkRun, type SparkFormat, type StepResult, type WriteStep } from '../../support/spark/index.js';
import { Daemon } from '../../support/daemon/daemon.js';

export const bucket = 'spark';
/** The daemon's only root. Jobs may not write to the rest of the bucket. */
export const root = `s3a://${bucket}/warehouse`;
/** The key prefix of the staging root, which holds job state. */
const stagingPrefix = '.commitbridge/jobs/';
/** Matches the state files that are deleted when a job ends: task records, ledgers, file records and claims. */
const removedAtTheEnd = /\/(tasks|opened|files|claims)\//;

export const outputCommitters = {
  'spark.sql.parquet.output.committer.class': 'io.commitbridge.BridgeParquetOutputCommitter',
  'spark.sql.sources.outputCommitterClass': 'io.commitbridge.BridgeOutputCommitter',
};

/** Committers that fail tasks as the `commitbridge.test.fault` keys specify. See `java-shim/it`. */
export const faultyCommitters = {
  'spark.sql.parquet.output.committer.class': 'io.commitbridge.it.bridge.FaultyParquetOutputCommitter',
  'spark.sql.sources.outputCommitterClass': 'io.commitbridge.it.bridge.FaultyOutputCommitter',
};

/** Rows of a table: the ids `[first, first + rows)`. */
export interface Rows {
  first: number;
  rows: number;
}

/** A write to a table of the stage. */
export type TableWrite = Partial<WriteStep> & {
  /** By default, the table has three partitions. */
  partitioned?: boolean;
};

export interface StageOptions {
  /** The settings by which Spark calls the jar. The default is the committer classes. */
  binding?: Record<string, string>;
  /** Additional Spark settings. */
  conf?: Record<string, string>;
  driverOptions?: string[];
  startServer?: () => Promise<S3Server>;
}

/** The test fixture: a real S3 server behind the observer, a daemon, and a stock Spark application in three JVMs. */
export class Stage {
  private constructor(
    private readonly server: S3Server,
    readonly observer: Observer,
    /** An independent client that connects directly to the server and bypasses the observer. */
    readonly reader: StoreReader,
    /** The store's address and credentials, for the daemon and Spark. */
    readonly access: S3Access,
    readonly daemon: Daemon,
    readonly spark: SparkRun,
  ) {}

  static async start(options: StageOptions = {}): Promise<Stage> {
    const { binding = outputCommitters, conf, driverOptions = [], startServer = startS3Proxy } = options;
    const undo: (() => Promise<void>)[] = [];
    try {
      const server = await startServer();
      undo.push(() => server.stop());
      const observer = await Observer.start({ endpoint: server.endpoint });
      undo.push(() => observer.stop());
      const reader = new StoreReader(server, bucket);
      await reader.createBucket();
      const { region, accessKey, secretKey } = server;
      const access = { endpoint: observer.endpoint, region, accessKey, secretKey };
      const daemon = await Daemon.startOnRoots({ store: access, root });
      undo.push(() => daemon.stop());
      const spark = await SparkRun.start({
        steps: [],
        follow: true,
        s3: access,
        bundleJar,
        driverOptions,
        conf: {
          ...binding,
          'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
          // These tests check uploads, and by default their small files would be sent inline.
          'spark.hadoop.commitbridge.inline-limit': '0',
          ...conf,
        },
      });
      return new Stage(server, observer, reader, access, daemon, spark);
    } catch (error) {
      for (const stop of undo.reverse()) await stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    this.spark.kill();
    this.observer.clearRules();
    await this.spark.result;
    await this.daemon.stop();
    this.reader.close();
    await this.observer.stop();
    await this.server.stop();
  }

  /** Writes `warehouse/<table>`: 600 rows in two tasks, Parquet, unless the step says otherwise. */
  async write(table: string, { partitioned = true, ...step }: TableWrite = {}): Promise<StepResult> {
    return this.spark.step({
      do: 'write',
      path: `${root}/${table}`,
      format: 'parquet',
      rows: 600,
      tasks: 2,
      ...(partitioned ? { partition_by: 'p', partitions: 3 } : {}),
      ...step,
    });
  }

  /** Like `write`, but fails the test with Spark's error and the daemon's log if the job fails. */
  async writeSuccessfully(table: string, step: TableWrite = {}): Promise<StepResult> {
    const result = await this.write(table, step);
    expect(result.error, this.daemon.log.slice(-4_000)).toBeUndefined();
    return result;
  }

  /** Reads a table with Spark, and checks that each id exists once and has the right value. */
  async expectRows(
    table: string,
    { format, value_bytes = 16 }: { format: SparkFormat; value_bytes?: number },
    ...ranges: Rows[]
  ): Promise<void> {
    const read = await this.spark.step({ do: 'read', path: `${root}/${table}`, format, value_bytes });
    const rows = ranges.reduce((sum, range) => sum + range.rows, 0);
    const ids = ranges.reduce((sum, { first, rows: n }) => sum + n * first + (n * (n - 1)) / 2, 0);
    expect(read, read.error).toMatchObject({ rows, distinct_ids: rows, sum_ids: ids, wrong_values: 0 });
  }

  /** Lists a table with an independent client. The paths are relative to the table. */
  async visible(table: string): Promise<string[]> {
    const prefix = `warehouse/${table}/`;
    return (await this.reader.listObjects(prefix)).map(({ key }) => key.slice(prefix.length));
  }

  /** Returns the paths of a table's open uploads, relative to the table. */
  async openUploads(table: string): Promise<string[]> {
    const prefix = `warehouse/${table}/`;
    return (await this.reader.listUploads(prefix)).map(({ key }) => key.slice(prefix.length));
  }

  /** Returns the leftovers of all jobs: open uploads, task records and ledger segments. */
  async left(): Promise<string[]> {
    const uploads = await this.reader.listUploads();
    const state = await this.reader.listObjects(stagingPrefix);
    return [
      ...uploads.map(({ key, uploadId }) => `upload ${uploadId} of ${key}`),
      ...state.map(({ key }) => key).filter((key) => removedAtTheEnd.test(key)),
    ];
  }

  /** Waits for background cleanup, then checks that no upload, task record or ledger segment remains. */
  async expectNothingLeft(): Promise<void> {
    await expect.poll(() => this.left(), { interval: 100 }).toEqual([]);
  }
}
