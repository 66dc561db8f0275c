import { isToken, type JobToken } from '../ids.js';
import { queueDirectory } from '../layout/staging-layout.js';
import { joinKey } from '../uri.js';
import { parseCaller, type Caller } from './caller.js';

/**
 * The commit queue's objects in a staging root. No token begins with a dot, so no job has their prefix.
 *
 *     .queue/<token>/<jobAttempt>.intent.<mode>.<destination>.<area>.<caller>
 *     .queue/<token>/<jobAttempt>.closing.<caller>
 *     .queue/<token>/<jobAttempt>.ticket
 *     .queue/.gc-<roots>-<start of the period>
 */
export function queuePrefix(stagingKey: string): string {
  return `${joinKey(stagingKey, queueDirectory)}/`;
}

export interface QueueName {
  readonly token: JobToken;
  readonly jobAttempt: number;
}

/**
 * What a commit announces in the name of its queue entry. One listing of the names rules out most conflicts.
 */
export interface Intent {
  /** The commit deletes or forbids existing data. */
  readonly isExclusive: boolean;
  /** A hash of the job's destination. */
  readonly destination: string;
  /**
   * A directory in which the commit may write or delete, as `intentFor` encodes it. A call may announce
   * several.
   */
  readonly area: string;
  /** Set on a copy that assumes that the job's bucket is an alias of the reader's. It is never stored. */
  readonly isGuess?: true;
}

export type QueueEntry = QueueName &
  (
    | ({ readonly kind: 'intent'; readonly caller: Caller } & Intent)
    | { readonly kind: 'closing'; readonly caller: Caller }
    | { readonly kind: 'ticket' }
  );

/** The area of a commit with files outside its destination. It overlaps every other area. */
export const everywhere = '';

/** The part of an area that is the same under every name of its bucket. */
export function withoutBucket(area: string): string {
  return area.slice(4);
}

export function intentKey(stagingKey: string, name: QueueName, intent: Intent, caller: string): string {
  const mode = intent.isExclusive ? 'exclusive' : 'shared';
  return keyOf(stagingKey, name, `intent.${mode}.${intent.destination}.${intent.area}.${caller}`);
}

export function closingKey(stagingKey: string, name: QueueName, caller: string): string {
  return keyOf(stagingKey, name, `closing.${caller}`);
}

export function ticketKey(stagingKey: string, name: QueueName): string {
  return keyOf(stagingKey, name, 'ticket');
}

function keyOf(stagingKey: string, { token, jobAttempt }: QueueName, rest: string): string {
  return `${queuePrefix(stagingKey)}${token}/${jobAttempt}.${rest}`;
}

const entryPattern =
  /^([^/]+)\/([0-9]{1,7})\.(?:ticket|(?:closing|intent\.(exclusive|shared)\.(\w+)\.(\w*))\.(\w+))$/;

/** Returns `undefined` for any other key, such as a server's temporary file. */
export function parseQueueKey(stagingKey: string, key: string): QueueEntry | undefined {
  const [, token = '', number, mode, destination = '', area = '', writer] =
    entryPattern.exec(key.slice(queuePrefix(stagingKey).length)) ?? [];
  if (!isToken(token)) return undefined;
  const name = { token, jobAttempt: Number(number) };
  if (writer === undefined) return { ...name, kind: 'ticket' };
  const caller = parseCaller(writer);
  if (mode === undefined) return { ...name, kind: 'closing', caller };
  return { ...name, kind: 'intent', caller, isExclusive: mode === 'exclusive', destination, area };
}

/**
 * A lease that lets one daemon run `gc` for one period. Daemons with different roots collect different jobs,
 * so each set of roots has its own lease.
 */
export interface GcLease {
  /** A hash of the daemon's roots. */
  readonly roots: string;
  readonly startMs: number;
}

export function gcLeaseKey(stagingKey: string, { roots, startMs }: GcLease): string {
  return `${queuePrefix(stagingKey)}.gc-${roots}-${startMs}`;
}

/** Returns `undefined` for any other key. */
export function parseGcLeaseKey(stagingKey: string, key: string): GcLease | undefined {
  const [, roots, startMs] = /^\.gc-(\w+)-([0-9]+)$/.exec(key.slice(queuePrefix(stagingKey).length)) ?? [];
  return roots === undefined ? undefined : { roots, startMs: Number(startMs) };
}
