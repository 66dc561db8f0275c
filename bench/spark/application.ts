import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Daemon } from '../../test/support/daemon/daemon.js';
import type { SparkRun } from '../../test/support/spark/index.js';
import { cpuSeconds } from '../lib/process-usage.js';
import { Sink } from '../lib/sink.js';
import { magicCleanup, type Committer } from './committers.js';
import type { Job } from './job.js';
import { runStep, startSpark, withCommitter } from './session.js';
import { timelineOf } from './timeline.js';

/** One write. Its times are in seconds. */
export interface Run {
  readonly setup: number;
  readonly tasks: number;
  readonly commit: number;
  readonly wall: number;
  /** The CPU time of Spark's JVM and the daemon together. */
  readonly cpu: number;
  /** The job's store requests, including those of background cleanup. */
  readonly requests: number;
  readonly timeline: readonly string[];
}

export interface Table {
  readonly directory: string;
  readonly isOnRamDisk: boolean;
}

const bucket = 'bench';
/** The daemon checks whether a job has ended one second after the last task record, which may follow its task. */
const lastCheckMs = 1_500;
/** Longer than nearly every request that is still in flight when a job ends. */
const quietMs = 400;
const cleanupTimeoutMs = 60_000;
const removedAtTheEnd = /\/(tasks|opened|files|claims)\//;

/** One Spark application with all committers on its class path, a daemon and the sink. */
export class Application {
  private constructor(
    private readonly ramDisk: string,
    readonly sink: Sink,
    private readonly daemon: Daemon,
    private readonly spark: SparkRun,
  ) {}

  static async start(slots: number, nodeArgs: readonly string[]): Promise<Application> {
    const sink = await Sink.start();
    await sink.set({ trace: true });
    // The long health interval keeps the daemon's own requests out of the counts of the other committers.
    const config = { health: { interval: '1h' } };
    const daemon = await Daemon.start({ store: sink.access, bucket, nodeArgs, config });
    const ramDisk = await mkdtemp('/dev/shm/commitbridge-bench-');
    return new Application(ramDisk, sink, daemon, await startSpark(sink.access, ramDisk, slots));
  }

  /** Runs one job, and waits until the store has received all of its requests, including those of cleanup. */
  async write(committer: Committer, job: Job, table: Table): Promise<Run> {
    await this.sink.forgetCounts();
    const cpuBefore = this.cpu();
    const step = job.stepAt(
      `${table.isOnRamDisk ? `file://${this.ramDisk}` : `s3a://${bucket}`}/${table.directory}`,
    );
    const result = await runStep(this.spark, withCommitter(step, committer, this.daemon.endpoint));
    const cpu = this.cpu() - cpuBefore;
    if (committer.ours) await this.cleanedUp(result.commit_s ?? 0);
    await this.requireFiles(table, job.files, committer);
    const { setup_s: setup = NaN, tasks_s: tasks = NaN, commit_s: commit = NaN, wall_s: wall = NaN } = result;
    const trace = await this.sink.trace();
    return { setup, tasks, commit, wall, cpu, requests: trace.length, timeline: timelineOf(result, trace) };
  }

  /** Frees the RAM disk. The sink keeps no large contents. */
  async discard({ directory }: Table): Promise<void> {
    await rm(join(this.ramDisk, directory), { recursive: true, force: true });
  }

  async stop(): Promise<void> {
    this.spark.kill();
    await this.spark.result;
    await this.daemon.stop();
    await this.sink.stop();
    await rm(this.ramDisk, { recursive: true, force: true });
  }

  private cpu(): number {
    return cpuSeconds(this.spark.pid) + cpuSeconds(this.daemon.pid);
  }

  private async cleanedUp(commitSeconds: number): Promise<void> {
    // The cleanup is not timed, so it needs no latency.
    await this.sink.set({ latency_ms: 0 });
    await sleep(Math.max(0, lastCheckMs - quietMs - 1_000 * commitSeconds));
    const deadline = Date.now() + cleanupTimeoutMs;
    while (Date.now() < deadline) {
      await this.sink.quiet(quietMs);
      const left = await this.sink.objects(bucket, '.commitbridge/');
      if (!left.some(({ key }) => removedAtTheEnd.test(key))) return;
    }
    throw new Error('Timed out waiting for the daemon to delete the records of a finished job.');
  }

  private async requireFiles(
    { directory, isOnRamDisk }: Table,
    files: number,
    committer: Committer,
  ): Promise<void> {
    const all = isOnRamDisk
      ? await readdir(join(this.ramDisk, directory), { recursive: true })
      : (await this.sink.objects(bucket, `${directory}/`)).map(({ key }) => key);
    const keys = all.filter(
      (key) => !(committer.settings[magicCleanup] === 'false' && key.includes('/__magic')),
    );
    const parts = keys.filter((key) => key.endsWith('.parquet'));
    if (parts.length !== files || keys.some((key) => /__magic|_temporary\/./.test(key)))
      throw new Error(
        `${directory} should have ${files} Parquet files and no temporary files. It has ${parts.length} Parquet files.`,
      );
  }
}
