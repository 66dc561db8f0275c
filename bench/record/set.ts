import { availableParallelism } from 'node:os';

export interface Entry {
  readonly title: string;
  readonly benchmark: string;
  readonly args: string;
}

/** The benchmarks of docs/reference/performance.md, by the name of their result file. */
export const entries: Readonly<Record<string, Entry>> = {
  spark: {
    title: 'Spark jobs',
    benchmark: 'spark',
    args: '--peers partitioned,magic,foc_v1 --latency-ms 100 --rounds 3',
  },
  'spark-slots': {
    title: 'Spark jobs with four task slots per core',
    benchmark: 'spark',
    args: `--peers partitioned,magic --latency-ms 100 --rounds 3 --slots ${4 * availableParallelism()}`,
  },
  mapreduce: { title: 'MapReduce jobs', benchmark: 'mapreduce', args: '' },
  first: { title: 'The first job of a new process', benchmark: 'first', args: '--rounds 2' },
  polars: {
    title: 'A Polars sink',
    benchmark: 'polars',
    args: '--writers Polars,Commitbridge,delta-rs --megabytes 200,2000',
  },
  'same-rows': { title: 'The rows of each committer on a real S3 server', benchmark: 'same-rows', args: '' },
  commit: {
    title: 'Commit of 10,000 files',
    benchmark: 'commit',
    args: '--files 10000 --peers go --rounds 5',
  },
  window: {
    title: 'Commit window: other calls, overwrite and rollback',
    benchmark: 'window',
    args: '--files 10000 --rounds 3',
  },
  network: { title: 'Commit window on a network', benchmark: 'network', args: '' },
  rewrite: { title: 'An overwrite that has read its table', benchmark: 'rewrite', args: '' },
  jobs: { title: 'Simultaneous jobs on one table', benchmark: 'jobs', args: '--rounds 5' },
  data: {
    title: 'CPU time per gigabyte (10⁹ bytes)',
    benchmark: 'data',
    args: '--rounds 3 --planes direct,direct_unchecked,s3a,stream,disk',
  },
  scale: { title: 'A commit at S3’s rate limits', benchmark: 'scale', args: '--files 30000' },
};
