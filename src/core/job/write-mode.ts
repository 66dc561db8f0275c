import type { JobOptions } from '../records/job-record.js';

/** What a job does to the existing data, in the words of Spark's save modes where it has them. */
export const writeModes = [
  'append',
  'overwrite',
  'dynamic-overwrite',
  'named-overwrite',
  'error-if-exists',
] as const;
export type WriteMode = (typeof writeModes)[number];

export function writeModeOf(options: Pick<JobOptions, 'conflictMode' | 'conflictScope'>): WriteMode {
  if (options.conflictMode === 'append') return 'append';
  if (options.conflictMode === 'fail') return 'error-if-exists';
  if (options.conflictScope === 'named') return 'named-overwrite';
  return options.conflictScope === 'partitions' ? 'dynamic-overwrite' : 'overwrite';
}
