import { CommitterError } from '../../core/errors.js';
import type { QueueName } from '../../core/queue/layout.js';
import {
  areasOverlap,
  mayWaitFor,
  nextNumber,
  withReads,
  type Dependencies,
} from '../../core/queue/order.js';
import { Scope } from '../../core/queue/scope.js';
import { isExclusive } from '../../core/records/job-record.js';
import type { Ticket } from '../../core/records/ticket.js';
import { isWithin } from '../../core/uri.js';
import { Blockers } from '../turns/blockers.js';
import { idOf, readTicket } from '../queue/list-queue.js';
import { isAbandoned } from '../queue/liveness.js';
import { isNamesake } from '../queue/namesakes.js';
import type { Neighbours, CommitQueue } from '../turns/commit-queue.js';
import { Poller } from '../queue/poller.js';
import { overdueSiblings } from '../turns/siblings.js';
import { repairJob } from '../repair/repair-job.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';
import { toError } from '../support/store-errors.js';
import { whileUndecided } from './await-driver.js';
import type { DecisionContext } from './context.js';

export interface QueueRequest<T> extends Dependencies {
  readonly scope: Scope;
  /** An operator commits the tasks that have finished so far. The driver may follow with more. */
  readonly mayGrow: boolean;
  /** Reads the destination. It may run twice; the result comes from a run that began in the job's turn. */
  readonly read: () => Promise<T>;
}

/**
 * Waits until all conflicting commits that came first have ended, then reads the destination.
 *
 * @returns `undefined` if another call decided the job meanwhile.
 * @throws CommitterError JOB_ABORTED if the job can never get its turn. The caller must then abort the job.
 */
export async function waitInQueue<T>(
  ctx: DecisionContext,
  queue: CommitQueue,
  request: QueueRequest<T>,
): Promise<T | undefined> {
  const { job } = queue;
  const { scope, mayGrow, read, keyHash, volumeKeyHash, hasRead } = request;
  if ([...scope].some(({ uri }) => !isWithin(job.destination, uri))) await queue.widen();
  // A run at another mount point has another area. Both runs also announce the key as an area, so that they see each other.
  if (volumeKeyHash !== undefined && job.destination.scheme === 'file') await queue.widen(volumeKeyHash);
  ctx.ownTables?.add([{ uri: job.destination, isShallow: false }, ...scope, ...(hasRead ?? [])]);
  const repairs = new Repairs(ctx, queue, request);
  const neighbours = await repairs.run(await queue.neighbours());
  if (neighbours === undefined) return undefined;
  const rivals = neighbours.others.filter(({ intents }) => mayWaitFor(request, queue.intents, intents));
  const tickets = await mapLimit(rivals, ctx.options.recordConcurrency, (rival) =>
    readTicket(ctx, job.root, rival),
  );
  const mustWait = overdueSiblings(ctx, neighbours, queue.storeNowMs).length > 0;
  const number = Math.max(nextNumber(tickets), mustWait ? 1 : 0);
  const stored = queue.storeTicket({
    number,
    isExclusive: isExclusive(job.record),
    scope: mayGrow ? new Scope([{ uri: job.destination, isShallow: false }, ...scope]) : scope,
    keyHash,
    volumeKeyHash,
  });
  // Without rivals, read concurrently with the ticket's PUT. The result is discarded if another call for this job has
  // already stored a higher ticket.
  const early = number === 0 ? read() : undefined;
  await Promise.allSettled([stored, early]);
  const ticket = { ...(await stored), hasRead };
  if (!ticket.scope.covers(scope) || ticket.isExclusive !== isExclusive(job.record)) {
    throw new CommitterError(
      'JOB_ABORTED',
      `an earlier CommitJob queued job ${job.token} for a different set of directories than this call would write to. Run the job again, and name the same task attempts in every CommitJob`,
    );
  }
  if (ticket.number === 0) return early ?? read();
  return (await waitForBlockers(ctx, queue, ticket, repairs)) ? read() : undefined;
}

/** Returns false if another call decided the job meanwhile. */
async function waitForBlockers(
  ctx: DecisionContext,
  queue: CommitQueue,
  ticket: Ticket & Dependencies,
  repairs: Repairs,
): Promise<boolean> {
  const { job } = queue;
  const blockers = new Blockers(ctx, job.root, { ...queue.name, ticket });
  const poller = new Poller(ctx);
  let hasWaited = false;
  try {
    for (;;) {
      const neighbours = await repairs.run(await queue.listAgain());
      if (neighbours === undefined) return false;
      const blocker = await blockers.first(neighbours, queue.storeNowMs);
      if (blocker === undefined) return true;
      repairs.throwIfFailed(blocker);
      hasWaited = true;
      ctx.onWait?.(blocker.wait);
      if (!(await whileUndecided(ctx, queue, poller.pause()))) return false;
    }
  } finally {
    ctx.onWait?.(undefined);
    if (hasWaited) ctx.metrics.observe('commitbridge_commit_wait_seconds', poller.waitedMs / 1_000);
  }
}

/** Repairs the stale jobs in a commit's area, so that a short-lived daemon cleans up after its predecessor. */
class Repairs {
  readonly #failures = new Map<string, CommitterError>();

  constructor(
    private readonly ctx: DecisionContext,
    private readonly queue: CommitQueue,
    private readonly dependencies: Dependencies,
  ) {}

  /** Returns a listing that is at least as recent as `neighbours`, or `undefined` if another call decided the job. */
  async run(neighbours: Neighbours): Promise<Neighbours | undefined> {
    const { ctx, queue } = this;
    const areas = withReads(queue.intents, this.dependencies.hasRead);
    const stale = neighbours.others.filter(
      (job) =>
        isAbandoned(ctx, job, queue.storeNowMs) &&
        areasOverlap(areas, job.intents) &&
        !this.#failures.has(idOf(job)),
    );
    if (stale.length === 0) return neighbours;
    const repaired = eachLimit(stale, ctx.options.recordConcurrency, async (job) => {
      try {
        const { root, record } = queue.job;
        if (await isNamesake(root, areas, job)) return;
        await repairJob(ctx, root, job, queue.storeNowMs, record.destination, this.dependencies);
      } catch (thrown) {
        const error = toError(thrown, `job ${job.token}`);
        if (error.code === 'UNAVAILABLE') throw error;
        this.#failures.set(idOf(job), error);
      }
    });
    // The repairs continue if the commit stops waiting for them.
    ctx.background.start('repair', () => repaired.catch(() => undefined));
    return (await whileUndecided(ctx, queue, repaired)) ? queue.listAgain() : undefined;
  }

  /** A job that cannot be repaired fails only the commits that would otherwise wait for it forever. */
  throwIfFailed(blocker: QueueName): void {
    const cause = this.#failures.get(idOf(blocker));
    if (cause === undefined) return;
    throw new CommitterError(
      'JOB_ABORTED',
      `job ${this.queue.job.token} cannot commit before job ${blocker.token} has ended, and the repair of job ${blocker.token} failed: ${cause.message}`,
      { cause },
    );
  }
}
