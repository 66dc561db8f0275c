import type { ListedFile } from '../app/job/list-files.js';
import type { CommittedFiles } from '../app/reads/list-committed-files.js';
import type { FileRef } from '../app/requests/file-ref.js';
import type { SignedPart } from '../app/task/sign-parts.js';
import type { CommitProgress } from '../core/job/progress.js';
import type { CommitProgress as WireProgress } from './generated/commitbridge/v1/CommitProgress.js';
import type { CommittedFile } from './generated/commitbridge/v1/CommittedFile.js';
import type { ListCommittedFilesResponse } from './generated/commitbridge/v1/ListCommittedFilesResponse.js';
import type { ListedFile as WireListedFile } from './generated/commitbridge/v1/ListedFile.js';
import type { PendingFile } from './generated/commitbridge/v1/PendingFile.js';
import type { SignedPart as WireSignedPart } from './generated/commitbridge/v1/SignedPart.js';
import type { Timestamp } from './generated/google/protobuf/Timestamp.js';

export const conflictModes = {
  append: 'CONFLICT_MODE_APPEND',
  fail: 'CONFLICT_MODE_FAIL',
  replace: 'CONFLICT_MODE_REPLACE',
} as const;

export const conflictScopes = {
  destination: 'CONFLICT_SCOPE_DESTINATION',
  partitions: 'CONFLICT_SCOPE_PARTITIONS',
  paths: 'CONFLICT_SCOPE_PATHS',
  named: 'CONFLICT_SCOPE_NAMED_PARTITIONS',
} as const;

const commitSteps = {
  reading: 'COMMIT_STEP_READING_TASKS',
  waiting: 'COMMIT_STEP_WAITING',
  planning: 'COMMIT_STEP_PLANNING',
  publishing: 'COMMIT_STEP_PUBLISHING',
  deleting: 'COMMIT_STEP_DELETING',
  finishing: 'COMMIT_STEP_FINISHING',
  'rolling-back': 'COMMIT_STEP_ROLLING_BACK',
} as const;

export function commitProgress({ step, filesDone, filesTotal, description }: CommitProgress): WireProgress {
  return { step: commitSteps[step], filesDone, filesTotal, description };
}

/** Converts the engine's file reference to its wire message. */
export function pendingFile(file: FileRef): PendingFile {
  return { ...file, handle: Buffer.from(file.handle) };
}

export function signedPart({ headers, expiresAtMs, ...part }: SignedPart): WireSignedPart {
  return {
    ...part,
    headers: { ...headers },
    expireTime: timestamp(expiresAtMs),
  };
}

export function listedFile({ lastModifiedMs, ...file }: ListedFile): WireListedFile {
  return { ...file, modifyTime: timestamp(lastModifiedMs) };
}

/** Keeps a message below gRPC's default limit of 4 MiB, even with the longest paths on a disk. */
const filesPerMessage = 500;

export function* committedFiles({
  files,
  unservedDirectories,
  warnings,
  unchanged,
  unfinishedJobs,
  stagingRoots,
}: CommittedFiles): Generator<ListCommittedFilesResponse> {
  let message: ListCommittedFilesResponse & { files: CommittedFile[] } = {
    files: [],
    unservedDirectories,
    warnings,
    unchanged,
    unfinishedJobs: unfinishedJobs.map(({ renewedMs, ...job }) => ({
      ...job,
      renewTime: timestamp(renewedMs),
    })),
    stagingRoots,
  };
  for (const { directory, path, sizeBytes, lastModifiedMs } of files) {
    if (message.files.length === filesPerMessage) {
      yield message;
      message = { files: [] };
    }
    message.files.push({ directory, path, sizeBytes, modifyTime: timestamp(lastModifiedMs) });
  }
  yield message;
}

function timestamp(ms: number): Timestamp {
  const seconds = Math.floor(ms / 1_000);
  return { seconds, nanos: Math.floor((ms - seconds * 1_000) * 1_000_000) };
}
