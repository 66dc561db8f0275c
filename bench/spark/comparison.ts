import { median, rounded, withSpread } from '../lib/report.js';
import type { Run } from './application.js';

export const ours = 'commitbridge';
export const ramDisk = 'RAM disk';

/** The runs of one shape at one latency, by contender and in the order of the rounds. */
export type Runs = ReadonlyMap<string, readonly Run[]>;

export interface Comparison {
  readonly job: string;
  readonly latency_ms: number;
  readonly best_peer: string;
  /** Commitbridge's median time divided by that of the best peer. */
  readonly ratio: number;
  /** The wall time of each round, and the medians of the other measures. */
  readonly contenders: Readonly<Record<string, Figures>>;
}

interface Figures extends Omit<Run, 'wall' | 'timeline'> {
  readonly wall: readonly number[];
}

function medianWall(runs: Runs, name: string): number {
  return median(runs.get(name)?.map(({ wall }) => wall) ?? []);
}

export function bestPeer(runs: Runs): string {
  return [...runs.keys()]
    .filter((name) => name !== ours && name !== ramDisk)
    .reduce((a, b) => (medianWall(runs, b) < medianWall(runs, a) ? b : a));
}

export function compare(job: string, latencyMs: number, runs: Runs): Comparison {
  return {
    job,
    latency_ms: latencyMs,
    best_peer: bestPeer(runs),
    ratio: rounded(medianWall(runs, ours) / medianWall(runs, bestPeer(runs))),
    contenders: Object.fromEntries([...runs].map(([name, list]) => [name, figuresOf(list)])),
  };
}

function figuresOf(runs: readonly Run[]): Figures {
  const of = (measure: keyof Figures): number => rounded(median(runs.map((run) => run[measure])));
  const wall = runs.map((run) => run.wall);
  return {
    wall,
    setup: of('setup'),
    tasks: of('tasks'),
    commit: of('commit'),
    cpu: of('cpu'),
    requests: of('requests'),
  };
}

export function tableOf(comparisons: readonly Comparison[], names: readonly string[]): string[][] {
  const rows = comparisons.map(({ job, latency_ms, best_peer, ratio, contenders }) => {
    const wallOf = (name: string): readonly number[] => contenders[name]?.wall ?? [];
    const ratios = wallOf(best_peer).map((peer, round) => (wallOf(ours)[round] ?? NaN) / peer);
    return [
      job,
      `${latency_ms} ms`,
      withSpread(ratio, ratios, 2),
      ...names.map((name) => withSpread(median(wallOf(name)), wallOf(name), 1)),
      [ours, best_peer].map((name) => contenders[name]?.requests).join(' / '),
    ];
  });
  const times = names.map((name) => `${name}, s`);
  return [
    ['job', 'latency', 'Commitbridge ÷ best peer', ...times, 'requests, Commitbridge / best peer'],
    ...rows,
  ];
}
