import { median } from '../lib/report.js';
import { ours, type Comparison } from '../spark/comparison.js';
import { markdownTable } from './markdown.js';

const peers = { foc_v1: "Spark's default", magic: 'S3A magic', partitioned: 'S3A partitioned' };

/** Summarizes the Spark benchmark at its first latency. */
export function sparkSummary(result: unknown): string {
  const { comparisons } = result as { comparisons: readonly (Comparison & { latency_ms: number })[] };
  const latencyMs = comparisons[0]?.latency_ms ?? NaN;
  const rows = comparisons
    .filter(({ latency_ms }) => latency_ms === latencyMs)
    .map(({ job, contenders }) => {
      const seconds = (name: string): number => median(contenders[name]?.wall ?? []);
      const spread = (name: string): string => (contenders[name]?.wall.length === 1 ? ' (one run)' : '');
      const ratio = (name: string): string =>
        name in contenders ? `${(seconds(name) / seconds(ours)).toFixed(1)}×${spread(name)}` : 'not run';
      return [job, `${seconds(ours).toFixed(1)} s`, ...Object.keys(peers).map(ratio)];
    });
  return (
    `These Spark jobs ran on a simulated store with ${latencyMs} ms per request. Commitbridge had its default settings, and S3A was tuned.\n` +
    "The other columns show each committer's time as a multiple of Commitbridge's, so a figure above 1 means that it was slower.\n\n" +
    markdownTable([['job', 'Commitbridge', ...Object.values(peers)], ...rows])
  );
}
