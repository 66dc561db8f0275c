import { CommitterError } from '../../core/errors.js';
import {
  closingKey,
  everywhere,
  intentFor,
  intentKey,
  repairCaller,
  ticketKey,
  type Intent,
  type QueueName,
} from '../../core/queue/layout.js';
import { isExclusive } from '../../core/records/job-record.js';
import { decodeTicket, encodeTicket, queueEntryBody, type Ticket } from '../../core/records/ticket.js';
import { randomHex, type AppContext } from '../context.js';
import type { Job } from '../records/job.js';
import { RecordStore } from '../records/record-store.js';
import { stagingName } from '../records/roots.js';
import { deleteAll } from '../support/delete-all.js';
import { idOf, listQueue, type QueuedJob } from './list-queue.js';
import { Renewal } from './renewal.js';

/** The queue as one call sees it. */
export interface Neighbours {
  readonly own: QueuedJob;
  readonly others: readonly QueuedJob[];
}

/**
 * One call's presence in the commit queue: an intent that it announces, renews and finally deletes.
 *
 * Each call has an intent of its own, so a late DELETE cannot remove the intent of a retry. An intent that outlives its job
 * therefore belongs to a call that died or stalled, and that call's requests may still be in flight.
 */
export class Place {
  readonly name: QueueName;
  /** This call's intents, by object key. */
  readonly #intents = new Map<string, Intent>();
  readonly #renewal: Renewal;
  #announced: Promise<unknown>;
  #neighbours: Promise<Neighbours> | undefined;
  #closingKey: string | undefined;
  #isHeld = false;
  #isJobDone = false;
  #hasLeft = false;
  /** A lower bound for the store's clock minus this daemon's monotonic clock. */
  #clockOffsetMs = -Infinity;

  private constructor(
    private readonly ctx: AppContext,
    readonly job: Job,
    private readonly caller: string,
  ) {
    this.name = { token: job.token, jobAttempt: job.decidedBy.number };
    this.#announced = this.#announce(intentFor(job.destination, isExclusive(job.record)));
    this.#renewal = new Renewal(ctx, () =>
      Promise.all([...this.#intents.keys()].map((key) => this.#put(key))),
    );
  }

  /** Runs a call for a job. `work` begins while the announcement is still in flight. */
  static async during<T>(ctx: AppContext, job: Job, work: (place: Place) => Promise<T>): Promise<T> {
    const place = new Place(ctx, job, randomHex(ctx.random, 8));
    try {
      return await work(place);
    } finally {
      ctx.background.start('leave the commit queue', () => place.#leave());
    }
  }

  /**
   * Runs a repair. All repairs of a job share one intent, so failed attempts do not pile up. The intent stays behind,
   * which tells the repair loops of all daemons to wait before the next attempt.
   */
  static async duringRepair<T>(ctx: AppContext, job: Job, work: (place: Place) => Promise<T>): Promise<T> {
    const place = new Place(ctx, job, repairCaller);
    place.#hasLeft = true;
    try {
      await place.#announced;
      return await work(place);
    } finally {
      await place.#renewal.stop();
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
  listAgain(): Promise<Neighbours> {
    this.#neighbours = this.#list();
    this.#neighbours.catch(() => undefined);
    return this.#neighbours;
  }

  /** Announces that the commit reaches outside the job's destination. */
  async widen(): Promise<void> {
    const intent = intentFor(this.job.destination, isExclusive(this.job.record));
    await this.#announced;
    this.#announced = this.#announce({ ...intent, area: everywhere });
    await this.listAgain();
  }

  /** From here on other jobs rely on the intent, so it stays until the job has ended, even if this call fails. */
  hold(): void {
    this.#isHeld = true;
  }

  /** Stores the job's ticket and returns it. If an earlier call has already stored one, returns that ticket instead. */
  async storeTicket(ticket: Ticket): Promise<Ticket> {
    this.hold();
    const { store, staging } = this.job.root;
    const records = new RecordStore(store, staging.bucket);
    const key = ticketKey(staging.key, this.name);
    return (await records.createOnce(key, ticket, encodeTicket, decodeTicket)).value;
  }

  /** Announces that this call has signed the job's success marker and may send it. */
  async announceClosing(): Promise<void> {
    this.#closingKey = closingKey(this.job.root.staging.key, this.name, this.caller);
    await this.#put(this.#closingKey);
  }

  /** The job is done, and this call has no request in flight. */
  markJobDone(): void {
    this.#isJobDone = true;
  }

  /** Leaves the queue after the job is done. Returns the keys that the caller must delete. */
  async vacate(): Promise<string[]> {
    if (this.#hasLeft) return [];
    await this.#stop();
    return this.#keys(true);
  }

  async #leave(): Promise<void> {
    if (this.#hasLeft) return;
    await this.#stop();
    const hasEnded = this.#isJobDone || (this.#isHeld && (await this.#wasCancelled()));
    if (this.#isHeld && !hasEnded) return;
    const { store, staging } = this.job.root;
    await deleteAll(store, staging.bucket, this.#keys(hasEnded), 1);
  }

  async #wasCancelled(): Promise<boolean> {
    const { state } = await this.job.decidedBy.readState();
    return state === 'aborted' || state === 'superseded' || state === 'rolled-back';
  }

  async #stop(): Promise<void> {
    this.#hasLeft = true;
    await Promise.allSettled([this.#announced, this.#renewal.stop()]);
  }

  #keys(withTicket: boolean): string[] {
    return [
      ...this.#intents.keys(),
      ...(this.#closingKey === undefined ? [] : [this.#closingKey]),
      ...(withTicket ? [ticketKey(this.job.root.staging.key, this.name)] : []),
    ];
  }

  #announce(intent: Intent): Promise<unknown> {
    const key = intentKey(this.job.root.staging.key, this.name, intent, this.caller);
    this.#intents.set(key, intent);
    const announced = this.#put(key);
    announced.catch(() => undefined);
    return announced;
  }

  #put(key: string): Promise<unknown> {
    const { store, staging } = this.job.root;
    return store.put({ bucket: staging.bucket, key }, queueEntryBody, {});
  }

  async #list(): Promise<Neighbours> {
    await this.#announced;
    const { root } = this.job;
    const { jobs } = await listQueue(root);
    const own = jobs.find((job) => idOf(job) === idOf(this.name));
    const dates = [...this.#intents.keys()].flatMap((key) => own?.entries.get(key) ?? []);
    if (own === undefined || dates.length < this.#intents.size) {
      throw new CommitterError(
        'STORE_UNAVAILABLE',
        `job ${this.name.token} cannot determine its position in the commit queue: a listing of ${stagingName(root)} lacks an object that the daemon has just written. Retry the commit. If the error repeats, run \`commitbridge check\``,
      );
    }
    this.#clockOffsetMs = Math.max(this.#clockOffsetMs, Math.max(...dates) - this.ctx.clock.monotonicMs());
    return { own, others: jobs.filter((job) => job !== own) };
  }
}
