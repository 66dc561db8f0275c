import { encodeJson } from './codec.js';
import type { JobToken } from '../ids.js';

export const successMarkerName = '_SUCCESS';

export function isSuccessMarker(key: string): boolean {
  return key.slice(key.lastIndexOf('/') + 1) === successMarkerName;
}

/**
 * The marker lists at most this many files. Listing all of them has made drivers run out of memory
 * (HADOOP-16570).
 */
export const maxFilenames = 100;

export interface SuccessMarker {
  readonly token: JobToken;
  readonly jobAttempt: number;
  readonly files: number;
  readonly bytes: number;
  readonly tasks: number;
  /**
   * The time of the decision in ISO 8601. Using it makes every daemon that publishes the job write the same
   * bytes.
   */
  readonly decidedAt: string;
  readonly description: string;
  /** The keys of the output files. Only the first {@link maxFilenames} are written. */
  readonly keys: readonly string[];
}

/**
 * Encodes `_SUCCESS` in S3A's SuccessData format, so that S3A's tools can read it. They take an empty marker
 * to mean that the classic FileOutputCommitter wrote the data.
 */
export function encodeSuccessMarker(marker: SuccessMarker): Uint8Array {
  return encodeJson({
    name: 'org.apache.hadoop.fs.s3a.commit.files.SuccessData/1',
    success: true,
    timestamp: Date.parse(marker.decidedAt),
    date: marker.decidedAt,
    committer: 'commitbridge',
    description: marker.description,
    jobId: marker.token,
    jobIdSource: 'commitbridge',
    metrics: { files: marker.files, bytes: marker.bytes, tasks: marker.tasks, jobAttempt: marker.jobAttempt },
    diagnostics: {},
    filenames: marker.keys.slice(0, maxFilenames).map((key) => `/${key}`),
  });
}
