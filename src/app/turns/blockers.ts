import type { QueueName } from '../../core/queue/layout.js';
import { compareTickets, mayWaitFor, mustWaitFor, withReads, type Waiter } from '../../core/queue/order.js';
import type { Wait } from '../../core/queue/wait.js';
import type { Ticket } from '../../core/records/ticket.js';
import { presentUntilMs } from '../fence/late-requests.js';
import type { Root } from '../records/roots.js';
import { mapLimit } from '../support/map-limit.js';
import { isUnreadable } from '../support/refusals.js';
import type { QueueContext } from '../queue/context.js';
import { idOf, readTicket, type QueuedJob } from '../queue/list-queue.js';
import { waitFor } from '../queue/liveness.js';
import { isNamesake } from '../queue/namesakes.js';
import { fallback } from '../support/store-errors.js';
import type { Neighbours } from './commit-queue.js';
import { overdueBlocker, overdueSiblings } from './siblings.js';

export interface Blocker extends QueueName {
  readonly wait: Wait;
}

/** The jobs that one job has to wait for. */
export class Blockers {
  /**
   * The blockers' tickets, keyed by {@link idOf}. Jobs that arrive after the first listing see this job's ticket and
   * draw a higher one, so they never become blockers.
   */
  #tickets: ReadonlyMap<string, Ticket | undefined> | undefined;

  /** @param own a job whose ticket was stored before any listing that is passed to {@link first} began */
  constructor(
    private readonly ctx: QueueContext,
    private readonly root: Root,
    private readonly own: Waiter,
  ) {}

  /** Returns the blocker that commits first, or `undefined` if it is this job's turn. */
  async first(neighbours: Neighbours, nowMs: number): Promise<Blocker | undefined> {
    const { ctx, root } = this;
    const { own, others } = neighbours;
    const isRival = (job: QueuedJob): boolean =>
      this.#tickets?.has(idOf(job)) ?? mayWaitFor(this.own.ticket, own.intents, job.intents);
    const rivals = await mapLimit(others.filter(isRival), ctx.options.recordConcurrency, async (job) => ({
      ...job,
      ticket: this.#tickets?.get(idOf(job)) ?? (await readTicket(ctx, root, job)),
    }));
    const ahead = rivals.filter((rival) => mustWaitFor(this.own, rival)).sort(compareTickets);
    const tickets = new Map(ahead.map((rival) => [idOf(rival), rival.ticket]));
    this.#tickets = tickets;
    const areas = withReads(own.intents, this.own.ticket.hasRead);
    for (const rival of ahead) {
      if (rival.ticket === undefined && (await isNamesake(root, areas, rival))) continue;
      const remainingMs = (await presentUntilMs(ctx, root, rival, nowMs)) - nowMs;
      if (remainingMs === Infinity) return { ...rival, wait: waitFor(ctx, rival, nowMs) };
      if (remainingMs > 0) return { ...rival, wait: { job: rival.token, reason: 'requests', remainingMs } };
      tickets.delete(idOf(rival));
    }
    const overdue = await overdueBlocker(ctx, root, overdueSiblings(ctx, neighbours, nowMs), nowMs);
    return overdue && { ...overdue, wait: waitFor(ctx, overdue, nowMs) };
  }
}

/** Finds the job that an undecided job waits for, from one listing of the queue. Used only for display. */
export async function findBlocker(
  ctx: QueueContext,
  root: Root,
  name: QueueName,
  jobs: readonly QueuedJob[],
): Promise<QueueName | undefined> {
  const own = jobs.find((job) => idOf(job) === idOf(name));
  const ticket = own === undefined ? undefined : await readTicket(ctx, root, own);
  if (own === undefined || ticket === undefined || ticket.number === 0) return undefined;
  const others = jobs.filter((job) => job !== own);
  const blockers = new Blockers(ctx, root, { ...name, ticket });
  // Another job's damaged record must not hide this job.
  return blockers.first({ own, others }, own.renewedMs).catch(fallback(isUnreadable, undefined));
}
