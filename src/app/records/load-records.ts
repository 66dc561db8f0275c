import { LRUCache } from 'lru-cache';
import { decodeDigested, type AttemptRecord, type PendingSet } from '../../core/records/attempt-record.js';
import type { IndexedClaim } from '../../core/records/claim.js';
import { unreadable } from '../../core/records/codec.js';
import type { Winner } from '../../core/records/plan.js';
import type { CallOptions } from '../../ports/object-store.js';
import type { Tolerance } from '../support/refusals.js';
import type { RecordsContext } from './context.js';
import type { JobAttempt, ListedRecord } from './job-attempt.js';
import { Limit } from '../support/limit.js';
import { eachLimit } from '../support/map-limit.js';
import type { Stored } from './record-store.js';

/** Returns `undefined` if the record no longer exists. */
export async function loadRecord(
  job: JobAttempt,
  { key, task, attemptNumber }: ListedRecord,
): Promise<Stored<AttemptRecord> | undefined> {
  const stored = await job.readRecord(task, attemptNumber);
  if (stored === undefined) return undefined;
  const { token, attempt } = stored.value;
  if (token === job.token && attempt.task === task && attempt.number === attemptNumber) return stored;
  throw unreadable(
    key,
    `its content belongs to job ${token}, task ${attempt.task}, attempt number ${attempt.number}, which does not match its key`,
  );
}

/**
 * Visits each winner's pendingset after verifying it against the plan's digest. Only the records being
 * processed are in memory, so the job can have any size.
 *
 * @param limit bounds the reads. `visit` can share it for its own store requests.
 * @returns false if a record no longer exists. All other winners are still visited.
 */
export async function eachWinner(
  ctx: RecordsContext,
  job: JobAttempt,
  winners: Iterable<Winner>,
  { leaveOut }: Tolerance,
  visit: (set: PendingSet, winner: Winner) => Promise<void> | void,
  limit = new Limit(ctx.options.recordConcurrency),
): Promise<boolean> {
  const reader = new WinnerReader(job);
  let gone = 0;
  await eachLimit(winners, ctx.options.recordConcurrency, async (winner) => {
    const read = await limit.run(() => reader.read(winner).then((set) => ({ set }), leaveOut));
    if (read === undefined) return;
    if (read.set === undefined) gone++;
    else await visit(read.set, winner);
  });
  return gone === 0;
}

/** A small cache is enough, because the winners in a claim are read one after another. */
const maxClaimsHeld = 4;

/** Reads each winner's pendingset from the task record or claim that the plan refers to. */
export class WinnerReader {
  readonly #claims = new LRUCache<string, Promise<IndexedClaim | undefined>>({ max: maxClaimsHeld });

  constructor(
    /** Any attempt of the job. */
    private readonly job: JobAttempt,
    private readonly call: CallOptions = {},
  ) {}

  /** Returns `undefined` if the winner's record no longer exists. */
  async read(winner: Winner): Promise<PendingSet | undefined> {
    return (await this.fetch(winner))();
  }

  /**
   * Fetches the record now and returns a function that decodes it later. Undecoded bytes put no load on the
   * garbage collector.
   */
  async fetch(winner: Winner): Promise<() => PendingSet | undefined> {
    const job = this.job.at(winner.jobAttempt);
    const { attempt, claim, digest } = winner;
    if (claim === undefined) return job.fetchWinner(winner, this.call);
    const records = await this.#claim(job, claim);
    if (records === undefined) return () => undefined;
    const record = records.recordOf(attempt);
    if (record === undefined)
      throw unreadable(placeOf(job, winner), `it does not contain task attempt ${attempt.id}`);
    return () => decodeDigested(record, digest, placeOf(job, winner));
  }

  #claim(job: JobAttempt, hash: string): Promise<IndexedClaim | undefined> {
    const key = job.layout.claim(hash);
    const read = this.#claims.get(key) ?? job.fetchClaim(hash, this.call);
    this.#claims.set(key, read);
    return read;
  }
}

/** The key of the object that holds a winner's record, for error messages. */
export function placeOf({ layout }: JobAttempt, { attempt, claim }: Winner): string {
  return claim === undefined ? layout.record(attempt.task, attempt.number) : layout.claim(claim);
}

export function planIsGone({ layout }: JobAttempt, { plan }: { readonly plan: string }): Error {
  return unreadable(layout.plan(plan), 'this commit plan, or a record that it lists, is gone');
}
