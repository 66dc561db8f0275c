import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bundleJar } from '../../test/support/java/bundle-jar.js';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { repoRoot } from '../../test/support/servers/index.js';
import { runSpark } from '../../test/support/spark/index.js';
import { options } from '../lib/options.js';
import { cpuSeconds, rssMb } from '../lib/process-usage.js';
import { median, report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';

const bucket = 'bench';
/** How long a daemon rests before its memory is measured. */
const idleMs = 20_000;
const { json, starts, rounds, 'latency-ms': latencyMs } = options({ starts: 9, rounds: 3, 'latency-ms': 30 });

const sink = await Sink.start();
try {
  const { ready, node, cpu } = await startTimes();
  const idle = await idleOnes();
  await sink.set({ latency_ms: latencyMs });
  const { own, running } = await applicationTimes();
  say(
    `The Spark application makes one write of 10 tasks, at ${latencyMs} ms per request. The figures are medians.`,
  );
  const ratios = {
    ready: ready / node,
    cpu: cpu / idle.nodeCpu,
    idle: idle.daemon / idle.node,
    application: own / running,
  };
  const row = (name: string, ours: string, other: string, ratio: number): string[] => [
    name,
    ours,
    other,
    ratio.toFixed(2),
  ];
  report(
    json,
    [
      ['', 'Commitbridge', 'compared with', 'ratio'],
      row('time until listening ÷ empty Node program', `${ready} ms`, `${node} ms`, ratios.ready),
      row('CPU time until listening ÷ empty Node program', `${cpu} ms`, `${idle.nodeCpu} ms`, ratios.cpu),
      row('idle memory ÷ empty Node program', `${idle.daemon} MB`, `${idle.node} MB`, ratios.idle),
      row(
        'Spark application that starts a daemon ÷ running daemon',
        `${own} s`,
        `${running} s`,
        ratios.application,
      ),
    ],
    {
      starts,
      rounds,
      latency_ms: latencyMs,
      ready_ms: ready,
      node_ms: node,
      ready_cpu_ms: cpu,
      node_cpu_ms: idle.nodeCpu,
      idle_mb: idle.daemon,
      idle_node_mb: idle.node,
      application_own_daemon_s: own,
      application_running_daemon_s: running,
      ready_vs_node: rounded(ratios.ready),
      cpu_vs_node: rounded(ratios.cpu),
      idle_vs_node: rounded(ratios.idle),
      application_vs_running_daemon: rounded(ratios.application, 3),
    },
  );
} finally {
  await sink.stop();
}

function startDaemon(): Promise<Daemon> {
  // The long health interval keeps health checks out of the measurements.
  return Daemon.start({
    store: sink.access,
    bucket,
    config: { health: { interval: '1h' } },
  });
}

/** Measures the milliseconds until the daemon logs that it listens, and until an empty Node program exits. */
async function startTimes(): Promise<Record<'ready' | 'node' | 'cpu', number>> {
  const times = {
    ready: [] as number[],
    node: [] as number[],
    cpu: [] as number[],
  };
  for (let i = 0; i < starts; i++) {
    let started = performance.now();
    await once(spawn(process.execPath, ['-e', '0']), 'exit');
    times.node.push(performance.now() - started);
    started = performance.now();
    const daemon = await startDaemon();
    times.ready.push(performance.now() - started);
    times.cpu.push(cpuMs(daemon.pid));
    await daemon.stop();
  }
  const of = (values: readonly number[]): number => Math.round(median(values));
  return {
    ready: of(times.ready),
    node: of(times.node),
    cpu: of(times.cpu),
  };
}

function cpuMs(pid: number): number {
  return Math.round(1_000 * cpuSeconds(pid));
}

/** Measures the resident megabytes of an idle daemon and of an idle Node program, and the CPU time of Node's start. */
async function idleOnes(): Promise<{ daemon: number; node: number; nodeCpu: number }> {
  const node = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1e9)']);
  const daemon = await startDaemon();
  try {
    await sleep(idleMs);
    const pid = node.pid ?? 0;
    return { daemon: rssMb(daemon.pid, 'now'), node: rssMb(pid, 'now'), nodeCpu: cpuMs(pid) };
  } finally {
    node.kill();
    await daemon.stop();
  }
}

/** Measures the seconds from the start of the driver's JVM to its exit. The two setups alternate. */
async function applicationTimes(): Promise<{ own: number; running: number }> {
  const daemon = await startDaemon();
  const times = { own: [] as number[], running: [] as number[] };
  try {
    // The first run only fills the machine's file cache.
    await applicationTime('warm-up', {});
    for (let round = 0; round < rounds; round++) {
      times.own.push(await applicationTime(`own-${round}`, {}));
      const endpoints = { 'spark.hadoop.commitbridge.endpoints': daemon.endpoint };
      times.running.push(await applicationTime(`running-${round}`, endpoints));
    }
  } finally {
    await daemon.stop();
  }
  return { own: rounded(median(times.own)), running: rounded(median(times.running)) };
}

async function applicationTime(directory: string, conf: Record<string, string>): Promise<number> {
  const path = `s3a://${bucket}/${directory}`;
  const started = performance.now();
  const { exitCode, log } = await runSpark({
    steps: [{ do: 'write', format: 'parquet', path, rows: 1_000, tasks: 10 }],
    s3: sink.access,
    bundleJar,
    master: 'local[2]',
    conf: {
      'spark.plugins': 'io.commitbridge.spark.BridgePlugin',
      'spark.hadoop.commitbridge.daemon.roots': `s3a://${bucket}/`,
      'spark.hadoop.commitbridge.daemon.executable': join(repoRoot, 'dist/main.js'),
      ...conf,
    },
  });
  const seconds = (performance.now() - started) / 1_000;
  if (exitCode !== 0) throw new Error(`The application failed:\n${log}`);
  say(`${directory}: ${seconds.toFixed(1)} s`);
  return seconds;
}
