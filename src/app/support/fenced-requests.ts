/**
 * Fencing protects a write that depends on something that the store cannot check, such as the state of a job:
 *
 * 1. Sign the request. The signature is valid for {@link fenceSeconds}.
 * 2. Check the fence, which says whether the write is still allowed.
 * 3. Send the request. The store client may resend it with the same signature. Any other retry starts again at step 1.
 *
 * A daemon that stalls before step 2 finds the fence closed. If it stalls after step 2, the store rejects the expired
 * signature. So a write cannot take effect long after its fence has closed. This needs a store that can presign.
 */
import { groupsOf } from '../../core/collections/groups-of.js';
import type { Clock } from '../../ports/clock.js';
import {
  isStoreError,
  type DeleteOptions,
  type KeyAndEtag,
  type ObjectRef,
  type ObjectStore,
  type PutOptions,
  type StoreError,
} from '../../ports/object-store.js';
import { mapLimit } from './map-limit.js';

export const fenceSeconds = 30;
/** Requests per check of the fence. A group must be small enough to send before its signatures expire. */
export const groupSize = 128;
/** The number of groups in flight. */
export const groupConcurrency = 4;
const minGroupSize = 2;

/**
 * The group size that a store keeps up with. A slow store queues requests until their signatures expire, and would do the
 * same to as many retries. The concurrent groups of a commit share one limit, because they share that queue.
 */
export class GroupLimit {
  size = groupSize;

  constructor(private readonly clock: Pick<Clock, 'monotonicMs'>) {}

  /**
   * Call this before signing a group of at most `size` items. Call the result after a denial. If the denial came late and
   * groups can be smaller, the result lowers the limit and returns true.
   */
  watch(size: number): () => boolean {
    // The store's clock may be ahead, so a signature can expire before its time.
    const lateMs = this.clock.monotonicMs() + (fenceSeconds * 1_000) / 2;
    return () => {
      if (size <= minGroupSize || this.clock.monotonicMs() < lateMs) return false;
      this.size = Math.min(this.size, size / 4);
      return true;
    };
  }
}

export type Write = Readonly<
  | { put: ObjectRef; body: Uint8Array; options: PutOptions }
  | { delete: ObjectRef; options: DeleteOptions }
  | { deleteMany: readonly KeyAndEtag[]; bucket: string; onDeleted: (keys: ReadonlySet<string>) => void }
> & { readonly store: ObjectStore };

/** Sends a write that is signed already. */
export type Signed = () => Promise<unknown>;

export type Recovery = 'retry' | 'done';

export interface Fenced<T> {
  /** What to send for an item, in order. It is asked again for each retry. */
  readonly writes: (item: T) => readonly (Write | Signed)[] | Promise<readonly Write[]>;
  /** Whether the writes are still allowed. One check covers all items of a round, up to `limit`. */
  readonly fence: () => Promise<boolean>;
  /** A last check of one item, after the fence. Rounds count from 1. */
  readonly isNeeded?: (item: T, round: number) => boolean | Promise<boolean>;
  /** Handles a failed write, which is otherwise thrown. `tries` leaves out those whose signature may have expired. */
  readonly recover?: (error: StoreError, tries: number, item: T) => Recovery | Promise<Recovery>;
  /** Runs after each round, and may wait. Returns false to give up the items that are left. */
  readonly continues?: (left: readonly T[], round: number) => Promise<boolean>;
  /** How often a denial is taken for an expired signature or expired credentials. The next one counts as real. */
  readonly maxExpiries?: number;
  readonly limit?: GroupLimit;
  readonly concurrency?: number;
  readonly throttle?: { paced<U>(items: Iterable<U>): AsyncIterable<U> };
}

/** Sends the writes of all items, in as many rounds as they need. Returns false if the fence has closed. */
export async function sendAllFenced<T>(items: readonly T[], how: Fenced<T>): Promise<boolean> {
  const { concurrency = 1, limit, throttle } = how;
  let left = items.map((item): Pending<T> => ({ item, expiries: 0, delays: 0, sends: [] }));
  for (let round = 1; left.length > 0; round++) {
    const size = limit?.size ?? left.length;
    const groups = [...groupsOf(left, size)];
    left = [];
    for (const wanted of groups) {
      const shrinks = limit?.watch(size);
      const group = await signSome(how, wanted);
      if (group.length < wanted.length) groups.push(wanted.filter((each) => !group.includes(each)));
      if (!(await how.fence())) return false;
      const next = await mapLimit(throttle?.paced(group) ?? group, concurrency, (each) =>
        send(how, each, round, shrinks),
      );
      left = left.concat(group.filter((_, index) => next[index] === 'retry'));
    }
    const itemsLeft = left.map(({ item }) => item);
    if ((await how.continues?.(itemsLeft, round)) === false) break;
  }
  return true;
}

/** Like {@link sendAllFenced}, for a single item. */
export function sendFenced(how: Fenced<undefined>): Promise<boolean> {
  return sendAllFenced([undefined], how);
}

interface Pending<T> {
  readonly item: T;
  expiries: number;
  /** How many of the expiries made the groups smaller. They do not count towards `maxExpiries`. */
  delays: number;
  sends: Signed[];
}

/** The adapter waits for about ten seconds each time, so these tries outlast several windows of a quota per minute. */
const maxQuotaWaits = 30;

export function isSigningQuota(error: unknown): boolean {
  return isStoreError(error) && error.details.isSigningQuota === true;
}

/**
 * Signs the writes of a group. If the quota for signatures runs out, it returns the items that are signed, because they
 * would expire during a wait for the others.
 */
async function signSome<T>(how: Fenced<T>, group: readonly Pending<T>[]): Promise<readonly Pending<T>[]> {
  const signed: Pending<T>[] = [];
  const signAll = async (pending: Pending<T>): Promise<void> => {
    pending.sends = [];
    for (const write of await how.writes(pending.item))
      pending.sends.push(typeof write === 'function' ? write : await sign(write));
    signed.push(pending);
  };
  for (let waits = 1; signed.length === 0; waits++) {
    try {
      await mapLimit(group, how.concurrency ?? 1, signAll);
      return group;
    } catch (error) {
      if (!isSigningQuota(error) || waits === maxQuotaWaits) throw error;
    }
  }
  return signed;
}

async function send<T>(
  how: Fenced<T>,
  pending: Pending<T>,
  round: number,
  shrinks?: () => boolean,
): Promise<Recovery> {
  const { isNeeded, recover, maxExpiries = 2 } = how;
  if ((await isNeeded?.(pending.item, round)) === false) return 'done';
  try {
    for (const signed of pending.sends) await signed();
    return 'done';
  } catch (error) {
    const mayHaveExpired = isStoreError(error, 'access-denied', 'expired-credentials');
    if (mayHaveExpired && shrinks?.() === true) pending.delays++;
    if (mayHaveExpired && pending.expiries++ < maxExpiries + pending.delays) return 'retry';
    if (recover === undefined || !isStoreError(error)) throw error;
    return recover(error, round - pending.expiries, pending.item);
  }
}

/** If the store cannot presign, the request gets a deadline instead. That covers a slow network, but not a stall. */
const deadline = { withinMs: fenceSeconds * 1_000 };

/** Signs a write now, and returns a function that sends it. */
export async function sign(write: Write): Promise<Signed> {
  const { store } = write;
  if ('put' in write) {
    const { put, body, options } = write;
    if (!store.capabilities.presign) return () => store.put(put, body, options, deadline);
    const prepared = await store.preparePut(put, { knownBody: body, ...options }, fenceSeconds);
    return () => store.sendPut(prepared, body);
  }
  if ('delete' in write) {
    if (!store.capabilities.presign) return () => store.delete(write.delete, write.options, deadline);
    const prepared = await store.prepareDelete(write.delete, write.options, fenceSeconds);
    return () => store.sendDelete(prepared);
  }
  const prepared = await store.prepareDeleteMany(write.bucket, write.deleteMany, fenceSeconds);
  return () => store.sendDeleteMany(prepared).then(write.onDeleted);
}
