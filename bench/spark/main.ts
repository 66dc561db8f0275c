import { availableParallelism } from 'node:os';
import { benchSpark } from '../lib/bench-spark.js';
import { cpuProfile } from '../lib/cpu-profile.js';
import { options } from '../lib/options.js';
import { printJson, report, say } from '../lib/report.js';
import { Application, type Run, type Table } from './application.js';
import { committerOf, isSlow, overwriterOf, s3aSettings, type Committer } from './committers.js';
import { bestPeer, compare, ours, ramDisk, tableOf, type Comparison, type Runs } from './comparison.js';
import { shapeOf, type Shape } from './shapes.js';

interface Contender {
  readonly name: string;
  readonly committer: Committer;
}

const chosen = options({
  shapes: 'table,medium,large,tiny,small',
  peers: 'partitioned,magic',
  'latency-ms': '100,30',
  sigma: '0.5',
  rounds: 5,
  slots: availableParallelism(),
  'cpu-prof': '',
});
const peers = chosen.peers.split(',');
const names = [ours, ...peers, ramDisk];
const latencies = chosen['latency-ms'].split(',').map(Number);
const sigma = Number(chosen.sigma);
if (![...latencies, sigma].every((number) => number >= 0))
  throw new Error('--latency-ms and --sigma take numbers that are at least 0.');
const planned = chosen.shapes
  .split(',')
  .map(shapeOf)
  .map((shape) => ({ shape, contenders: contendersFor(shape) }));
const { rounds, slots } = chosen;
const committers = Object.fromEntries([ours, ...peers].map((name) => [name, committerOf(name)]));
const method = { ...benchSpark, rounds, slots, sigma, s3a: s3aSettings, committers };
let tables = 0;

const application = await Application.start(slots, cpuProfile(chosen['cpu-prof']));
try {
  say('Each committer first writes each shape without latency, to warm up the JIT compiler.');
  for (const { shape, contenders } of planned)
    for (const contender of contenders) await run(shape, contender, 0);
  const comparisons: Comparison[] = [];
  const timelines: Record<string, readonly string[]> = {};
  for (const latencyMs of latencies) {
    for (const { shape, contenders } of planned) {
      const runs = await measure(shape, contenders, latencyMs);
      comparisons.push(compare(shape.title, latencyMs, runs));
      for (const name of [ours, bestPeer(runs)]) {
        const title = `${shape.title}, ${latencyMs} ms, ${name}`;
        const timeline = medianTimeline(runs.get(name) ?? []);
        say(['', title, ...timeline, ''].join('\n'));
        if (name === ours && latencyMs === latencies[0]) timelines[title] = timeline;
      }
      const missing_rows = latencies.length * planned.length - comparisons.length;
      if (chosen.json && missing_rows > 0)
        printJson(tableOf(comparisons, names), { ...method, comparisons, timelines, missing_rows });
    }
  }
  report(chosen.json, tableOf(comparisons, names), { ...method, comparisons, timelines });
} finally {
  await application.stop();
}

function committerFor({ existing }: Shape, name: string): Committer | undefined {
  return existing === undefined ? committerOf(name) : overwriterOf(name);
}

function contendersFor(shape: Shape): Contender[] {
  const contenders = [ours, ...peers].flatMap((name) => {
    const committer = committerFor(shape, name);
    return committer === undefined ? [] : [{ name, committer }];
  });
  if (contenders.every(({ name }) => name === ours))
    throw new Error(`None of --peers can run the job '${shape.title}'. Add partitioned.`);
  return contenders;
}

async function measure(shape: Shape, contenders: readonly Contender[], latencyMs: number): Promise<Runs> {
  const runs = new Map<string, Run[]>(contenders.map(({ name }) => [name, []]));
  for (let round = 0; round < rounds; round++) {
    const due = contenders.filter(({ name }) => round === 0 || !isSlow(name));
    // Rotate the order, so that a different committer runs first in each round.
    const first = round % due.length;
    for (const contender of [...due.slice(first), ...due.slice(0, first)]) {
      const done = await run(shape, contender, latencyMs);
      runs.get(contender.name)?.push(done);
      say(`${shape.title}, ${latencyMs} ms, round ${round + 1}: ${contender.name} ${done.wall.toFixed(1)} s`);
    }
  }
  // No ratio depends on the RAM disk, so it runs once, when the JVM is warmest.
  const committer = committerFor(shape, 'foc_v1');
  if (committer !== undefined) runs.set(ramDisk, [await run(shape, { name: ramDisk, committer }, 0)]);
  return runs;
}

async function run(
  { job, existing }: Shape,
  { name, committer }: Contender,
  latencyMs: number,
): Promise<Run> {
  const table: Table = { directory: `table-${tables++}`, isOnRamDisk: name === ramDisk };
  if (existing !== undefined) {
    await application.sink.set({ latency_ms: 0 });
    await application.write(committer, existing, table);
  }
  await application.sink.set({ latency_ms: latencyMs, sigma });
  const done = await application.write(committer, job, table);
  await application.discard(table);
  return done;
}

function medianTimeline(runs: readonly Run[]): readonly string[] {
  return [...runs].sort((a, b) => a.wall - b.wall)[runs.length >> 1]?.timeline ?? [];
}
