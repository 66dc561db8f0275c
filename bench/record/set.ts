export interface Entry {
  readonly title: string;
  readonly benchmark: string;
  readonly args: string;
  /** Only a maintainer needs the result, so it goes into docs/internals/benchmarks.md. */
  readonly isInternal?: true;
}

/** The recorded benchmarks, by the name of their result file. */
export const entries: Readonly<Record<string, Entry>> = {
  spark: {
    title: 'Spark jobs',
    benchmark: 'spark',
    args: '--shapes table,overwrite,sizable,large,huge,tiny',
  },
  throttling: {
    title: 'A store that throttles',
    benchmark: 'spark',
    args: '--shapes single --peers magic --store s3,busy,throttled',
  },
  streams: { title: 'A stream’s batch', benchmark: 'streams', args: '' },
  crowded: { title: 'A crowded executor', benchmark: 'crowded', args: '' },
  reads: { title: 'Spark’s reads', benchmark: 'reads', args: '' },
  mapreduce: {
    title: 'MapReduce jobs',
    benchmark: 'mapreduce',
    args: '--s3-peers magic,foc_v2 --oss-peers foc_v2',
  },
  first: { title: 'The first job of a new process', benchmark: 'first', args: '--writers 2' },
  busy: {
    title: 'Spark’s reads of a busy table, and in an outage',
    benchmark: 'reads',
    isInternal: true,
    args: '--cases outages,busy',
  },
  polars: {
    title: 'A Polars sink',
    benchmark: 'polars',
    isInternal: true,
    args: '--writers Polars,Commitbridge,delta-rs --megabytes 200,2000',
  },
  commit: {
    title: 'Commit of 10,000 files',
    benchmark: 'commit',
    isInternal: true,
    args: '--files 10000 --peers go --rounds 5',
  },
  window: {
    title: 'Commit window: other calls, overwrite and rollback',
    benchmark: 'window',
    isInternal: true,
    args: '--files 10000 --rounds 3',
  },
  network: { title: 'Commit window on a network', benchmark: 'network', isInternal: true, args: '' },
  jobs: { title: 'Simultaneous jobs on one table', benchmark: 'jobs', isInternal: true, args: '' },
  data: {
    title: 'Throughput and CPU time per gigabyte (10⁹ bytes)',
    benchmark: 'data',
    isInternal: true,
    args: '--writers 4 --planes direct,s3a,stream,disk',
  },
  tasks: {
    title: 'One daemon for 2,000 tasks at once',
    benchmark: 'tasks',
    isInternal: true,
    args: '',
  },
  scale: {
    title: 'A commit at S3’s rate limits',
    benchmark: 'scale',
    isInternal: true,
    args: '--files 30000',
  },
};
