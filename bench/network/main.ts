import { mkdtemp, rm } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuProfile } from '../lib/cpu-profile.js';
import { options } from '../lib/options.js';
import { cpuSeconds } from '../lib/process-usage.js';
import { printJson, report, rounded, say } from '../lib/report.js';
import { Sink } from '../lib/sink.js';
import { bucket, startDaemon, startPartitioned, type Committer } from './committers.js';
import { tableOf, type Result, type Run } from './table.js';

/** Measures the commit window over HTTPS, with the round trips of new connections and the delay of lookups. */

interface Case {
  readonly name: string;
  readonly committer: Committer;
  /** How long a lookup takes, or `open` if a commit just before has left its connections open. */
  readonly start: number | 'open';
}

interface Job {
  readonly table: string;
  readonly files: number;
  readonly commit: () => Promise<unknown>;
}

const chosen = options({
  files: '1,600,10000',
  'latency-ms': 30,
  'round-trip-ms': 10,
  'lookup-ms': '10,50',
  /** The group of the daemon's TLS key exchange. The default is also that of OpenSSL and of the JVM. */
  curve: 'X25519',
  rounds: 3,
  /** `partitioned`, or the `main.js` of another build of the daemon. Separate several with commas. */
  peers: 'partitioned',
  'cpu-prof': '',
});
const sizes = chosen.files.split(',').map(Number);
const lookups = chosen['lookup-ms'].split(',').map(Number);
/** A commit of this size uses all of its connections. */
const openingFiles = 600;
const warmUpFiles = 2_000;
/**
 * After this time the daemon has forgotten the store's addresses. S3A's HTTP client also needs two seconds before it
 * checks whether a connection was closed.
 */
const idleMs = 5_100;
const quietMs = 200;
const lastActiveMs = new Map<Committer, number>();
let tables = 0;

const ramDisk = await mkdtemp('/dev/shm/commitbridge-bench-');
const sink = await Sink.start();
const committers: Committer[] = [];
try {
  const cases = await startCases();
  say('Each committer first commits a job, to warm up the JIT compiler.');
  await Promise.all(committers.map(async (committer) => (await prepare(committer, warmUpFiles)).commit()));
  const results: Result[] = [];
  const loads: number[] = [];
  for (const files of sizes) {
    const ofSize = cases.map((each) => ({ each, runs: [] as Run[] }));
    for (let round = 0; round < chosen.rounds; round++) {
      // Rotate the order, so that a different case runs first in each round.
      const first = round % ofSize.length;
      // Run all tasks first, so that the commits follow each other closely and meet the same load.
      const prepared = [];
      for (const one of [...ofSize.slice(first), ...ofSize.slice(0, first)])
        prepared.push({ ...one, job: await prepare(one.each.committer, files) });
      for (const { each, runs, job } of prepared) {
        runs.push(await measure(each, job));
        say(`${files} files, ${each.name}: ${JSON.stringify(runs.at(-1))}`);
      }
      loads.push(rounded(loadavg()[0] ?? NaN, 1));
    }
    results.push(...ofSize.map(({ each, runs }) => ({ files, name: each.name, runs })));
    const missing_rows = sizes.length * cases.length - results.length;
    if (chosen.json && missing_rows > 0) printJson(tableOf(results), { results, loads, missing_rows });
  }
  say(`The load average after each round: ${loads.join(', ')}`);
  report(chosen.json, tableOf(results), { results, loads });
} finally {
  for (const committer of committers) await committer.stop();
  await sink.stop();
  await rm(ramDisk, { recursive: true, force: true });
}

async function startCases(): Promise<Case[]> {
  const started = async (starting: Promise<Committer>): Promise<Committer> => {
    committers.push(await starting);
    return starting;
  };
  const ofDaemon = (committer: Committer, prefix: string): Case[] =>
    (['open', ...lookups] as const).map((start) => {
      const name = `${prefix}${start === 'open' ? start : `DNS ${start} ms`}`;
      return { name, committer, start };
    });
  const { curve } = chosen;
  const nodeArgs = cpuProfile(chosen['cpu-prof']);
  const cases = ofDaemon(await started(startDaemon(sink, { curve, nodeArgs })), '');
  for (const [index, peer] of chosen.peers.split(',').entries()) {
    if (peer === 'partitioned') {
      const committer = await started(startPartitioned(sink, ramDisk));
      cases.push({ name: peer, committer, start: 0 });
    } else if (peer !== '') {
      cases.push(...ofDaemon(await started(startDaemon(sink, { curve, main: peer })), `peer ${index + 1}, `));
    }
  }
  return cases;
}

async function prepare(committer: Committer, files: number): Promise<Job> {
  const table = `table-${tables++}`;
  const commit = await committer.prepare(table, files);
  lastActiveMs.set(committer, performance.now());
  return { table, files, commit };
}

/** The store has its delays only during this function. */
async function measure({ committer, start }: Case, { table, files, commit }: Job): Promise<Run> {
  const delays = { latency_ms: chosen['latency-ms'], round_trip_ms: chosen['round-trip-ms'] };
  if (start === 'open') {
    const opening = await prepare(committer, Math.min(files, openingFiles));
    await sink.set(delays);
    await opening.commit();
  } else {
    await sleep(Math.max(0, (lastActiveMs.get(committer) ?? 0) + idleMs - performance.now()));
    await sink.set({ ...delays, lookup_ms: start });
    await sink.disconnect();
  }
  await sink.quiet(quietMs);
  await sink.forgetCounts();
  const [cpuBefore, started] = [cpuSeconds(committer.pid), performance.now()];
  await commit();
  const commit_s = rounded((performance.now() - started) / 1_000, 3);
  const cpu_s = rounded(cpuSeconds(committer.pid) - cpuBefore);
  const { window_seconds, lookups, connections, connections_in_window } = await sink.state();
  await sink.set({ latency_ms: 0, round_trip_ms: 0, lookup_ms: 0 });
  const visible = (await sink.objects(bucket, `${table}/part-`)).length;
  if (visible !== files) throw new Error(`The commit published ${visible} files instead of ${files}.`);
  await sink.quiet(quietMs);
  lastActiveMs.set(committer, performance.now());
  return {
    window_s: rounded(window_seconds, 3),
    commit_s,
    cpu_s,
    lookups,
    connections,
    connections_in_window,
  };
}
