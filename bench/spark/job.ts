import type { TimedSaveStep, WriteStep } from '../../test/support/spark/spark-job.js';

export type TimedStep = WriteStep | TimedSaveStep;

/** A write that produces the same rows for every committer. */
export interface Job {
  /** The number of Parquet files in the table afterwards. */
  readonly files: number;
  readonly stepAt: (path: string) => TimedStep;
}

export interface JobOptions {
  readonly files: number;
  /** The size of each file in MiB. 0 means about one kilobyte. */
  readonly fileMib: number;
  /** The number of partitions. 0 means an unpartitioned table. */
  readonly partitions: number;
}

const rowsOfSmallFile = 10;
/** The size of each row's value in a large file. */
const valueBytes = 64 * 1024;
const mebibyte = 1024 * 1024;

/** Returns the number of tasks. Each task writes one file, or one file per partition if the table is partitioned. */
export function tasksOf({ files, partitions }: JobOptions): number {
  if (partitions === 0) return files;
  if (files % partitions !== 0) throw new Error(`--files takes a multiple of --partitions ${partitions}.`);
  return files / partitions;
}

export function sampleJob(options: JobOptions): Job {
  return { files: options.files, stepAt: (path) => writeOf(options, path) };
}

function writeOf(options: JobOptions, path: string): WriteStep {
  const { files, fileMib, partitions } = options;
  const large = fileMib > 0;
  return {
    do: 'write',
    format: 'parquet',
    path,
    tasks: tasksOf(options),
    times: true,
    rows: files * (large ? (fileMib * mebibyte) / valueBytes : rowsOfSmallFile),
    ...(large ? { value_bytes: valueBytes } : {}),
    ...(partitions === 0 ? {} : { partition_by: 'p', partitions }),
  };
}
