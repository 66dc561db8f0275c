import type { JobRef } from '../app/records/job-directory.js';
import type { AttemptRef } from '../app/requests/attempt-ref.js';
import type { FileRef } from '../app/requests/file-ref.js';
import type { ClosedFileRef } from '../app/task/commit-task.js';
import type { Partition } from '../core/destination/partition-values.js';
import type { Partitions } from '../core/destination/partitions.js';
import type { FileChanges } from '../core/job/file-changes.js';
import type { JobOptions } from '../core/records/job-record.js';
import type { PartBody } from '../ports/part-body.js';

/**
 * The protocol's calls, answered by an engine in this process or by a daemon. Each method makes one try and
 * rejects with a `CommitbridgeError`. Every call may be repeated.
 */
export interface Connection {
  /** The options with which a `commitbridge` command reaches the same stores, if they are known. */
  readonly commandOptions?: readonly string[] | undefined;
  /** Opening a file with {@link FileRequest.whole} saves a call. */
  readonly wantsWholeFiles?: true;
  limits(destination: string): Promise<Limits>;
  /** Resolves if a daemon answers. An engine in this process has no such call. */
  readonly ping?: () => Promise<unknown>;
  /** @param signal ends the job's waits for the repair of other jobs. */
  setupJob(job: JobRef, setup: JobSetup, signal?: AbortSignal): Promise<JobAnswer>;
  commitJob(job: JobRef, winners: readonly AttemptRef[], listPaths: boolean): Promise<Committed>;
  /** Says what the job is waiting for. The text is empty if the job does not wait. */
  explainWait(job: JobRef): Promise<string>;
  /** Returns true if the job was published before, and therefore stays. */
  abortJob(job: JobRef, reason: string): Promise<boolean>;
  listFiles(job: JobRef, query: ListQuery): Promise<FilePage>;
  /** The task's limit may be lower than that of {@link limits}. */
  setupTask(task: TaskRef): Promise<Pick<Limits, 'maxInlineBytes'>>;
  commitTask(task: TaskRef, files: readonly ClosedFileRef[]): Promise<Totals>;
  abortTask(task: TaskRef, files: readonly FileRef[]): Promise<void>;
  openFile(task: TaskRef, file: FileRequest): Promise<Upload>;
  /** Ends the dead jobs of a destination without setting up a job. A daemon has no such call. */
  repairDestination?(job: JobRef, signal: AbortSignal): Promise<void>;
  /** Lists the data files of a destination without setting up a job. A daemon has no such call. */
  dataFiles?(destination: string, only?: Pick<Partitions, 'outermost'>): AsyncIterable<string>;
  /** Rejects if a read-only check shows that `setupJob` would. A daemon has no such call. */
  previewSetup?(
    destination: string,
    options: JobOptions,
    isEmpty: boolean,
  ): Promise<Pick<JobAnswer, 'committedBy'>>;
  /** Rejects if the commit would refuse these paths, and returns its warnings. A daemon has no such call. */
  previewCommit?(destination: string, options: JobOptions, paths: Iterable<string>): Promise<string[]>;
  close(): Promise<void>;
}

export interface JobAnswer {
  readonly warnings: readonly string[];
  /** The token of another run with the same idempotency key, if that run was published. */
  readonly committedBy?: string | undefined;
  readonly publishedPartitions?: { readonly partitions: readonly Partition[] } | null | undefined;
}

export interface Committed extends JobAnswer, Totals {
  readonly changes?: FileChanges | undefined;
  readonly publishedPaths?: { readonly paths: readonly string[] } | undefined;
}

export interface Limits {
  readonly maxParts: number;
  readonly maxInlineBytes: number;
  readonly maxInlineBytesPerAttempt: number;
}

export interface JobSetup {
  readonly setupId: string;
  readonly options: JobOptions;
  readonly description: string;
  readonly protocolVersion: number;
  readonly allowWideOverwrite?: boolean;
  readonly listPartitions?: boolean;
}

export interface TaskRef {
  readonly job: JobRef;
  readonly attempt: AttemptRef;
}

export interface Totals {
  readonly files: number;
  readonly bytes: number;
}

export interface ListQuery {
  readonly path: string;
  readonly recursive: boolean;
  readonly pageSize: number;
  readonly pageToken: string;
}

export interface FilePage {
  readonly files: readonly { readonly path: string; readonly etag: string; readonly foreign: boolean }[];
  readonly nextPageToken: string;
}

export interface FileRequest {
  readonly uri: string;
  readonly contentType: string;
  readonly partBytes: number;
  /** All bytes of the file, if it is already closed. */
  readonly whole?: Uint8Array | undefined;
}

/** An open multipart upload. */
export interface Upload {
  readonly file: FileRef;
  /** The size of every part but the last. It is the nearest to the requested size that the store allows. */
  readonly partBytes: number;
  /** The parts pass through the memory of a daemon, which other clients share. */
  readonly isThroughDaemon?: boolean;
  /** `sendPart` takes a lazy body. */
  readonly takesLazyParts: boolean;
  /**
   * Returns the part's ETag. The part is protected by a checksum on its way to the store.
   * @param onRepeat is called if this call itself retries the part.
   */
  sendPart(partNumber: number, body: PartBody, signal: AbortSignal, onRepeat?: () => void): Promise<string>;
}
