import type { CommitHeader } from '../app/job/commit-job.js';
import { CommitterError } from '../core/errors.js';
import type { ReadExtent } from '../core/job/read-files.js';
import type { ReadDirectoryRef } from '../core/job/named-reads.js';
import type { AttemptRef } from '../app/requests/attempt-ref.js';
import type { ClosedFileRef } from '../app/task/commit-task.js';
import type { FileRef } from '../app/requests/file-ref.js';
import type { JobRef } from '../app/records/job-directory.js';
import type { ReadAge } from '../core/job/stale-read.js';
import { parseProtection } from '../core/job/protection.js';
import { parseAttributes } from '../core/records/object-attributes.js';
import type { JobOptions } from '../core/records/job-record.js';
import type { ClosedFile__Output } from './generated/commitbridge/v1/ClosedFile.js';
import type { ExactWinners__Output } from './generated/commitbridge/v1/ExactWinners.js';
import type { JobOptions__Output } from './generated/commitbridge/v1/JobOptions.js';
import type { JobOrigin__Output } from './generated/commitbridge/v1/JobOrigin.js';
import type { JobRef__Output } from './generated/commitbridge/v1/JobRef.js';
import type { PendingFile__Output } from './generated/commitbridge/v1/PendingFile.js';
import type { ReadDirectory__Output } from './generated/commitbridge/v1/ReadDirectory.js';
import type { ReadAge__Output } from './generated/commitbridge/v1/ReadAge.js';
import type { TaskAttemptRef__Output } from './generated/commitbridge/v1/TaskAttemptRef.js';

/**
 * Converts wire messages to the engine's input types. These functions check only the shape; the engine
 * validates the values.
 */
export function jobRef(job: JobRef__Output | null): JobRef {
  return required(job, 'job');
}

export function attemptRef(attempt: TaskAttemptRef__Output | null): AttemptRef {
  return required(attempt, 'attempt');
}

/**
 * Moves the attempts out of the request to free their memory. The call keeps the request until it ends, which
 * can take minutes.
 */
export function* takeAttempts({ attempts }: ExactWinners__Output): Generator<AttemptRef> {
  yield* attempts.splice(0).map(attemptRef);
}

export function origin(given: JobOrigin__Output | null): CommitHeader['origin'] {
  if (given === null) return undefined;
  return {
    applicationId: given.applicationId === '' ? undefined : shortText(given.applicationId, 'application_id'),
    followsDeletion: given.followsDeletion ? true : undefined,
  };
}

export function readAge(age: ReadAge__Output | null): ReadAge | undefined {
  return age === null ? undefined : { ...age, millis: wholeNumber(age.millis) };
}

const readExtents: Readonly<Record<string, ReadExtent | undefined>> = {
  READ_EXTENT_UNSPECIFIED: 'named-files',
  READ_EXTENT_NAMED_FILES: 'named-files',
  READ_EXTENT_DIRECTORY: 'directory',
  READ_EXTENT_TREE: 'tree',
};

export function readDirectory({ base, path, files, ...directory }: ReadDirectory__Output): ReadDirectoryRef {
  const extent = readExtents[directory.extent];
  if (extent === undefined) throw unknownEnum('extent', directory.extent);
  return {
    base,
    path,
    extent,
    files: files.map(({ name, sizeBytes, etag }) => ({ name, sizeBytes: wholeNumber(sizeBytes), etag })),
  };
}

export function fileRef(file: PendingFile__Output | null): FileRef {
  return required(file, 'file');
}

export function closedFile(file: ClosedFile__Output): ClosedFileRef {
  const { inline } = file;
  if (inline !== null) {
    if (file.pending !== null) {
      throw new CommitterError(
        'INVALID_FIELD',
        'files: each entry must be either a pending upload or an inline file, not both',
      );
    }
    return { inline };
  }
  return {
    pending: required(file.pending, 'files.pending'),
    parts: file.parts.map(({ partNumber, etag, sizeBytes }) => ({
      partNumber,
      etag,
      sizeBytes: wholeNumber(sizeBytes),
    })),
  };
}

export function jobOptions(options: JobOptions__Output | null): JobOptions {
  const protection = options?.protection ? parseProtection(options.protection) : undefined;
  const attributes = parseAttributes({ ...options?.objectAttributes, protection });
  return {
    conflictMode: conflictMode(options?.conflictMode ?? 'CONFLICT_MODE_UNSPECIFIED'),
    conflictScope: conflictScope(options?.conflictScope ?? 'CONFLICT_SCOPE_UNSPECIFIED'),
    successMarker: !(options?.skipSuccessMarker ?? false),
    conflictPaths: options?.conflictPaths ?? [],
    ...(options !== null &&
      options.replacePartitions.length > 0 && { replacePartitions: options.replacePartitions }),
    ...(options?.keepPartitionDirectories === true && { keepPartitionDirectories: true }),
    ...(options?.refuseEmptiedPartitions === true && { refuseEmptiedPartitions: true }),
    allowOtherLocations: options?.allowOtherLocations ?? false,
    ...taskRecords(options?.taskRecords ?? 'TASK_RECORDS_UNSPECIFIED'),
    ...(options?.publishManifest === true && { publishManifest: true }),
    ...(options?.replaceHidden === true && { replaceHidden: true }),
    ...(options?.createDestination === true && { createDestination: true }),
    ...(options?.emptySuccessMarker === true && { emptySuccessMarker: true }),
    ...(attributes !== undefined && { attributes }),
    ...(options?.singleFile === true && { singleFile: true }),
    ...(options?.idempotencyKey !== undefined && { idempotencyKey: options.idempotencyKey }),
  };
}

/** Known enum values arrive as names. A number is a value that this daemon does not know. */
function conflictMode(value: string | number): JobOptions['conflictMode'] {
  switch (value) {
    case 'CONFLICT_MODE_UNSPECIFIED':
    case 'CONFLICT_MODE_APPEND':
      return 'append';
    case 'CONFLICT_MODE_FAIL':
      return 'fail';
    case 'CONFLICT_MODE_REPLACE':
      return 'replace';
    default:
      throw unknownEnum('options.conflict_mode', value);
  }
}

function conflictScope(value: string | number): JobOptions['conflictScope'] {
  switch (value) {
    case 'CONFLICT_SCOPE_UNSPECIFIED':
    case 'CONFLICT_SCOPE_DESTINATION':
      return 'destination';
    case 'CONFLICT_SCOPE_PARTITIONS':
      return 'partitions';
    case 'CONFLICT_SCOPE_PATHS':
      return 'paths';
    case 'CONFLICT_SCOPE_NAMED_PARTITIONS':
      return 'named';
    default:
      throw unknownEnum('options.conflict_scope', value);
  }
}

export function streaming(planes: readonly (string | number)[]): 'always' | 'where needed' | undefined {
  for (const plane of planes) if (typeof plane === 'number') throw unknownEnum('data_planes', plane);
  if (!planes.includes('DATA_PLANE_STREAM')) return undefined;
  return planes.includes('DATA_PLANE_DIRECT') ? 'where needed' : 'always';
}

function taskRecords(value: string | number): Pick<JobOptions, 'taskRecords'> {
  switch (value) {
    case 'TASK_RECORDS_UNSPECIFIED':
    case 'TASK_RECORDS_CLIENT':
      return {};
    case 'TASK_RECORDS_DRIVER':
      return { taskRecords: 'driver' };
    default:
      throw unknownEnum('options.task_records', value);
  }
}

export function abortScope(value: string | number): 'this-and-earlier' | 'earlier' {
  switch (value) {
    case 'ABORT_SCOPE_UNSPECIFIED':
    case 'ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS':
      return 'this-and-earlier';
    case 'ABORT_SCOPE_EARLIER_ATTEMPTS':
      return 'earlier';
    default:
      throw unknownEnum('scope', value);
  }
}

/** Checks the length of free text, such as a description, so that the records that store it stay small. */
export function shortText(text: string, field: string, maxBytes = 1_024): string {
  if (Buffer.byteLength(text) > maxBytes) {
    throw new CommitterError('INVALID_FIELD', `${field} has more than ${maxBytes} bytes`);
  }
  return text;
}

/**
 * Parses an int64. Returns -1 if the value is not a safe JavaScript integer, which the engine then rejects.
 */
export function wholeNumber(text: string): number {
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : -1;
}

function required<T>(value: T | null | undefined, field: string): T {
  if (value === null || value === undefined) throw new CommitterError('INVALID_FIELD', `${field} is missing`);
  return value;
}

function unknownEnum(field: string, value: string | number): CommitterError {
  return new CommitterError(
    'INVALID_FIELD',
    `${field} has the value ${value}, which this daemon does not know`,
  );
}
