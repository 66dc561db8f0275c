import { isoTime } from '../core/text/iso-time.js';
import type { Retention } from '../core/records/job-record.js';
import type { Clock, Random } from '../ports/clock.js';
import type { Host } from '../ports/host.js';
import type { Logger } from '../ports/logger.js';
import type { Metrics } from '../ports/metrics.js';
import type { CallOptions } from '../ports/object-store.js';
import type { Background } from './support/background.js';
import type { SingleFlight } from './support/single-flight.js';

/** What the process gives to the engine. */
export interface Services {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly options: AppOptions;
  /** Without a host, no process is ever proven dead. */
  readonly host?: Host | undefined;
}

/** What all modules use. A module adds its state in its own context.ts, which lower modules cannot see. */
export interface Context extends Services {
  readonly background: Background;
  readonly singleFlight: SingleFlight;
}

export interface AppOptions {
  /** Version of the daemon, for records and GetServerInfo. */
  readonly version: string;
  /** The maximum number of Complete requests in flight per CommitJob. */
  readonly completeConcurrency: number;
  /** The maximum number of record reads, HEADs and aborts in flight per call. */
  readonly recordConcurrency: number;
  /** How long a presigned part URL is valid. At most 900. */
  readonly signedUrlSeconds: number;
  /** Size of the first parts of a file. */
  readonly firstPartBytes: number;
  /** The maximum size of an inline file. 0 disables inline files. */
  readonly maxInlineBytes: number;
  readonly maxInlineBytesPerAttempt: number;
  /** The request bound: the longest time that a request may be in flight if a late arrival could do harm. */
  readonly requestBoundMs: number;
  /** How long the store may take to assemble an object. The default is the request bound. */
  readonly completeMs?: number;
  /**
   * How long a publication retries requests that are safe to repeat, while the store throttles or does not
   * respond.
   */
  readonly patienceMs?: number;
  /** How long an undecided commit without a caller waits for a sign of its driver. The default is 0. */
  readonly reconnectMs?: number;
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
  /** The key of the user's home directory, which no job overwrites by default. */
  readonly homeKey?: string | undefined;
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
export function patiently({ options: { patienceMs } }: Context): CallOptions {
  return patienceMs === undefined ? {} : { patienceMs };
}

/**
 * Call options with a deadline, for a request that must not reach the store long after the check that allowed
 * it.
 */
export function inTime({ options: { requestBoundMs } }: Context): CallOptions {
  return { withinMs: requestBoundMs };
}

export const batchLimits = {
  /** The batch size that clients are advised to stay under. */
  maxBatchBytes: 1024 * 1024,
  maxSignedParts: 1_000,
  /** How many additional files one OpenFile call can open. */
  maxMoreUris: 63,
  /** The limit on one streamed part. The daemon buffers twice as much at once. */
  maxStreamedBytes: 64 * 1024 * 1024,
} as const;

/** The current time for timestamps in records. It is informational, and no decision depends on it. */
export function isoNow(clock: Clock): string {
  return isoTime(clock.nowMs());
}

export function randomHex(random: Random, bytes: number): string {
  return Buffer.from(random.bytes(bytes)).toString('hex');
}
