import { lastRelease } from '../../test/support/daemon/releases.js';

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
    args: '--shapes table,overwrite,sizable,large,huge,tiny',
  },
  'spark-release': {
    title: 'Spark jobs, compared with 0.3.0',
    benchmark: 'spark',
    args: `--peers= --release ${lastRelease} --store s3,oss --shapes table,medium,sizable,large,huge,tiny,small`,
  },
  mapreduce: {
    title: 'MapReduce jobs',
    benchmark: 'mapreduce',
    args: '--s3-peers magic,foc_v2 --oss-peers foc_v2',
  },
  'first-large': {
    title: 'Large files from Python and publish',
    benchmark: 'first',
    args: `--jobs python-large,publish-http,publish-https --writers 2 --release ${lastRelease} --release-stores unlimited`,
  },
  first: {
    title: 'The first job of a new process',
    benchmark: 'first',
    args: '--jobs python-many,python-one,publish-many,publish-one,spark',
  },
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
    title: 'Throughput and CPU time per gigabyte (10⁹ bytes)',
    benchmark: 'data',
    args: '--writers 4 --planes direct,s3a,stream,disk',
  },
  tasks: {
    title: 'One daemon for 2,000 tasks at once',
    benchmark: 'tasks',
    args: `--release ${lastRelease}`,
  },
  scale: { title: 'A commit at S3’s rate limits', benchmark: 'scale', args: '--files 30000' },
};
