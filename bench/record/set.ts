import { factTable, type Headline } from './headlines.js';

export interface Entry {
  readonly title: string;
  readonly benchmark: string;
  readonly args: string;
  /** Charts the result. The README shows the first chart. */
  readonly headline?: (result: unknown) => Headline;
}

/** The benchmarks of docs/performance.md, by the name of their result file. */
export const entries: Readonly<Record<string, Entry>> = {
  table: {
    title: 'Spark loads and overwrites a fact table',
    benchmark: 'table',
    args: '--cases load,overwrite --committers commitbridge,magic,directory,partitioned',
    headline: factTable,
  },
  renames: {
    title: 'A smaller table, compared with FileOutputCommitter',
    benchmark: 'table',
    args: '--scale 0.02 --cases load,overwrite --committers commitbridge,foc_v1,foc_v2',
  },
  large: {
    title: 'Spark writes large files',
    benchmark: 'table',
    args: '--cases large --s3a-buffer bytebuffer --committers commitbridge,magic,directory,foc_v1,foc_v2',
  },
  'same-rows': { title: 'The rows of each committer on a real S3 server', benchmark: 'same-rows', args: '' },
  spark: {
    title: 'Spark, one small file per task',
    benchmark: 'spark',
    args: '--files 200 --rounds 3 --committers magic,directory,commitbridge_protocol,commitbridge_inline',
  },
  commit: {
    title: 'Commit of 10,000 files',
    benchmark: 'commit',
    args: '--files 10000 --peers go --rounds 3',
  },
  window: {
    title: 'Commit window: other calls, overwrite and rollback',
    benchmark: 'window',
    args: '--files 10000 --rounds 3',
  },
  data: {
    title: 'CPU time per gigabyte (10⁹ bytes)',
    benchmark: 'data',
    args: '--rounds 3 --planes direct,direct_unchecked,s3a,stream,disk',
  },
  publish: {
    title: 'The publish command compared with rclone',
    benchmark: 'publish',
    args: '--rounds 1',
  },
  start: { title: 'Start-up time', benchmark: 'start', args: '--rounds 3' },
};
