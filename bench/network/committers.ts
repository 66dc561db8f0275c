import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import { s3aConf } from '../../test/support/spark/index.js';
import { partitionedJobs } from '../lib/java-programs.js';
import { prepareJob } from '../lib/job.js';
import type { Sink } from '../lib/sink.js';
import { committerOf, s3aSettings } from '../spark/committers.js';

export const bucket = 'bench';

export interface Committer {
  readonly pid: number;
  /** Runs the tasks of a job that writes to the directory `table`. Returns a function that commits the job. */
  prepare(table: string, files: number): Promise<() => Promise<unknown>>;
  stop(): Promise<void>;
}

/** A task writes ten files, as in the fact table of `bench:spark`, unless that makes more than 100 tasks. */
function tasksFor(files: number): number {
  return Math.min(100, Math.ceil(files / 10));
}

interface DaemonOptions {
  /** The group of the TLS key exchange. */
  readonly curve: string;
  readonly main?: string;
  readonly nodeArgs?: readonly string[];
}

/** Starts a daemon with default settings that reaches the sink over HTTPS and by name. */
export async function startDaemon(
  sink: Sink,
  { curve, main, nodeArgs = [] }: DaemonOptions,
): Promise<Committer> {
  const daemon = await Daemon.start({
    store: { ...sink.access, endpoint: sink.access.endpoint.replace('127.0.0.1', 'store.test') },
    bucket,
    // The long health interval keeps the daemon's own requests out of the counts of the other committers.
    config: { health: { interval: '1h' } },
    main,
    nodeArgs: ['--import', join(import.meta.dirname, 'preload.mjs'), ...nodeArgs],
    env: { SINK_ENDPOINT: sink.plainAccess.endpoint, TLS_CURVE: curve },
  });
  const client = new DaemonClient(daemon.endpoint);
  return {
    pid: daemon.pid,
    async prepare(table, files) {
      const destination = `s3a://${bucket}/${table}`;
      const job = await prepareJob(client, {
        token: table,
        destination,
        files,
        tasks: tasksFor(files),
        filesPerCall: 10,
      });
      return () => client.commitJob({ job });
    },
    stop() {
      client.close();
      return daemon.stop();
    },
  };
}

/** Starts a JVM with S3A's partitioned committer. It uses the sink's address, because a JVM caches lookups anyway. */
export async function startPartitioned(sink: Sink, ramDisk: string): Promise<Committer> {
  const settings = Object.entries({
    ...s3aConf(sink.access),
    ...s3aSettings,
    ...committerOf('partitioned').settings,
    'fs.s3a.committer.staging.tmp.path': `file://${ramDisk}/staging`,
    'fs.s3a.buffer.dir': `${ramDisk}/buffer`,
  }).map(([key, value]) => `${key.replace('spark.hadoop.', '')}=${value}`);
  const trust = await sink.javaOptions();
  const child = spawn('java', ['-Xmx4g', ...trust, ...(await partitionedJobs()), ...settings]);
  const closed = once(child, 'close');
  let log = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (log = (log + text).slice(-10_000)));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const ask = async (command: string): Promise<void> => {
    child.stdin.write(`${command}\n`);
    const { value } = (await lines.next()) as { value?: string };
    if (value !== 'done') throw new Error(`S3A failed at '${command}': ${value ?? ''}\n${log}`);
  };
  return {
    pid: child.pid ?? NaN,
    async prepare(table, files) {
      await ask(`prepare s3a://${bucket}/${table} ${files} ${tasksFor(files)}`);
      return () => ask('commit');
    },
    async stop() {
      child.kill();
      await closed;
    },
  };
}
