import type { JobOptions } from '../records/job-record.js';

/** What a job does to the existing data, in the words of Spark's save modes. */
export type WriteMode = 'append' | 'overwrite' | 'dynamic-overwrite' | 'error-if-exists';

export function writeModeOf(options: Pick<JobOptions, 'conflictMode' | 'conflictScope'>): WriteMode {
  if (options.conflictMode === 'append') return 'append';
  if (options.conflictMode === 'fail') return 'error-if-exists';
  return options.conflictScope === 'partitions' || options.conflictScope === 'named'
    ? 'dynamic-overwrite'
    : 'overwrite';
}
