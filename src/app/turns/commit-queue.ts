import { CommitterError } from '../../core/errors.js';
import { CommitProgress } from '../../core/job/progress.js';
import { anyRepair, callerId, quietCaller } from '../../core/queue/caller.js';
import {
  closingKey,
  everywhere,
  intentFor,
  intentKey,
  ticketKey,
  type Intent,
  type QueueName,
} from '../../core/queue/layout.js';
import { isExclusive } from '../../core/records/job-record.js';
import { decodeTicket, encodeTicket, queueEntryBody, type Ticket } from '../../core/records/ticket.js';
import type { CallOptions } from '../../ports/object-store.js';
import { randomHex } from '../context.js';
import { leaseMs, Fence } from '../fence/fence.js';
import type { Job } from '../records/job.js';
import { stagingName } from '../records/roots.js';
import { ignoring } from '../support/store-errors.js';
import type { Attendance } from '../queue/callers.js';
import type { QueueContext } from '../queue/context.js';
import { sendingCalls } from '../fence/late-requests.js';
import { idOf, listEntries, type Queue, type QueuedJob } from '../queue/list-queue.js';
import { shutDown } from '../queue/poller.js';
import { Renewal } from '../queue/renewal.js';
import type { Patience } from '../queue/shared-listings.js';

/** A renewal that hangs must not keep its connection from the next ones. */
const renewing: CallOptions = { isUrgent: true, withinMs: leaseMs };

/** Other jobs only wait longer if such a request fails. */
const ignoreStoreError = ignoring();

/** A call passes through these states in order, and may skip some. */
type State =
  | 'announced' // the call has only an intent, which it may withdraw
  | 'queued' // the job has a ticket, so the intent must stay until the job has ended
  | 'publishing' // the call may be changing the destination
  | 'done' // the job is done, and the call sends nothing more
  | 'left'; // the call renews its intent no more

/** The queue as one call sees it. */
export interface Neighbours {
  readonly own: QueuedJob;
  readonly others: readonly QueuedJob[];
}

/**
 * One call's presence in the commit queue: an intent that it announces, renews and finally deletes.
 *
 * Each call has an intent of its own, so a late DELETE cannot remove the intent of a retry. An intent that outlives its job
 * therefore belongs to a call that died or stalled, and that call's requests may still be in flight. A call that must
 * leave its intent behind says so if it has no such request ({@link fallQuiet}).
 */
export class CommitQueue {
  readonly name: QueueName;
  readonly fence: Fence;
  readonly progress: CommitProgress;
  lastListing: Queue | undefined;
  /** Until this is set, other daemons take each renewal for a sign that the driver is waiting. */
  isDecided = false;
  readonly #caller: string;
  readonly #intent: Intent;
  /** This call's intents, by object key. */
  readonly #intents = new Map<string, Intent>();
  readonly #renewal: Renewal;
  #announced: Promise<unknown>;
  #neighbours: Promise<Neighbours> | undefined;
  #closingKey: string | undefined;
  #quietKey: string | undefined;
  #state: State = 'announced';
  /** How many calls of this job the last listing showed. A call that was alone can delete the ticket without a listing. */
  #listedCalls = 0;
  /** A lower bound for the store's clock minus this daemon's monotonic clock. */
  #clockOffsetMs = -Infinity;

  private constructor(
    private readonly ctx: QueueContext,
    readonly job: Job,
    private readonly isRepair: boolean,
    readonly attendance?: Attendance,
  ) {
    this.progress = attendance?.progress ?? new CommitProgress();
    // A call that has left must not create its intents again.
    this.fence = new Fence(ctx, async () => this.#state !== 'left' && this.#putIntents({ isUrgent: true }));
    this.name = { token: job.token, jobAttempt: job.decidedBy.number };
    const processes = { daemon: ctx.host?.daemon, driver: ctx.host?.driver };
    const request = attendance?.hasCaller() === true ? attendance.request : undefined;
    this.#caller = callerId(randomHex(ctx.random, 8), { isRepair, request, ...processes });
    this.#intent = intentFor(job.destination, isExclusive(job.record));
    this.#announced = this.#announce(this.#intent, isRepair ? anyRepair : this.#caller);
    this.#renewal = new Renewal(ctx, async () => {
      if (this.isDecided || attendance?.hasCaller() !== false)
        await this.fence.renew(() => this.#putIntents(renewing));
    });
  }

  /** Runs a call for a job. `work` begins while the announcement is still in flight. */
  static async during<T>(
    ctx: QueueContext,
    job: Job,
    work: (queue: CommitQueue) => Promise<T>,
    attendance?: Attendance,
  ): Promise<T> {
    const queue = new CommitQueue(ctx, job, false, attendance);
    // The daemon does not wait for its calls when it closes, so a queued call cannot count on reaching its end.
    const onClosing = (): void => {
      if (queue.#state === 'queued')
        ctx.background.start('pause in the commit queue', () => queue.fallQuiet());
    };
    ctx.background.closing.addEventListener('abort', onClosing);
    try {
      return await ctx.queueListings.during(job.root, () => work(queue));
    } finally {
      ctx.background.closing.removeEventListener('abort', onClosing);
      ctx.background.start('leave the commit queue', () => queue.#leave());
    }
  }

  /**
   * Runs a repair. All repairs of a job share one intent, so failed attempts do not pile up. The intent stays behind,
   * which tells the repair loops of all daemons when the last attempt was made. It stays after a success too, because a
   * concurrent repair fails if its listing lacks it. It blocks no job then, and the repair loop or gc removes it.
   */
  static async duringRepair<T>(
    ctx: QueueContext,
    job: Job,
    work: (queue: CommitQueue) => Promise<T>,
  ): Promise<T> {
    const queue = new CommitQueue(ctx, job, true);
    try {
      await queue.#announced;
      return await work(queue);
    } finally {
      await queue.#stop();
      if (!queue.fence.mayLand) await queue.#delete(queue.#keys).catch(ignoreStoreError);
    }
  }

  get intents(): readonly Intent[] {
    return [...this.#intents.values()];
  }

  /** The store's time, never overestimated. It is known once the queue has been listed. */
  get storeNowMs(): number {
    return this.ctx.clock.monotonicMs() + this.#clockOffsetMs;
  }

  /** The most recent listing. */
  neighbours(): Promise<Neighbours> {
    return this.#neighbours ?? this.listAgain();
  }

  /** Every call lists after its announcement, so of two concurrent calls at least one sees the other. */
  listAgain(call?: Patience): Promise<Neighbours> {
    this.#neighbours = this.#list(call);
    this.#neighbours.catch(() => undefined);
    return this.#neighbours;
  }

  /** Announces that the commit reaches outside the area of the job's destination. */
  async widen(area: string = everywhere): Promise<void> {
    await this.#announced;
    this.#announced = this.#announce({ ...this.#intent, area });
    await this.listAgain();
  }

  /** Call this before changing the destination. The intent then stays until the job has ended, even if this call fails. */
  async hold(): Promise<void> {
    if (this.#quietKey !== undefined) throw shutDown();
    if (this.isRepair && this.#state === 'announced') this.#announced = this.#announce(this.#intent);
    this.#state = 'publishing';
    await this.#announced;
  }

  /**
   * Call this when the call will publish nothing more. If all its requests were answered, it tells other calls not to wait
   * for them. That is a second entry, because a listing could miss an entry that is replaced by one of another name.
   */
  async fallQuiet(): Promise<void> {
    if (this.isRepair && this.#state === 'announced') return;
    if (this.fence.mayLand || this.#quietKey !== undefined) return;
    this.#quietKey = this.#keyOf(this.#intent, quietCaller(this.#caller));
    await this.#put(this.#quietKey).catch(ignoreStoreError);
  }

  /** Stores the job's ticket and returns it. If an earlier call has already stored one, returns that ticket instead. */
  async storeTicket(ticket: Ticket): Promise<Ticket> {
    this.#state = 'queued';
    return (await this.job.records.createOnce(this.#ticketKey, ticket, encodeTicket, decodeTicket)).value;
  }

  /** Announces that this call has signed the job's success marker and may send it. */
  async announceClosing(): Promise<void> {
    this.#closingKey = closingKey(this.job.root.staging.key, this.name, this.#caller);
    await this.#put(this.#closingKey);
  }

  markJobDone(): void {
    if (this.#state !== 'left') this.#state = 'done';
  }

  /** Leaves the queue after the job is done, if that needs no listing. Returns the keys that the caller must delete. */
  async vacate(): Promise<string[]> {
    if (this.isRepair || this.#listedCalls !== 1 || !this.ctx.options.cleanup) return [];
    if (this.fence.landsWithinMs('write') > 0) return [];
    await this.#stop();
    return [...this.#keys, this.#ticketKey];
  }

  async #leave(): Promise<void> {
    const state = this.#state;
    if (state === 'left') return;
    await this.#stop();
    if (state === 'announced') return this.#delete(this.#keys);
    if (state !== 'done' && !(await this.#wasCancelled())) return this.fallQuiet();
    const lateMs = state === 'done' ? this.fence.landsWithinMs('write') : 0;
    if (lateMs > 0) await this.ctx.clock.sleep(lateMs, this.ctx.background.closing);
    if (this.#listedCalls === 1) return this.#delete([...this.#keys, this.#ticketKey]);
    await this.#delete(this.#keys);
    await this.#removeOtherCalls();
  }

  /** While a request of another call may land, the ticket stays, so that commits to other partitions need not wait. */
  async #removeOtherCalls(): Promise<void> {
    const { root } = this.job;
    const left = await listEntries(root, this.name);
    if (left === undefined || sendingCalls(this.ctx, root, left).length > 0) return;
    const keys = left.calls.flatMap((call) => (call.isRepair ? [] : call.keys));
    await this.#delete([...keys, this.#ticketKey]);
  }

  async #wasCancelled(): Promise<boolean> {
    const { state } = await this.job.decidedBy.readState();
    return state === 'aborted' || state === 'superseded' || state === 'rolled-back';
  }

  async #stop(): Promise<void> {
    this.#state = 'left';
    await Promise.allSettled([this.#announced, this.#renewal.stop()]);
  }

  /** The entries that belong to this call alone. */
  get #keys(): string[] {
    const keys = [...this.#intents.keys(), this.#closingKey, this.#quietKey];
    return keys.filter((key) => key !== undefined).filter((key) => !key.endsWith(anyRepair));
  }

  get #ticketKey(): string {
    return ticketKey(this.job.root.staging.key, this.name);
  }

  #keyOf(intent: Intent, caller: string): string {
    return intentKey(this.job.root.staging.key, this.name, intent, caller);
  }

  #announce(intent: Intent, caller: string = this.#caller): Promise<unknown> {
    const key = this.#keyOf(intent, caller);
    this.#intents.set(key, intent);
    const announced = this.fence.renew(() => this.#put(key));
    announced.catch(() => undefined);
    return announced;
  }

  #putIntents(call: CallOptions): Promise<unknown> {
    return Promise.all([...this.#intents.keys()].map((key) => this.#put(key, call)));
  }

  #put(key: string, call?: CallOptions): Promise<unknown> {
    return this.job.records.put(key, queueEntryBody, {}, call);
  }

  async #delete(keys: readonly string[]): Promise<void> {
    await this.job.records.deleteAll(keys, 1);
  }

  async #list(call?: Patience): Promise<Neighbours> {
    await this.#announced;
    const { root } = this.job;
    const { jobs } = (this.lastListing = await this.ctx.queueListings.list(root, call));
    const own = jobs.find((job) => idOf(job) === idOf(this.name));
    const dates = [...this.#intents.keys()].flatMap((key) => own?.entries.get(key) ?? []);
    if (own === undefined || dates.length < this.#intents.size) {
      throw new CommitterError(
        'STORE_UNAVAILABLE',
        `job ${this.name.token} cannot determine its position in the commit queue: a listing of ${stagingName(root)} lacks an object that the daemon has just written. Retry the commit. If the error repeats, run \`commitbridge check\``,
      );
    }
    this.#clockOffsetMs = Math.max(this.#clockOffsetMs, Math.max(...dates) - this.ctx.clock.monotonicMs());
    this.#listedCalls = own.calls.length;
    return { own, others: jobs.filter((job) => job !== own) };
  }
}
