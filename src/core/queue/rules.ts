// The rules of the commit queue. src/app/turn/call-turn.ts explains why they are safe, if the store keeps to
// these assumptions:
//
// - A listing is a snapshot, even if it has several pages.
// - A write takes effect soon after the store has checked its signature and dated it. The delay of a DELETE,
//   the delay of its job's outcome `done` and the difference between the clocks add up to `marginSeconds` at
//   most.
import type { JobState } from '../job/job-state.js';
import { replacementOf } from '../job/replacement.js';
import { sha256Hex } from '../records/canonical-json.js';
import type { JobRecord } from '../records/job-record.js';
import type { Outcome } from '../records/outcome.js';
import type { KeyHashes, Ticket } from '../records/ticket.js';
import { formatUri, parentKey, type StoreUri } from '../uri.js';
import type { Caller } from './caller.js';
import { everywhere, type Intent, type QueueName } from './layout.js';
import { Scope } from './scope.js';

/** A store rejects a signed write that arrives later than this. */
export const signatureSeconds = 30;
/** Allows for a store that has accepted a write and is still working on it, and for clocks that differ. */
const marginSeconds = 15;
/**
 * The request bound: no write takes effect later than this after it was signed. The engine gets it as
 * `requestBoundMs`.
 */
export const MAX_REQUEST_MS = (signatureSeconds + marginSeconds) * 1_000;
/** A call sends a signed request only if it last wrote its intent no more than this before the signing. */
export const leaseMs = 10_000;
/** Stores round dates down to whole seconds, so a call gives up its lease before others see it expire. */
export const heldMs = leaseMs - 2_000;
/** gc keeps the state of an ended job for at least this long, and then deletes it in {@link purgeOrder}. */
export const minRetentionMs = 3_600_000;
/** If a call finds job.json after it has read the outcome, then gc had not deleted that outcome. */
export const purgeOrder = ['job', 'outcome', 'decision'] as const;
/** A job that was running this recently cannot have been purged. The margin is for clocks that differ. */
export const safeFromGcMs = minRetentionMs / 4;

/** Why a call leaves the commit queue. */
export type Departure =
  | 'unqueued' // The call has stored no ticket and has not begun to publish.
  | 'stopped' // The call publishes no more, but its job has not ended or its entries cannot be deleted.
  | 'repair' // A repair has ended, whatever its result.
  | 'undone' // The job is aborted, superseded or rolled back.
  | 'done';

/** The worst case among a call's requests to the destination. */
export type Requests =
  | 'answered'
  | 'pending' // A request is in flight, or a Complete got no answer. An upload completes at most once.
  | 'lost write'; // A PUT or DELETE got no answer, so it can take effect even after its retry has succeeded.

export type Remains =
  | 'its intent'
  | 'a quiet intent' // A second entry says that no request of the call can still take effect.
  | 'the other entries' // The call deletes its own entries. The ticket and the entries of other calls stay.
  | 'nothing' // The call also deletes the ticket, unless it has seen another call that may still send.
  | 'nothing, after the write expires';

/**
 * What a departing call leaves in the queue. docs/internals/protocol.md shows this table. A call departs as
 * `done` only after its fence has stopped sending, so only a Complete can then be pending.
 */
export const departureRules = {
  unqueued: {
    answered: 'the other entries',
    pending: 'the other entries',
    'lost write': 'the other entries',
  },
  stopped: { answered: 'a quiet intent', pending: 'its intent', 'lost write': 'its intent' },
  repair: { answered: 'the other entries', pending: 'its intent', 'lost write': 'its intent' },
  undone: { answered: 'nothing', pending: 'nothing', 'lost write': 'nothing' },
  done: { answered: 'nothing', pending: 'nothing', 'lost write': 'nothing, after the write expires' },
} as const satisfies Record<Departure, Record<Requests, Remains>>;

/** What an entry in the queue shows about the requests of the call that wrote it. */
export type EntryKind =
  | 'quiet' // The call has said that none can take effect, or its process has died and wrote to a local disk.
  | 'leased' // The call signs a request only while its entry is at most one lease old.
  | 'unleased'; // An older release wrote the entry, or an adapter signs requests outside the fence.

/** What a daemon knows about its host and its stores. */
export interface Surroundings {
  hasEnded(process: string | undefined): boolean;
  /** A network can deliver the request of a dead process. A local disk cannot. */
  isOnLocalDisk(): boolean;
  /** A store's adapter assembles uploads itself, and signs those requests outside the fence. */
  readonly hasLateCompletes: boolean;
}

interface Entries<Call extends Caller = Caller> {
  readonly intents: readonly Intent[];
  readonly calls: readonly Call[];
}

export function entryKindOf(known: Surroundings, job: Entries, call: Caller): EntryKind {
  const writesLocally = (): boolean =>
    job.intents.every(({ area }) => area !== everywhere) && known.isOnLocalDisk();
  if (call.isQuiet || (known.hasEnded(call.daemon) && writesLocally())) return 'quiet';
  return call.keepsLease && !known.hasLateCompletes ? 'leased' : 'unleased';
}

/** The calls of a job that may have a request in flight, or may still send one. */
export function sendingCalls<Call extends Caller>(known: Surroundings, job: Entries<Call>): Call[] {
  return job.calls.filter((call) => entryKindOf(known, job, call) !== 'quiet');
}

/**
 * A published job can only become done, so no rollback follows a DELETE that `published` has allowed. The
 * only method that replaces an outcome enforces this, and writes only if it finds the old outcome unchanged.
 */
export function mayReplace({ outcome }: Outcome, next: Outcome): boolean {
  return next.outcome === 'done' || (outcome !== 'published' && outcome !== 'done');
}

export type Blocking =
  | 'never'
  | 'until the job ends'
  | 'until its lease and a request expire' // Or until a request expires, if that is earlier.
  | 'until a request expires'; // The time counts from the outcome `done`.

const never = { quiet: 'never', leased: 'never', unleased: 'never' } as const;
const untilEnd = {
  quiet: 'until the job ends',
  leased: 'until the job ends',
  unleased: 'until the job ends',
} as const;

/**
 * Until when an entry blocks a conflicting job, by the state of the entry's job. docs/internals/protocol.md
 * shows this table. An aborted or superseded job has sent no write, and a rollback waits itself for the
 * requests that could still create a file.
 */
export const blockingRules = {
  undecided: untilEnd,
  aborted: never,
  superseded: never,
  publishing: untilEnd,
  published: untilEnd,
  done: {
    quiet: 'never',
    leased: 'until its lease and a request expire',
    unleased: 'until a request expires',
  },
  'rolling-back': untilEnd,
  'rolled-back': never,
} as const satisfies Record<JobState['state'], Record<EntryKind, Blocking>>;

// The rest of this file orders conflicting commits with Lamport's bakery algorithm
// (docs/design/queue.md#order).

/**
 * True if the job's commit deletes or forbids existing data, so that it must not run concurrently with
 * another commit in the same directories.
 */
export function isExclusive(record: JobRecord): boolean {
  return !replacementOf(record).onlyAdds || record.destinationWasNew === true;
}

/**
 * Keeps an intent's file name well under the 255 bytes that a disk allows, because servers add suffixes to
 * temporary files. Deeper destinations use their ancestor at this depth.
 */
const maxAreaDepth = 16;

/** An area is a short hash of the bucket and of each path segment, so a parent's area is a prefix. */
export function intentFor(destination: StoreUri, exclusive: boolean): Intent {
  const { scheme, bucket, key } = destination;
  const segments = [`${scheme}:${bucket}`, ...(key === '' ? [] : key.split('/'))];
  const hashes = segments.slice(0, maxAreaDepth).map((segment) => sha256Hex(segment).slice(0, 4));
  return {
    isExclusive: exclusive,
    destination: sha256Hex(formatUri(destination)).slice(0, 16),
    area: hashes.join(''),
  };
}

export function areasOverlap(
  own: readonly Pick<Intent, 'area'>[],
  others: readonly Pick<Intent, 'area'>[],
): boolean {
  return own.some((a) => others.some((b) => a.area.startsWith(b.area) || b.area.startsWith(a.area)));
}

/**
 * Returns false if the intents alone rule out a conflict. If it returns true, compare the tickets with
 * {@link conflicts}.
 */
export function mayConflict(own: readonly Intent[], others: readonly Intent[]): boolean {
  return [...own, ...others].some((intent) => intent.isExclusive) && areasOverlap(own, others);
}

/** What makes a commit wait for appends too. Intents do not show it, so other commits pay nothing for it. */
export interface Dependencies extends KeyHashes {
  /** The directories that the job has read. */
  readonly hasRead?: Scope | undefined;
}

/** Like {@link mayConflict}, from the side of a commit that knows its own dependencies. */
export function mayWaitFor(
  { keyHash, hasRead }: Dependencies,
  own: readonly Intent[],
  others: readonly Intent[],
): boolean {
  return keyHash === undefined && hasRead === undefined
    ? mayConflict(own, others)
    : areasOverlap(withReads(own, hasRead), others);
}

/** Adds the areas that a job has read. They need no announcement, because no commit waits for a reader. */
export function withReads(own: readonly Intent[], hasRead: Scope | undefined): Intent[] {
  return [...own, ...Array.from(hasRead ?? [], ({ uri }) => intentFor(uri, false))];
}

export function haveSameKey(a: KeyHashes, b: KeyHashes): boolean {
  if (a.volumeKeyHash !== undefined && a.volumeKeyHash === b.volumeKeyHash) return true;
  return a.keyHash !== undefined && a.keyHash === b.keyHash;
}

export function conflicts(a: Ticket, b: Ticket): boolean {
  if (haveSameKey(a, b)) return true;
  return (a.isExclusive || b.isExclusive) && a.scope.overlaps(b.scope);
}

/**
 * True if the ticket conflicts with every job that writes one of these objects. Directories are exempt, and
 * so is a file that has the name of one of the ticket's directories.
 */
export function protects({ isExclusive: exclusive, scope }: Ticket, deletions: Iterable<StoreUri>): boolean {
  const covers = (uri: StoreUri): boolean => scope.covers(new Scope([{ uri, isShallow: true }]));
  let covered: string | undefined;
  for (const object of deletions) {
    const directory = { ...object, key: parentKey(object.key) };
    if (object.key.endsWith('/') || formatUri(directory) === covered) continue;
    if (exclusive && covers(directory)) covered = formatUri(directory);
    else if (!exclusive || !covers(object)) return false;
  }
  return true;
}

/**
 * The number for a new ticket, given the tickets of all jobs that may conflict. It is 0 only if there are no
 * such jobs.
 */
export function nextNumber(rivals: readonly (Ticket | undefined)[]): number {
  return rivals.reduce((highest, ticket) => Math.max(highest, (ticket?.number ?? 0) + 1), 0);
}

export interface TicketHolder extends QueueName {
  readonly ticket: Ticket | undefined;
}

export interface Waiter extends QueueName {
  readonly ticket: Ticket & Dependencies;
}

/**
 * Whether a job waits for a rival. A rival without a ticket is still choosing its number, which may turn out
 * lower. A rival with a higher number comes later, unless it is decided: an ended job deletes its ticket, and
 * one of its stalled calls may then store another.
 */
export function waitsFor(own: Waiter, rival: TicketHolder): 'yes' | 'no' | 'if it is decided' {
  if (rival.ticket === undefined) return 'yes';
  const isEarlier = compareTickets(rival, own) < 0;
  if (conflicts(own.ticket, rival.ticket)) return isEarlier ? 'yes' : 'if it is decided';
  return isEarlier && own.ticket.hasRead?.overlaps(rival.ticket.scope) === true ? 'yes' : 'no';
}

/** The order in which jobs commit. Jobs without a ticket sort last. */
export function compareTickets(a: TicketHolder, b: TicketHolder): number {
  const numberOf = ({ ticket }: TicketHolder): number => ticket?.number ?? Number.MAX_SAFE_INTEGER;
  const byToken = Number(a.token > b.token) - Number(a.token < b.token);
  return numberOf(a) - numberOf(b) || byToken || a.jobAttempt - b.jobAttempt;
}
