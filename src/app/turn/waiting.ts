import { CommitterError } from '../../core/errors.js';
import type { QueueName } from '../../core/queue/layout.js';
import { idOf, type QueuedJob, type Neighbours, type QueuedCall } from '../../core/queue/listing.js';
import {
  isExclusive,
  withReads,
  waitsFor,
  mayWaitFor,
  nextNumber,
  compareTickets,
  blockingRules,
  entryKindOf,
  leaseMs,
  type Waiter,
  type Dependencies,
} from '../../core/queue/rules.js';
import { Scope } from '../../core/queue/scope.js';
import type { Wait } from '../../core/queue/wait.js';
import type { Ticket } from '../../core/records/ticket.js';
import { isWithin } from '../../core/uri.js';
import { attemptOf } from '../records/job-attempt.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { mapLimit } from '../support/map-limit.js';
import { isUnreadable } from '../support/refusals.js';
import { fallback } from '../support/store-errors.js';
import type { Turn } from './call-turn.js';
import type { TurnContext } from './context.js';
import { listEntries, readTicket, isNamesake } from './list-queue.js';
import { livenessOf, waitFor, surroundingsOf, overdueSiblings } from './liveness.js';
import { Poller } from './polling.js';

export interface TurnRequest<T> extends Dependencies {
  /** Every directory in which the job writes or deletes a file. */
  readonly scope: Scope;
  /** An operator commits the tasks that have finished so far. The driver may follow with more. */
  readonly mayGrow: boolean;
  /** Reads the destination. It may run twice; the result comes from a run that began in the job's turn. */
  readonly read: () => Promise<T>;
  /** Ends the dead jobs in a listing. Returns a listing that is as recent, or `undefined` to stop waiting. */
  readonly repair: (neighbours: Neighbours) => Promise<Neighbours | undefined>;
  /** Throws if the blocker will never end. */
  readonly checkBlocker: (blocker: QueueName) => void;
  /** Awaits the pause between two listings. Returns false to stop waiting. */
  readonly isStillWanted: (pause: Promise<void>) => Promise<boolean>;
}

/**
 * Waits until no conflicting commit that came first can change the destination, and then reads the
 * destination.
 *
 * @returns `undefined` if the request has stopped the wait.
 * @throws CommitterError JOB_ABORTED if the job can never get its turn. The caller must then abort the job.
 */
export async function waitForTurn<T>(
  ctx: TurnContext,
  turn: Turn,
  request: TurnRequest<T>,
): Promise<T | undefined> {
  const { job } = turn;
  const { scope, mayGrow, read, keyHash, volumeKeyHash, hasRead } = request;
  if ([...scope].some(({ uri }) => !isWithin(job.destination, uri))) await turn.widen();
  // A run at another mount point has another area. Both runs announce the key too, so they see each other.
  if (volumeKeyHash !== undefined && job.destination.scheme === 'file') await turn.widen(volumeKeyHash);
  ctx.ownTables?.add([{ uri: job.destination, isShallow: false }, ...scope, ...(hasRead ?? [])]);
  const neighbours = await request.repair(await turn.neighbours());
  if (neighbours === undefined) return undefined;
  const rivals = neighbours.others.filter(({ intents }) => mayWaitFor(request, turn.intents, intents));
  const tickets = await mapLimit(rivals, ctx.options.recordConcurrency, (rival) =>
    readTicket(ctx, job.root, rival),
  );
  const mustWait = overdueSiblings(ctx, neighbours, turn.storeNowMs).length > 0;
  const number = Math.max(nextNumber(tickets), mustWait ? 1 : 0);
  const stored = turn.storeTicket({
    number,
    isExclusive: isExclusive(job.record),
    scope: mayGrow ? new Scope([{ uri: job.destination, isShallow: false }, ...scope]) : scope,
    keyHash,
    volumeKeyHash,
  });
  // If no job can conflict, read concurrently with the ticket's PUT. The result is discarded if another call
  // for this job has already stored a higher ticket.
  const early = number === 0 ? read() : undefined;
  await Promise.allSettled([stored, early]);
  const ticket = { ...(await stored), hasRead };
  if (!ticket.scope.covers(scope) || ticket.isExclusive !== isExclusive(job.record)) {
    throw new CommitterError(
      'JOB_ABORTED',
      `an earlier CommitJob queued job ${job.token} for a different set of directories than this call would write to. Run the job again, and name the same task attempts in every CommitJob`,
    );
  }
  // Number 0 means that no rival was in the queue. A rival that arrives later sees this job, and waits.
  if (ticket.number !== 0 && !(await waitForBlockers(ctx, turn, ticket, request))) return undefined;
  turn.grantedTicket = ticket;
  return (ticket.number === 0 ? early : undefined) ?? read();
}

async function waitForBlockers(
  ctx: TurnContext,
  turn: Turn,
  ticket: Ticket & Dependencies,
  request: TurnRequest<unknown>,
): Promise<boolean> {
  const blockers = new Blockers(ctx, turn.job.root, { ...turn.name, ticket });
  const poller = new Poller(ctx);
  let hasWaited = false;
  try {
    for (;;) {
      const neighbours = await request.repair(await turn.listAgain());
      if (neighbours === undefined) return false;
      const blocker = await blockers.first(neighbours, turn.storeNowMs);
      if (blocker === undefined) return true;
      request.checkBlocker(blocker);
      hasWaited = true;
      ctx.onWait?.(blocker.wait);
      if (!(await request.isStillWanted(poller.pause()))) return false;
    }
  } finally {
    ctx.onWait?.(undefined);
    if (hasWaited) ctx.metrics.observe('commitbridge_commit_wait_seconds', poller.waitedMs / 1_000);
  }
}

export interface Blocker extends QueueName {
  readonly wait: Wait;
}

/** The jobs that one job has to wait for. */
export class Blockers {
  /**
   * The blockers' tickets, keyed by {@link idOf}. Jobs that arrive after the first listing see this job's
   * ticket and draw a higher one, so they never become blockers.
   */
  #tickets: ReadonlyMap<string, Ticket | undefined> | undefined;

  /** @param own a job whose ticket was stored before any listing that is passed to {@link first} began */
  constructor(
    private readonly ctx: TurnContext,
    private readonly root: Root,
    private readonly own: Waiter,
  ) {}

  /** Returns the blocker that commits first, or `undefined` if it is this job's turn. */
  async first(neighbours: Neighbours, nowMs: number): Promise<Blocker | undefined> {
    const { ctx, root } = this;
    const { own, others } = neighbours;
    const isRival = (job: QueuedJob): boolean =>
      this.#tickets?.has(idOf(job)) ?? mayWaitFor(this.own.ticket, own.intents, job.intents);
    const rivals = await mapLimit(others.filter(isRival), ctx.options.recordConcurrency, async (job) => {
      const rival = { ...job, ticket: this.#tickets?.get(idOf(job)) ?? (await readTicket(ctx, root, job)) };
      const waits = waitsFor(this.own, rival);
      if (waits !== 'if it is decided') return waits === 'yes' ? [rival] : [];
      // No call publishes a job whose decision is unreadable, so that record must not fail an earlier job.
      return (await attemptOf(root, job).isDecided().catch(fallback(isUnreadable, false))) ? [rival] : [];
    });
    const ahead = rivals.flat().sort(compareTickets);
    const tickets = new Map(ahead.map((rival) => [idOf(rival), rival.ticket]));
    this.#tickets = tickets;
    const areas = withReads(own.intents, this.own.ticket.hasRead);
    for (const rival of ahead) {
      // A namesake writes the same path in another bucket. A job is never a namesake if an area that it has
      // announced overlaps one of these.
      if (rival.ticket === undefined && (await isNamesake(root, areas, rival))) continue;
      const remainingMs = (await blocksUntilMs(ctx, root, rival, nowMs)) - nowMs;
      if (remainingMs === Infinity) return { ...rival, wait: waitFor(ctx, rival, nowMs) };
      if (remainingMs > 0) return { ...rival, wait: { job: rival.token, reason: 'requests', remainingMs } };
      tickets.delete(idOf(rival));
    }
    const overdue = await overdueBlocker(ctx, root, overdueSiblings(ctx, neighbours, nowMs), nowMs);
    return overdue && { ...overdue, wait: waitFor(ctx, overdue, nowMs) };
  }
}

/**
 * Finds an overdue job that may be partly published. A commit waits until that job resumes or is repaired,
 * because it may be the job's rerun and would double its rows. An undecided job has published nothing, and
 * only its driver can resume it.
 */
async function overdueBlocker(
  ctx: TurnContext,
  root: Root,
  jobs: readonly QueuedJob[],
  nowMs: number,
): Promise<QueuedJob | undefined> {
  const blocks = await mapLimit(
    jobs,
    ctx.options.recordConcurrency,
    async (job) =>
      livenessOf(ctx, job, nowMs) === 'overdue' &&
      (await attemptOf(root, job).isDecided()) &&
      (await isActive(ctx, root, job, nowMs)),
  );
  return jobs.find((_, index) => blocks[index]);
}

/**
 * The store's time until which a job may change its destination. Conflicting commits wait until then.
 *
 * @param nowMs the store's time
 */
async function blocksUntilMs(ctx: TurnContext, root: Root, name: QueueName, nowMs: number): Promise<number> {
  const attempt = attemptOf(root, name);
  const [{ state }, record] = await Promise.all([attempt.readState(), attempt.readJob()]);
  const longest = blockingRules[state].unleased;
  // A delayed write can create an intent after gc has deleted the job's state.
  if (record === undefined || longest === 'never') return -Infinity;
  if (longest === 'until the job ends') return Infinity;
  // A write that passed its check was signed before this outcome took effect. `outcomeMs` is the store's date
  // of the outcome, which may be earlier than that (see the assumptions in rules.ts).
  const expiredMs = ((await attempt.outcomeMs()) ?? -Infinity) + ctx.options.requestBoundMs;
  const job = nowMs < expiredMs ? await listEntries(root, name) : undefined;
  return job === undefined ? -Infinity : Math.min(expiredMs, landsUntilMs(ctx, root, job));
}

/**
 * The store's time until which a request of the job may take effect, as far as the job's entries show.
 *
 * @param job must come from a listing that began after the outcome that stops the job was written. A call
 * signs, renews its lease and then reads the outcome, so that listing shows the lease of every call that
 * missed the outcome.
 */
export function landsUntilMs(ctx: TurnContext, root: Root, job: QueuedJob): number {
  const endOf = (call: QueuedCall): number => {
    const blocks = blockingRules.done[entryKindOf(surroundingsOf(ctx, root), job, call)];
    // `renewedMs` is the store's date of the call's newest entry.
    if (blocks === 'until its lease and a request expire')
      return call.renewedMs + leaseMs + ctx.options.requestBoundMs;
    return blocks === 'never' ? -Infinity : Infinity;
  };
  return Math.max(...job.calls.map(endOf));
}

/** True if the job has not ended. */
export async function isActive(
  ctx: TurnContext,
  root: Root,
  name: QueueName,
  nowMs: number,
): Promise<boolean> {
  return (await blocksUntilMs(ctx, root, name, nowMs)) === Infinity;
}

/**
 * Deletes the entries of a job if they block no job any more. Returns false otherwise.
 *
 * @param around runs the deletion.
 */
export async function removeIfLeftOver(
  ctx: TurnContext,
  root: Root,
  job: QueuedJob,
  nowMs: number,
  around = (remove: () => Promise<unknown>): Promise<unknown> => remove(),
): Promise<boolean> {
  if ((await blocksUntilMs(ctx, root, job, nowMs)) > nowMs) return false;
  await around(() => new RecordStore(root).deleteAll(job.entries.keys(), ctx.options.recordConcurrency));
  return true;
}
