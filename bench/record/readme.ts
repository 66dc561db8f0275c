import { median } from '../lib/report.js';
import { profileOf } from '../lib/store-profiles.js';
import { ours, type Comparison } from '../spark/comparison.js';
import { markdownTable } from './markdown.js';

const peers = { foc_v1: "Spark's default", magic: 'S3A magic', partitioned: 'S3A partitioned' };

/** Summarizes the Spark benchmark on the profile like S3. */
export function sparkSummary(result: unknown): string {
  const { comparisons } = result as { comparisons: readonly Comparison[] };
  const { latency_ms, request_mb_s } = profileOf('s3');
  const measured = Object.entries(peers).filter(([name]) =>
    comparisons.some(({ contenders }) => name in contenders),
  );
  const rows = comparisons
    .filter(({ store }) => store === 's3')
    .map(({ job, contenders }) => {
      const seconds = (name: string): number => median(contenders[name]?.wall ?? []);
      const spread = (name: string): string => (contenders[name]?.wall.length === 1 ? ' (one run)' : '');
      const ratio = (name: string): string =>
        name in contenders
          ? `${(seconds(name) / seconds(ours)).toFixed(1)}×${spread(name)}`
          : 'not supported';
      return [job, `${seconds(ours).toFixed(1)} s`, ...measured.map(([name]) => ratio(name))];
    });
  return (
    `These Spark jobs ran on a simulated store like S3, with ${latency_ms} ms and ${request_mb_s} MB/s per request. Commitbridge had its default settings, and S3A was tuned.\n` +
    "The other columns show each committer's time as a multiple of Commitbridge's, so a figure above 1 means that it was slower.\n\n" +
    markdownTable([['job', 'Commitbridge', ...measured.map(([, title]) => title)], ...rows])
  );
}
