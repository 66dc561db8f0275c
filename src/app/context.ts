import { isCommitterError, type CommitterError } from '../core/errors.js';
import { isoTime } from '../core/text/iso-time.js';
import type { GcLease } from '../core/queue/layout.js';
import type { Wait } from '../core/queue/wait.js';
import type { PendingSet } from '../core/records/attempt-record.js';
import type { Retention } from '../core/records/job-record.js';
import type { Encryption } from '../core/job/protection.js';
import type { ObjectAttributes } from '../core/records/object-attributes.js';
import type { StoreUri } from '../core/uri.js';
import type { Clock, Random } from '../ports/clock.js';
import type { Host } from '../ports/host.js';
import type { Logger } from '../ports/logger.js';
import type { Metrics } from '../ports/metrics.js';
import type { CallOptions } from '../ports/object-store.js';
import type { Background } from './support/background.js';
import type { JobDirectory } from './records/job-directory.js';
import type { MemoryBudget } from './support/memory-budget.js';
import type { PartBuffers } from './support/part-buffers.js';
import type { CommitThrottle } from './publication/commit-throttle.js';
import type { SharedListings } from './queue/shared-listings.js';
import type { RunningCommits } from './support/running-commits.js';
import type { SingleFlight } from './support/single-flight.js';
import type { DeferredEndChecks } from './records/deferred-end-checks.js';
import type { DestinationGates } from './records/destination-gates.js';
import type { Ledger } from './records/ledger.js';
import type { Root, Roots } from './records/roots.js';
import type { WrittenRecords } from './records/written-records.js';
import type { RecordGroups } from './task-records/record-groups.js';

/** The services and options that all operations share. */
export interface AppContext {
  readonly roots: Roots;
  /** The same roots for calls that only read. Their stores do not wait for a probe, which writes. */
  readonly readRoots: Roots;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly options: AppOptions;
  readonly jobs: JobDirectory;
  readonly gates: DestinationGates;
  /** Whether a bucket has real directories, by the names of its store and the bucket. */
  readonly bucketLayouts: Map<string, Promise<boolean>>;
  readonly ledger: Ledger;
  readonly written: WrittenRecords;
  readonly groups: RecordGroups;
  readonly deferredEndChecks: DeferredEndChecks<PendingSet>;
  readonly background: Background;
  /** Paces the requests of all publications. */
  readonly throttle: CommitThrottle;
  /** Limits the memory used by parts that are streamed through the daemon. */
  readonly partMemory: MemoryBudget;
  readonly partBuffers: PartBuffers;
  readonly singleFlight: SingleFlight;
  readonly commits: RunningCommits;
  readonly queueListings: SharedListings;
  /** When a commit next looks for expired change records, by staging root and on the monotonic clock. */
  readonly nextExpiryMs: Map<string, number>;
  /** The objects of CheckStore that are still to be deleted, by key. Each controller ends the wait for that. */
  readonly witnesses: Map<string, AbortController>;
  /** Without a host, no process is ever proven dead. */
  readonly host?: Host | undefined;
  /** Reports what the current call waits for, or that its wait has ended. */
  readonly onWait?: (wait: Wait | undefined) => void;
  readonly onSetUp?: OnSetUp | undefined;
  readonly refuseSplitQueue: RefuseSplitQueue | undefined;
  readonly tryOutput: TryOutput | undefined;
  readonly tryAttributes: TryAttributes | undefined;
  readonly isOwnKey: IsOwnKey | undefined;
  /**
   * If set, an unreadable task record or ledger segment is reported to this callback and skipped, instead of
   * failing the call. It is set when a job is ended by force or can no longer fail.
   */
  readonly leaveOut?: (error: CommitterError) => void;
  /** Set for an operator's command. Returns true if the command ends the job despite this failure, and reports it. */
  readonly overrule?: (failure: unknown) => boolean;
  /** Who ends jobs through this context, for the audit line. It is unset for a job's own client. */
  readonly actor?: 'repair' | 'gc' | 'operator';
}

/**
 * Tests whether the store accepts output files at a destination.
 *
 * @returns warnings about missing permissions that the job can do without.
 * @throws StoreError if it does not.
 */
export type TryOutput = (root: Root, destination: StoreUri) => Promise<string[]>;

/** Is told that a job was set up, with the leases of its staging root if the call has listed them. */
export type OnSetUp = (root: Root, leases: readonly GcLease[] | undefined) => void;

/** @throws CommitterError UNSUPPORTED if other writers of the destination use another commit queue. */
export type RefuseSplitQueue = (root: Root, destination: StoreUri) => Promise<void>;

/** Tests whether an encryption names the KMS key of the root's store. @throws StoreError */
export type IsOwnKey = (root: Root, encryption: Encryption) => Promise<boolean>;

/** Tests whether the store applies the attributes to files in a directory. @throws StoreError if it does not. */
export type TryAttributes = (root: Root, directory: StoreUri, attributes: ObjectAttributes) => Promise<void>;

/**
 * Reports a RECORD_UNREADABLE error to {@link AppContext.leaveOut} if that is set. Otherwise rethrows the
 * error.
 */
export function leaveOutUnreadable({ leaveOut }: AppContext, error: unknown): void {
  if (leaveOut === undefined || !isCommitterError(error, 'RECORD_UNREADABLE')) throw error;
  leaveOut(error);
}

/**
 * Returns a context that logs and skips unreadable records, leaving them and their uploads in the store. Use
 * it for a job that can no longer fail, such as one whose files are all visible.
 */
export function leniently(ctx: AppContext): AppContext {
  const leaveOut = (error: CommitterError): void => {
    ctx.logger.warn('skipped an unreadable record and left it in the store', { error });
  };
  return { leaveOut, ...ctx };
}

export interface AppOptions {
  /** Version of the daemon, for records and GetServerInfo. */
  readonly version: string;
  /** The maximum number of Complete requests in flight per CommitJob. */
  readonly completeConcurrency: number;
  /**
   * The combined request rate of all publications, per second, while other RPCs are arriving. Unlimited by
   * default.
   */
  readonly commitRateBesideCalls?: number | undefined;
  /** The maximum number of record reads, HEADs and aborts in flight per call. */
  readonly recordConcurrency: number;
  /** How long a presigned part URL is valid. At most 900. */
  readonly signedUrlSeconds: number;
  /** Size of the first parts of a file. */
  readonly firstPartBytes: number;
  /** The maximum size of an inline file. 0 disables inline files. */
  readonly maxInlineBytes: number;
  readonly maxInlineBytesPerAttempt: number;
  /**
   * The longest time that a request may be in flight if a late arrival could do harm. This is T in
   * docs/internals/protocol.md.
   */
  readonly requestBoundMs: number;
  /**
   * How long a publication retries requests that are safe to repeat, while the store throttles or does not
   * respond.
   */
  readonly patienceMs?: number;
  /**
   * The memory that one CommitJob may use to hold pendingsets until they are published. A larger job reads
   * them again instead. Half of this amount is also used to cache the task records that this daemon wrote for
   * uncommitted jobs.
   */
  readonly heldBytes: number;
  /** Remove records of ended jobs in the background. */
  readonly cleanup: boolean;
  readonly retention?: Retention | undefined;
  /** An open upload is written to the ledger within twice this interval. */
  readonly ledgerIntervalMs: number;
  readonly maxMessageBytes: number;
  readonly recovery: RecoveryOptions;
  /** One application has started this daemon for itself. */
  readonly isPrivate?: boolean;
  /** The options with which a recommended command reaches the same stores, such as `--config FILE`. */
  readonly commandOptions?: readonly string[] | undefined;
}

export interface RecoveryOptions {
  /** End stale jobs without an operator. */
  readonly enabled: boolean;
  /** A committing job is stale if no daemon has renewed its entries in the commit queue for this long. */
  readonly afterMs: number;
}

/**
 * Call options that keep retrying a publication's requests, for those that can take effect only once.
 * CommitJob continues after its client's deadline, so it can afford to wait.
 */
export function patiently({ options: { patienceMs } }: AppContext): CallOptions {
  return patienceMs === undefined ? {} : { patienceMs };
}

/**
 * Call options with a deadline, for a request that must not reach the store long after the check that allowed
 * it.
 */
export function inTime({ options: { requestBoundMs } }: AppContext): CallOptions {
  return { withinMs: requestBoundMs };
}

export const protocolVersion = { min: 1, max: 3 } as const;

export const batchLimits = {
  /** The batch size that clients are advised to stay under. */
  maxBatchBytes: 1024 * 1024,
  maxSignedParts: 1_000,
  /** How many additional files one OpenFile call can open. */
  maxMoreUris: 63,
  /** The limit on one streamed part, and also on all streamed parts that the daemon buffers at once. */
  maxStreamedBytes: 64 * 1024 * 1024,
} as const;

/** The current time for timestamps in records. It is informational, and no decision depends on it. */
export function isoNow(clock: Clock): string {
  return isoTime(clock.nowMs());
}

export function randomHex(random: Random, bytes: number): string {
  return Buffer.from(random.bytes(bytes)).toString('hex');
}
