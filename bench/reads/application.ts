import { randomUUID } from 'node:crypto';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { SparkRun } from '../../test/support/spark/index.js';
import { benchSpark } from '../lib/bench-spark.js';
import type { Build } from '../lib/builds.js';
import type { Sink } from '../lib/sink.js';
import { runStep } from '../spark/session.js';

export const bucket = 'bench';
export const readers = { stock: { 'commitbridge.spark.consistent-reads': 'false' }, default: {} };
export type Reader = keyof typeof readers;
/** Without timers, a daemon sends only the requests of its clients. */
export const noTimers = {
  cleanup: { interval: '0s' },
  health: { interval: '1h' },
  recovery: { enabled: false },
};

export const uri = (directory: string): string => `s3a://${bucket}/${directory}`;

/** Returns the cells that compare two figures. */
export function withRatio(stock: number, ours: number): string[] {
  return [stock.toFixed(0), ours.toFixed(0), (ours / stock).toFixed(2)];
}

/** Adds a file of 1,000 bytes to each of these directories. */
export function createFiles(sink: Sink, directories: readonly string[]): Promise<void> {
  return sink.create(
    bucket,
    directories.map((directory) => ({ key: `${directory}/part-00000-${randomUUID()}.c000.txt`, etag: '0' })),
  );
}

/** A Spark application and its daemon, both of one build. */
export class Application {
  private constructor(
    readonly sink: Sink,
    readonly daemon: Daemon,
    readonly spark: SparkRun,
  ) {}

  static async start(sink: Sink, build: Build, slots: number): Promise<Application> {
    const [main, jar] = [await build.main(), await build.jar()];
    const daemon = await Daemon.start({ store: sink.access, bucket, config: noTimers, main });
    const spark = await SparkRun.start({
      steps: [],
      follow: true,
      version: benchSpark,
      master: `local[${slots}]`,
      s3: sink.access,
      jars: [jar],
      // Drop the tests' JVM options, so that the JIT compiler works as in production.
      jvm: [],
      driverOptions: ['-Xmx3g', ...(await sink.javaOptions())],
      conf: {
        'spark.sql.sources.commitProtocolClass': 'io.commitbridge.spark.BridgeCommitProtocol',
        'spark.hadoop.commitbridge.endpoints': daemon.endpoint,
      },
    });
    return new Application(sink, daemon, spark);
  }

  /** Registers the directory of this name as a table, with the partitions that it has now. */
  async register(name: string, definition = '(value string, p int) using text'): Promise<void> {
    const statements = [
      `create table ${name} ${definition} partitioned by (p) location '${uri(name)}'`,
      `msck repair table ${name}`,
    ];
    await runStep(this.spark, { do: 'sql', statements, conf: { 'spark.sql.hive.gatherFastStats': 'false' } });
  }

  async stop(): Promise<void> {
    this.spark.kill();
    await this.spark.result;
    await this.daemon.stop();
  }
}
