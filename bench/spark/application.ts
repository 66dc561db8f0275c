import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Daemon } from '../../test/support/daemon/daemon.js';
import type { RequestCounts } from '../../test/support/observer/index.js';
import type { SparkRun, StepConf } from '../../test/support/spark/index.js';
import { cpuSeconds } from '../lib/process-usage.js';
import { Sink } from '../lib/sink.js';
import type { Committer } from './committers.js';
import type { Job } from './job.js';
import { runStep, startSpark, withCommitter } from './session.js';

export interface Run {
  readonly setup: number;
  readonly tasks: number;
  readonly commit: number;
  readonly wall: number;
  /** The seconds from the first to the last change of a visible file. */
  readonly window: number;
  /** CPU seconds used by Spark's JVM and the daemon together. */
  readonly cpu: number;
  /** The job's store requests, including those of background cleanup. */
  readonly requests: RequestCounts;
}

const bucket = 'bench';
/** Longer than the ledger's flush interval, so that a pending ledger write is not missed. */
const quietMs = 1_500;
const cleanupTimeoutMs = 60_000;
const removedAtTheEnd = /\/(tasks|opened|files|claims)\//;

/** One Spark application with all committers on its class path, a daemon and the sink. */
export class Application {
  private constructor(
    private readonly home: string,
    readonly sink: Sink,
    private readonly daemon: Daemon,
    private readonly spark: SparkRun,
    private readonly isOnDisk: boolean,
  ) {}

  static async start(
    store: string,
    cores: number,
    nodeArgs: readonly string[],
    hadoop: StepConf = {},
  ): Promise<Application> {
    const home = await mkdtemp(join(tmpdir(), 'commitbridge-bench-spark-'));
    const sink = await Sink.start();
    const isOnDisk = store !== 'sink';
    const disk = {
      stores: { main: { type: 'file', fsync: store === 'disk' } },
      roots: [{ uri: `file://${home}`, store: 'main' }],
    };
    const daemon = await Daemon.start({
      store: sink.access,
      bucket,
      nodeArgs,
      // The long health interval keeps the daemon's own requests out of the counts of the other committers.
      config: { health: { interval: '1h' }, upload: { inlineLimit: '1MiB' }, ...(isOnDisk && disk) },
    });
    const spark = await startSpark(sink.access, home, cores, hadoop);
    return new Application(home, sink, daemon, spark, isOnDisk);
  }

  /** Runs one job, and waits until the store has received all of its requests, including those of cleanup. */
  async write(committer: Committer, job: Job, directory: string, latencyMs: number): Promise<Run> {
    await this.sink.quiet(quietMs);
    await this.sink.set({ latency_ms: latencyMs });
    await this.sink.forgetCounts();
    const cpu = this.cpu();
    const step = job.stepAt(`${this.isOnDisk ? `file://${this.home}` : `s3a://${bucket}`}/${directory}`);
    const result = await runStep(this.spark, withCommitter(step, committer, this.daemon.endpoint));
    const used = this.cpu() - cpu;
    await this.cleanedUp();
    await this.requireFiles(directory, job.files);
    const { setup_s: setup = NaN, tasks_s: tasks = NaN, commit_s: commit = NaN, wall_s: wall = NaN } = result;
    const { counts: requests, window_seconds: window } = await this.sink.state();
    return { setup, tasks, commit, wall, window, cpu: used, requests };
  }

  async stop(): Promise<void> {
    this.spark.kill();
    await this.spark.result;
    await this.daemon.stop();
    await this.sink.stop();
    await rm(this.home, { recursive: true, force: true });
  }

  private async objects(prefix: string): Promise<readonly { key: string }[]> {
    if (!this.isOnDisk) return this.sink.objects(bucket, prefix);
    return (await readdir(join(this.home, prefix), { recursive: true })).map((key) => ({ key }));
  }

  private cpu(): number {
    return cpuSeconds(this.spark.pid) + cpuSeconds(this.daemon.pid);
  }

  private async cleanedUp(): Promise<void> {
    const deadline = Date.now() + cleanupTimeoutMs;
    while (Date.now() < deadline) {
      await this.sink.quiet(quietMs);
      const left = await this.objects('.commitbridge/');
      if (!left.some(({ key }) => removedAtTheEnd.test(key))) return;
    }
    throw new Error('Timed out waiting for the daemon to delete the records of a finished job.');
  }

  private async requireFiles(directory: string, files: number): Promise<void> {
    const objects = await this.objects(`${directory}/`);
    const parts = objects.filter(({ key }) => key.endsWith('.parquet'));
    if (parts.length !== files || objects.some(({ key }) => /__magic|_temporary\/./.test(key)))
      throw new Error(
        `${directory} should have ${files} Parquet files and no temporary files. It has ${parts.length} Parquet files.`,
      );
  }
}
