// The public API of the npm package. The build copies this file to dist/index.d.ts, so it must contain only
// declarations and must import nothing from this project. src/index.ts implements it.

// eslint-disable-next-line @typescript-eslint/ban-ts-comment -- the import fails only in some programs
// @ts-ignore A program without @types/node still compiles, and gets `any` for streams.
import type { Writable } from 'node:stream';

/**
 * Runs `work` as one job. If `work` resolves, all its files are published together. If it throws, none is.
 *
 * @param destination a local directory, or an `s3://`, `gs://`, `abfs://` or `oss://` URI.
 */
export declare function runJob(destination: string, work: JobWork): Promise<Published>;
export declare function runJob(destination: string, options: JobOptions, work: JobWork): Promise<Published>;

/**
 * Runs one attempt of a task, in any process. A task may run any number of times. The files of an attempt are
 * published only if its receipt is passed to {@link Job.add}.
 */
export declare function runTask(task: Task, work: TaskWork): Promise<Receipt>;
export declare function runTask(task: Task, options: TaskOptions, work: TaskWork): Promise<Receipt>;

/**
 * Lists the data files below a directory, with each job included completely or not at all. It writes nothing.
 *
 * @param directory a local directory or a URI, as for {@link runJob}.
 * @returns URIs in sorted order, or absolute paths on a disk.
 */
export declare function files(directory: string, options?: ReadOptions): Promise<string[]>;

export type ReadOptions = Pick<JobOptions, 'store' | 'staging' | 'daemon'>;

export type JobWork = (job: Job) => unknown;
export type TaskWork = (attempt: FileWriter) => unknown;

/**
 * Writes the files of a job or of a task attempt. Paths are relative to the destination, such as
 * `day=1/part-0.csv`.
 */
export interface FileWriter {
  /** End the stream before the work returns. If it fails or is destroyed, the job or attempt fails. */
  open(path: string, options?: FileOptions): Writable;
  writeFile(path: string, data: string | Uint8Array, options?: FileOptions): Promise<void>;
}

export interface Job extends FileWriter {
  /** Names the job in logs and in `commitbridge jobs`. */
  readonly token: string;
  /** The destination as a URI. */
  readonly destination: string;
  /** Declares a task for {@link runTask}. The job commits only if each task has a receipt or was skipped. */
  task(number: number): Task;
  /** Adds a task attempt's files to the commit. If a task has several receipts, the last one is used. */
  add(receipt: Receipt): void;
  /** Lets the job commit without a receipt for this task. */
  skip(task: Task): void;
}

export interface TaskOptions {
  /**
   * Keys of `stores.NAME` in the configuration, such as `endpoint`, `region` or `credentials`. By default the
   * cloud's usual environment variables apply. A task inherits these keys from its job, except for
   * `credentials` and `proxy`.
   */
  readonly store?: Readonly<Record<string, unknown>> | undefined;
  /** Aborts the job or attempt. A commit that can no longer be rolled back is finished instead. */
  readonly signal?: AbortSignal | undefined;
}

export interface JobOptions extends TaskOptions {
  /**
   * Where job state is kept, if there is no daemon. By default the nearest staging root above the
   * destination.
   */
  readonly staging?: string | undefined;
  /**
   * What the commit does with existing data. `append` (the default) keeps it, except for files with the same
   * names. `replace` or `overwrite` deletes it. `fail` rejects the job.
   */
  readonly conflictMode?: 'append' | 'replace' | 'overwrite' | 'fail' | undefined;
  /**
   * Whether the mode applies to the whole destination (the default), or only to directories that get new
   * files.
   */
  readonly conflictScope?: 'destination' | 'partitions' | undefined;
  /**
   * Directories such as `day=1`. The job is then an overwrite of exactly these, also of those that get no
   * file. A data file outside them fails the job. An empty list or `undefined` is an error.
   */
  readonly replacePartitions?: readonly string[];
  /**
   * Names the work, such as `orders/2026-03-01`. Of all runs with this key and destination, only one is
   * published. The others resolve with `alreadyCommitted`, and their function may not be called. An empty or
   * `undefined` key is an error.
   */
  readonly idempotencyKey?: string;
  /** Whether an empty `_SUCCESS` is written last (the default). With `json` it holds a summary of the job. */
  readonly successMarker?: boolean | 'json' | undefined;
  /** Whether the commit replaces `_manifest.json`, whose readers see all old files or all new ones. */
  readonly publishManifest?: boolean | undefined;
  /**
   * Lets `replace` delete files that were written during the job without Commitbridge. By default the job
   * fails.
   */
  readonly ignoreOtherWriters?: boolean | undefined;
  /** The Content-Type of each file that has none of its own. */
  readonly contentType?: string | undefined;
  /** The Content-Encoding of every file. It does not change the bytes. */
  readonly contentEncoding?: string | undefined;
  /** The Cache-Control of every file. */
  readonly cacheControl?: string | undefined;
  /** The object tags of every file. */
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** The user metadata of every file, without a prefix such as `x-amz-meta-`. */
  readonly metadata?: Readonly<Record<string, string>> | undefined;
  /** Shown by `commitbridge jobs` and on the status page. */
  readonly description?: string | undefined;
  /**
   * A running daemon, such as `127.0.0.1:7420`. The default for a URI is `COMMITBRIDGE_ENDPOINTS`. Without a
   * daemon, the job runs in this process.
   */
  readonly daemon?: string | Daemon | undefined;
}

/** How to reach a daemon. Tasks carry this to other processes, so it names files and holds no secrets. */
export interface Daemon {
  /** `host:port` or `unix:///path`. Separate several with commas. */
  readonly endpoints: string;
  /** Holds the bearer token. It is read for each call. */
  readonly tokenFile?: string | undefined;
  readonly tls?: boolean | undefined;
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

export interface FileOptions {
  readonly contentType?: string | undefined;
  /** The size in bytes, if it is known. The file fails if it ends with another size. */
  readonly size?: number | undefined;
  /**
   * The size of each uploaded part. The default is 8 MiB, or more if `size` needs that. S3 takes 10,000
   * parts.
   */
  readonly partBytes?: number | undefined;
}

/** Plain data without secrets. Send it to another process as JSON, unchanged. */
export interface Task {
  readonly token: string;
  readonly destination: string;
  readonly name: string;
  readonly daemon?: Daemon | undefined;
  readonly store?: Readonly<Record<string, unknown>> | undefined;
  readonly staging?: string | undefined;
}

/** Plain data that names a committed task attempt. Send it back to the job as JSON, unchanged. */
export interface Receipt {
  readonly token: string;
  readonly task: string;
  readonly attemptNumber: number;
  readonly attemptId: string;
  readonly files: number;
  readonly bytes: number;
}

export interface Published {
  readonly token: string;
  readonly destination: string;
  readonly files: number;
  readonly bytes: number;
  /**
   * Present if the job has an idempotency key. If true, another run was published, and `files` and `bytes`
   * are 0.
   */
  readonly alreadyCommitted?: boolean;
  /** With `alreadyCommitted`, the token of the run that was published. */
  readonly committedBy?: string;
  /** What the commit did. It is not enumerable. */
  readonly changes?: FileChanges | undefined;
  /**
   * The sorted URIs of the published files, or their absolute paths on a disk. It is not enumerable. It is
   * undefined if the daemon did not send the names, for example because they exceed 16 MiB.
   */
  readonly paths?: readonly string[] | undefined;
  /**
   * The partitions that got data, also from the first run if this one repeats it. It is not enumerable. It is
   * undefined if the daemon did not send them.
   */
  readonly partitions?: readonly Partition[] | undefined;
}

export interface Partition {
  /** Its URI, or its absolute path on a disk. */
  readonly directory: string;
  /** The decoded values by column. Hive's default partition is null. */
  readonly values: Readonly<Record<string, string | null>>;
}

export interface FileChanges {
  /** The published files whose names were free. */
  readonly added: number;
  /** The published files that overwrote a file of the same name. */
  readonly replaced: number;
  /** The old files that were deleted, without the replaced ones. */
  readonly deleted: number;
}

export declare class CommitbridgeError extends Error {
  /** An error reason of the protocol, such as `DESTINATION_EXISTS`, or one of the library's own. */
  readonly reason: string;
  constructor(reason: string, message: string, options?: { readonly cause?: unknown });
}
