/**
 * A daemon may stall at any point, while another one ends its job and a later job writes the same keys. An ETag does not
 * protect the newer files, because equal bytes have equal ETags. So a call changes a destination in this order:
 *
 * - Sign: the write can take effect only within the request bound from now (ports/signed-writes.ts).
 * - Renew: the call's intent in the commit queue is then at most {@link leaseMs} older than the signature.
 * - Check: a new request shows that the write is still allowed. For a replaced file, that is published.ts.
 * - Send: the store client may repeat the request with the same signature. Any other retry is signed and checked again.
 * - Wait: the next job or the rollback lets all writes that passed a check arrive or expire (late-requests.ts).
 *
 * A daemon that stalls before the check fails it. One that stalls after the check has signed before the job ended, so
 * the later job outwaits its signature. If the store cannot presign, only the ETag protects against that second stall.
 */
import { groupsOf } from '../../core/collections/groups-of.js';
import {
  isStoreError,
  type CallOptions,
  type ObjectStore,
  type PutResult,
  type StoreError,
} from '../../ports/object-store.js';
import {
  maxExpiries,
  maxQuotaWaits,
  mayHaveExpired,
  signWrite,
  unfenced,
  isSigningQuota,
  type Send,
  type FencedStore,
  type Write,
} from '../../ports/signed-writes.js';
import type { Context } from '../context.js';
import type { GroupLimit } from '../support/group-limit.js';
import { mapLimit } from '../support/map-limit.js';

export const leaseMs = 10_000;
/** Stores round dates down to whole seconds, so a call gives up its lease before other daemons consider it expired. */
const heldMs = leaseMs - 2_000;

export type FencedWrite = Write & { readonly store: FencedStore };

const sender = Symbol('sender');
/** A write that is signed already. Only this file can send it. */
export type Signed = Readonly<Record<typeof sender, Send>>;

type Kind = 'write' | 'complete';
type Recovery = 'retry' | 'done';

export interface Fenced<T> {
  /** What to send for an item, in order. It is asked again for each retry. */
  readonly writes: (item: T) => readonly (FencedWrite | Signed)[] | Promise<readonly FencedWrite[]>;
  /** Whether the writes are still allowed. One check covers all items of a round, up to `limit`. */
  readonly check: () => Promise<boolean>;
  /** A last test of one item, after the check. Rounds count from 1. */
  readonly isNeeded?: (item: T, round: number) => boolean | Promise<boolean>;
  /** Handles a failed write, which is otherwise thrown. `tries` leaves out those whose signature may have expired. */
  readonly recover?: (error: StoreError, tries: number, item: T) => Recovery | Promise<Recovery>;
  /** Runs after each round, and may wait. Returns false to give up the items that are left. */
  readonly continues?: (left: readonly T[], round: number) => Promise<boolean>;
  readonly maxExpiries?: number;
  readonly limit?: GroupLimit;
  readonly concurrency?: number;
  readonly throttle?: { paced<U>(items: Iterable<U>): AsyncIterable<U> };
}

interface Pending<T> {
  readonly item: T;
  expiries: number;
  /** How many of the expiries made the groups smaller. They do not count towards `maxExpiries`. */
  delays: number;
  writes: Signed[];
}

/** Sends the requests with which one call changes a destination. */
export class Fence {
  #renewed = { monotonicMs: -Infinity, wallMs: -Infinity };
  #renewing: Promise<void> | undefined;
  #inFlight = 0;
  /** When a request of each kind last went unanswered. */
  readonly #unansweredMs = { write: -Infinity, complete: -Infinity };

  /** @param writeIntents is omitted by a rollback outside the commit queue, which announces its DELETEs instead. */
  constructor(
    private readonly ctx: Pick<Context, 'clock' | 'options'>,
    private readonly writeIntents?: () => Promise<unknown>,
  ) {}

  /** True if a request is in flight, or went unanswered so recently that it may still take effect. */
  get mayLand(): boolean {
    return this.#inFlight > 0 || this.landsWithinMs('write') > 0 || this.landsWithinMs('complete') > 0;
  }

  /** Unlike a Complete, an unanswered write can take effect even after its retry has succeeded. */
  landsWithinMs(kind: Kind): number {
    return this.#unansweredMs[kind] + this.ctx.options.requestBoundMs - this.ctx.clock.monotonicMs();
  }

  hasUnansweredWriteSince(monotonicMs: number): boolean {
    return this.#unansweredMs.write >= monotonicMs;
  }

  /** Sends the writes of all items, in as many rounds as they need. Returns false if a check has failed. */
  async sendAll<T>(items: readonly T[], how: Fenced<T>): Promise<boolean> {
    const { concurrency = 1, limit, throttle } = how;
    let left = items.map((item): Pending<T> => ({ item, expiries: 0, delays: 0, writes: [] }));
    for (let round = 1; left.length > 0; round++) {
      const size = limit?.size ?? left.length;
      const groups = [...groupsOf(left, size)];
      left = [];
      for (const wanted of groups) {
        const shrinks = limit?.watch(size);
        const group = await this.#signSome(how, wanted);
        if (group.length < wanted.length) groups.push(wanted.filter((each) => !group.includes(each)));
        if (!(await how.check())) return false;
        const next = await mapLimit(throttle?.paced(group) ?? group, concurrency, (each) =>
          this.#send(how, each, round, shrinks),
        );
        left = left.concat(group.filter((_, index) => next[index] === 'retry'));
      }
      const itemsLeft = left.map(({ item }) => item);
      if ((await how.continues?.(itemsLeft, round)) === false) break;
    }
    return true;
  }

  send(how: Fenced<undefined>): Promise<boolean> {
    return this.sendAll([undefined], how);
  }

  /** A Complete needs no check. An upload completes at most once, and a rollback begins by aborting it. */
  complete(
    store: FencedStore,
    ...[upload, parts, options, call]: Parameters<ObjectStore['complete']>
  ): Promise<PutResult> {
    return this.#track(
      'complete',
      (tracked) => unfenced(store).complete(upload, parts, options, tracked),
      call,
    );
  }

  async signAndRenew(write: FencedWrite): Promise<Signed> {
    const send = await signWrite(unfenced(write.store), write);
    if (write.store.capabilities.presign) await this.#holdLease();
    return { [sender]: send };
  }

  /** The lease counts from the start of the write, because the store may date the intent at any moment after that. */
  async renew(writeIntents: () => Promise<unknown>): Promise<void> {
    const started = { monotonicMs: this.ctx.clock.monotonicMs(), wallMs: this.ctx.clock.nowMs() };
    await writeIntents();
    if (started.monotonicMs >= this.#renewed.monotonicMs) this.#renewed = started;
  }

  /** A call that wakes from a stall must show that it is alive before it sends a request that it has just signed. */
  async #holdLease(): Promise<void> {
    if (this.writeIntents === undefined) return;
    // A renewal that is already in flight may have begun too long before the signing. The next one begins after it.
    for (let tries = 0; tries < 2 && this.#leaseAgeMs > heldMs; tries++)
      await (this.#renewing ??= this.renew(this.writeIntents).finally(() => (this.#renewing = undefined)));
  }

  /** The monotonic clock stops while a machine is suspended, and the wall clock can be set back, so both count. */
  get #leaseAgeMs(): number {
    const { clock } = this.ctx;
    return Math.max(clock.monotonicMs() - this.#renewed.monotonicMs, clock.nowMs() - this.#renewed.wallMs);
  }

  /** If the quota for signatures runs out, returns the signed items, which would expire during a wait for the others. */
  async #signSome<T>(how: Fenced<T>, group: readonly Pending<T>[]): Promise<readonly Pending<T>[]> {
    const signed: Pending<T>[] = [];
    const signAll = async (pending: Pending<T>): Promise<void> => {
      pending.writes = [];
      for (const write of await how.writes(pending.item))
        pending.writes.push(sender in write ? write : await this.signAndRenew(write));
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

  async #send<T>(
    how: Fenced<T>,
    each: Pending<T>,
    round: number,
    shrinks?: () => boolean,
  ): Promise<Recovery> {
    if ((await how.isNeeded?.(each.item, round)) === false) return 'done';
    try {
      for (const write of each.writes) await this.#track('write', write[sender]);
      return 'done';
    } catch (error) {
      if (mayHaveExpired(error)) {
        if (shrinks?.() === true) each.delays++;
        if (each.expiries++ < (how.maxExpiries ?? maxExpiries) + each.delays) return 'retry';
      }
      if (how.recover === undefined || !isStoreError(error)) throw error;
      return how.recover(error, round - each.expiries, each.item);
    }
  }

  #track<T>(kind: Kind, send: (call: CallOptions) => Promise<T>, call?: CallOptions): Promise<T> {
    const onRepeat: CallOptions['onRepeat'] = (error) => {
      this.#noteFailure(kind, error);
      call?.onRepeat?.(error);
    };
    const onEnd = (resultOrError: unknown): void => {
      this.#noteFailure(kind, resultOrError);
      this.#inFlight--;
    };
    const sent = send({ ...call, onRepeat });
    this.#inFlight++;
    sent.then(onEnd, onEnd);
    return sent;
  }

  /** A 5xx counts as unanswered, because it may come from a gateway whose server is still working on the request. */
  #noteFailure(kind: Kind, error: unknown): void {
    if (isStoreError(error, 'unavailable', 'timeout', 'cancelled'))
      this.#unansweredMs[kind] = this.ctx.clock.monotonicMs();
  }
}
