export interface Entry {
  readonly title: string;
  readonly benchmark: string;
  /** `OTHER` stands for the directory of the release to compare with. */
  readonly args: string;
}

const against = '--against OTHER/dist/main.js';
const otherBuild = '--daemon OTHER/dist/main.js --jar OTHER/commitbridge-hadoop-0.1.0.jar';
const small = '--files 200 --rounds 1 --committers magic,directory,commitbridge_protocol,commitbridge_inline';
const partitioned = '--files 400 --partitions 100 --rounds 1 --committers magic,commitbridge_protocol';

/** The benchmarks of docs/performance.md, by the name of their result file. */
export const entries: Readonly<Record<string, Entry>> = {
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
  overwrite: {
    title: 'Spark, overwrite of 20 partitions',
    benchmark: 'spark',
    args: '--files 400 --partitions 20 --rounds 1 --committers partitioned_replace,commitbridge_overwrite',
  },
  spark: { title: 'Spark, one small file per task', benchmark: 'spark', args: small },
  'spark-other': {
    title: 'Spark, one small file per task, earlier release',
    benchmark: 'spark',
    args: `${small} ${otherBuild}`,
  },
  partitions: { title: 'Spark, 100 partitions', benchmark: 'spark', args: partitioned },
  'partitions-other': {
    title: 'Spark, 100 partitions, earlier release',
    benchmark: 'spark',
    args: `${partitioned} ${otherBuild}`,
  },
  data: {
    title: 'CPU time per gigabyte (10⁹ bytes)',
    benchmark: 'data',
    args: '--rounds 3 --planes direct,direct_unchecked,s3a,stream,disk',
  },
  turns: { title: 'Cost of the commit queue', benchmark: 'turns', args: `--rounds 2 ${against}` },
  publish: {
    title: 'The publish command compared with rclone',
    benchmark: 'publish',
    args: '--rounds 1',
  },
  start: { title: 'Start-up time', benchmark: 'start', args: `--rounds 1 ${against}` },
};
