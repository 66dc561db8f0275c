import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { Daemon } from '../../test/support/daemon/daemon.js';
import { DaemonClient } from '../../test/support/memory-daemon/client.js';
import { repoRoot } from '../../test/support/servers/index.js';
import { releaseAt, thisCheckout, type Build } from '../lib/builds.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { prepareJob } from '../lib/job.js';
import { completeLoop } from '../lib/java-programs.js';
import { options } from '../lib/options.js';
import { cpuSeconds, rssMb } from '../lib/process-usage.js';
import { buildPrograms } from '../lib/programs.js';
import { median, report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';

/** The cost of one run of Commitbridge or of a peer. */
interface Run {
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** The time from the first Complete request to the last response, measured by the sink. */
  readonly completeSeconds: number;
}

const bucket = 'bench';
/** The uploads that a peer with a JIT compiler completes before the measurement starts. */
const warmUp = 2_000;
/** Above this share of the sink's maximum request rate, the benchmark measures the sink instead of the client. */
const ceilingShare = 0.8;

/** For each JSON field, the client and the time that it reports: the whole commit, or only its Completes. */
const ratios = {
  ratio_to_ideal: ['commitbridge', 'seconds'],
  go_ratio_to_ideal: ['go', 'seconds'],
  completes_ratio_to_ideal: ['commitbridge', 'completing'],
  go_completes_ratio_to_ideal: ['go', 'completing'],
  js_sdk_ratio_to_ideal: ['js', 'seconds'],
  java_sdk_ratio_to_ideal: ['java', 'seconds'],
} as const;

const chosen = options({
  files: 10_000,
  /** The requests in flight. With 0, the daemon uses its defaults and the peers use 256. */
  concurrency: 0,
  'latency-ms': 30,
  tasks: 0,
  rounds: 3,
  peers: 'go,js,java',
  /** A commit, whose daemon then runs as another peer. */
  release: '',
  'cpu-prof': '',
});
const { files, rounds } = chosen;
const isTuned = chosen.concurrency > 0;
const concurrency = isTuned ? chosen.concurrency : 256;
const latencyMs = chosen['latency-ms'];
const tasks = chosen.tasks === 0 ? Math.max(1, Math.round(files / 100)) : chosen.tasks;
const idealSeconds = (Math.ceil(files / concurrency) * latencyMs) / 1_000;

const programs = await buildPrograms();
const sink = await Sink.start();
const daemon = await startDaemon(thisCheckout, cpuProfile(chosen['cpu-prof']));
const released = chosen.release === '' ? undefined : await startDaemon(releaseAt(chosen.release), []);
try {
  const ceiling = await sink.ceiling(concurrency);
  const peers: Record<string, (round: number) => Promise<Run>> = {
    go: goLoop,
    js: sdkLoop,
    java: javaSdkLoop,
    ...(released && { release: (round) => commitJob(released, `release-${round}`) }),
  };
  const names = [...chosen.peers.split(','), released ? 'release' : ''].filter((peer) => peer !== '');
  for (const name of names)
    if (peers[name] === undefined)
      throw new Error(`--peers takes ${Object.keys(peers).join(', ')}, not '${name}'.`);
  const runs: Record<string, Run[]> = { commitbridge: [] };
  for (let round = 0; round < rounds; round++) {
    runs['commitbridge']?.push(await commitJob(daemon, `bridge-${round}`));
    for (const name of names) {
      const run = await peers[name]?.(round);
      if (run !== undefined) (runs[name] ??= []).push(run);
    }
    say(`round ${round + 1} of ${rounds}: ${Object.entries(runs).map(show).join('  ')}`);
  }
  const medians = Object.fromEntries(
    Object.entries(runs).map(([name, list]) => [
      name,
      {
        seconds: median(list.map((run) => run.seconds)),
        cpu: median(list.map((run) => run.cpuSeconds)),
        completing: median(list.map((run) => run.completeSeconds)),
      },
    ]),
  );
  const rss = rssMb(daemon.pid, 'peak');
  const rows = Object.entries(medians).map(([name, { seconds, cpu, completing }]) => [
    name,
    rounded(seconds / idealSeconds, 3).toFixed(3),
    medians['go'] === undefined ? '' : (seconds / medians['go'].seconds).toFixed(2),
    rounded(completing / idealSeconds, 3).toFixed(3),
    seconds.toFixed(2),
    String(Math.round((cpu / files) * 1e6)),
    `${Math.round((100 * files) / seconds / ceiling)} %${files / seconds > ceilingShare * ceiling ? ' (limited by the sink)' : ''}`,
    name === 'commitbridge' ? String(rss) : '',
  ]);
  say(
    `${files} files, ${tasks} tasks, ${concurrency} at a time, ${latencyMs} ms per request; median of ${rounds}`,
  );
  const taken = Object.entries(ratios).flatMap(([field, [name, of]]) => {
    const seconds = medians[name]?.[of];
    return seconds === undefined ? [] : [{ field, seconds }];
  });
  const tooNear = taken
    .filter(({ seconds }) => files / seconds > ceilingShare * ceiling)
    .map(({ field }) => field);
  report(
    chosen.json,
    [
      [
        '',
        'time ÷ ideal',
        '÷ go',
        'Completes ÷ ideal',
        'seconds',
        'CPU µs per file',
        'share of the sink’s maximum rate',
        'peak RSS MB',
      ],
      ...rows,
    ],
    {
      n: files,
      c: concurrency,
      latency_ms: latencyMs,
      tasks,
      ...Object.fromEntries(taken.map(({ field, seconds }) => [field, rounded(seconds / idealSeconds, 3)])),
      ...(medians['go'] && {
        ratio_to_go: rounded((medians['commitbridge']?.seconds ?? NaN) / medians['go'].seconds, 3),
      }),
      cpu_us_per_file: Math.round(((medians['commitbridge']?.cpu ?? NaN) / files) * 1e6),
      rss_mb: rss,
      sink_requests_per_s: Math.round(ceiling),
      counts: !tooNear.includes('ratio_to_ideal'),
      too_near: tooNear,
    },
  );
} finally {
  await daemon.stop();
  await released?.stop();
  await sink.stop();
}

async function startDaemon(build: Build, nodeArgs: readonly string[]): Promise<Daemon> {
  const tuned = { store: { maxConnections: concurrency }, limits: { completeConcurrency: concurrency } };
  const main = await build.main();
  return Daemon.start({ store: sink.access, bucket, config: isTuned ? tuned : {}, main, nodeArgs });
}

async function commitJob({ endpoint, pid }: Daemon, token: string): Promise<Run> {
  const client = new DaemonClient(endpoint);
  await sink.set({ latency_ms: 0 });
  const destination = `s3a://${bucket}/${token}`;
  const job = await prepareJob(client, { token, destination, files, tasks });
  await sink.set({ latency_ms: latencyMs });
  await sink.forgetCounts();
  const cpu = cpuSeconds(pid);
  const started = performance.now();
  const { files: published } = await client.commitJob({ job });
  const seconds = (performance.now() - started) / 1_000;
  const used = cpuSeconds(pid) - cpu;
  client.close();
  const { counts, complete_seconds: completeSeconds } = await sink.state();
  const run = { seconds, cpuSeconds: used, completeSeconds };
  const { complete } = counts;
  if (Number(published) !== files || complete !== files)
    throw new Error(
      `Expected ${files} files, but the commit published ${published} with ${complete ?? 0} Completes.`,
    );
  return run;
}

async function goLoop(round: number): Promise<Run> {
  return loop('go', round, programs.complete, [
    '-endpoint',
    sink.access.endpoint,
    '-concurrency',
    String(concurrency),
  ]);
}

async function sdkLoop(round: number): Promise<Run> {
  const program = join(repoRoot, 'bench/commit/sdk-loop.mjs');
  const args = [program, sink.access.endpoint, String(concurrency), String(warmUp)];
  return loop('js', round, process.execPath, args, warmUp);
}

async function javaSdkLoop(round: number): Promise<Run> {
  const args = [
    ...(await sink.javaOptions()),
    ...(await completeLoop()),
    sink.access.endpoint,
    String(concurrency),
    String(warmUp),
  ];
  return loop('java', round, 'java', args, warmUp);
}

/** Runs a peer that completes the uploads listed on its stdin and prints its time. The first `more` are a warm-up. */
async function loop(
  name: string,
  round: number,
  program: string,
  args: readonly string[],
  more = 0,
): Promise<Run> {
  const uploads = await sink.openUploads(bucket, `${name}-${round}`, files + more);
  await sink.set({ latency_ms: latencyMs });
  await sink.forgetCounts();
  const child = spawn(program, args, {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, SSL_CERT_FILE: sink.certificate },
  });
  child.stdin.end(uploads);
  let said = '';
  for await (const text of child.stdout.setEncoding('utf8')) said += String(text);
  if (said === '') throw new Error(`The peer ${name} printed no result.`);
  const { seconds, cpu_s } = JSON.parse(said) as { seconds: number; cpu_s: number };
  // The sink's time includes the warm-up, so a peer that warms up reports its own time.
  const { complete_seconds: seen } = await sink.state();
  return { seconds, cpuSeconds: cpu_s, completeSeconds: more > 0 ? seconds : seen };
}

function show([name, list]: [string, Run[]]): string {
  return `${name} ${list.at(-1)?.seconds.toFixed(2) ?? ''} s`;
}
