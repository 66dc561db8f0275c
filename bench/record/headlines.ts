import type { Comparison } from '../spark/comparison.js';

/** A chart in `docs/reference`, and the sentence that introduces it in the README. */
export interface Headline {
  readonly file: string;
  readonly title: string;
  readonly sentence: string;
  readonly bars: readonly (readonly [name: string, ratio: number])[];
}

/** Describes the results at the first latency. */
export function sparkJobs(result: unknown): Headline {
  const { comparisons } = result as { comparisons: readonly Comparison[] };
  const latencyMs = comparisons[0]?.latency_ms ?? NaN;
  const shown = comparisons.filter(({ latency_ms }) => latency_ms === latencyMs);
  const ratios = shown.map(({ ratio }) => ratio);
  return {
    file: 'spark-jobs.svg',
    title: `Time ÷ that of the fastest peer, at ${latencyMs} ms per request (less is better)`,
    sentence:
      `On a simulated store and with default settings, Commitbridge took ${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)} times as long ` +
      'as the fastest tuned S3A committer:',
    bars: [...shown.map(({ job, ratio }) => [job, ratio] as const), ['fastest peer', 1]],
  };
}
