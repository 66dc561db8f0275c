import { isOpenCommit, whyLeft } from '../../core/job/job-state.js';
import { isForced } from '../../core/records/outcome.js';
import { readDecidingState } from '../records/deciding-states.js';
import { attemptOf, type JobAttempt } from '../records/job-attempt.js';
import { commitRefusal } from '../records/left-job.js';
import type { Root } from '../records/roots.js';
import { mapAhead, mapLimit } from '../support/map-limit.js';
import { isUnreadable } from '../support/refusals.js';
import type { QueueContext } from '../queue/context.js';
import { sendingCalls, readPresence, outwait } from '../fence/late-requests.js';
import { idOf, listedName, type QueuedJob } from '../queue/list-queue.js';
import { livenessOf } from '../queue/liveness.js';
import { fallback } from '../support/store-errors.js';
import type { Neighbours, CommitQueue } from './commit-queue.js';
import { Poller } from '../queue/poller.js';

/**
 * Siblings are jobs with the same destination. They share a success marker, which must not exist while one of them is
 * partly published. The race is between a job that starts to publish and a job that is about to write the marker. The
 * starting job writes its decision and then lists the queue. The finishing job announces `closing` and then reads the
 * queue and the decisions. So at least one sees the other: the starting job waits for the marker and deletes it, or the
 * finishing job skips it.
 */

function siblingsOf({ own, others }: Neighbours): QueuedJob[] {
  const destinations = new Set(own.intents.map(({ destination }) => destination));
  return others.filter(({ intents }) => intents.some(({ destination }) => destinations.has(destination)));
}

/** The siblings whose commits have stopped, but are not due for repair yet. */
export function overdueSiblings(ctx: QueueContext, neighbours: Neighbours, nowMs: number): QueuedJob[] {
  if (!ctx.options.recovery.enabled) return [];
  return siblingsOf(neighbours).filter((job) => livenessOf(ctx, job, nowMs) === 'overdue');
}

/**
 * Finds an overdue job that may be partly published. A commit waits until that job resumes or is repaired, because it may
 * be the job's rerun and would double its rows. An undecided job has published nothing, and only its driver can resume it.
 */
export async function overdueBlocker(
  ctx: QueueContext,
  root: Root,
  jobs: readonly QueuedJob[],
  nowMs: number,
): Promise<QueuedJob | undefined> {
  const blocks = await mapLimit(
    jobs,
    ctx.options.recordConcurrency,
    async (job) =>
      livenessOf(ctx, job, nowMs) === 'overdue' &&
      (await attemptOf(root, job).readDecision()) !== undefined &&
      (await readPresence(ctx, root, job, nowMs)) === 'active',
  );
  return jobs.find((_, index) => blocks[index]);
}

/** A living sibling writes its marker within a few round trips, which is not worth a report. */
const usualClosingMs = 1_000;

/** Returns once no sibling can write the marker without having seen this job. */
export async function outwaitClosingSiblings(ctx: QueueContext, queue: CommitQueue): Promise<void> {
  // The marker was signed before `closing` was announced. If the sibling's daemon has died, the signature expires.
  const remainingMs = (job: QueuedJob): number =>
    Math.max(...sendingCalls(ctx, queue.job.root, job).flatMap(({ closingMs }) => closingMs ?? [])) +
    ctx.options.requestBoundMs -
    queue.storeNowMs;
  const isClosing = (job: QueuedJob): boolean => job.closingMs !== undefined && remainingMs(job) > 0;
  const first = siblingsOf(await queue.neighbours());
  const poller = new Poller(ctx);
  let awaited: ReadonlySet<string> | undefined;
  await outwait(ctx, async () => {
    const listed = awaited === undefined ? first : (await queue.listAgain()).others;
    const closing = listed.filter((job) => awaited?.has(idOf(job)) !== false && isClosing(job));
    awaited = new Set(closing.map(idOf));
    if (closing[0] === undefined) return undefined;
    if (poller.waitedMs <= usualClosingMs) return { pauseMs: poller.pauseMs };
    const report = { job: closing[0].token, remainingMs: remainingMs(closing[0]) };
    // An AbortJob may be waiting for this call to stop.
    const now = await queue.job.decidedBy.readState();
    if (now.state === 'aborted' || now.state === 'rolling-back' || now.state === 'rolled-back')
      throw commitRefusal(ctx, queue.job, now);
    return { pauseMs: poller.pauseMs, report };
  });
}

async function isDecided(attempt: JobAttempt): Promise<boolean> {
  return (await attempt.readDecision()) !== undefined;
}

async function isPublished(attempt: JobAttempt): Promise<boolean> {
  const outcome = (await attempt.readOutcome())?.value.outcome;
  return outcome === 'published' || outcome === 'done';
}

/** How many siblings are checked at once. The first one that is unfinished ends the search. */
const siblingsAhead = 8;

/** True if a sibling is publishing, and so will write the marker. An undecided sibling may still be refused or die. */
export async function hasUnfinishedSibling(ctx: QueueContext, queue: CommitQueue): Promise<boolean> {
  const { root } = queue.job;
  const neighbours = await queue.listAgain();
  const { own } = neighbours;
  const mayPublish = async (sibling: QueuedJob): Promise<boolean> => {
    const attempt = attemptOf(root, sibling);
    const has = (milestone: string, read: () => Promise<boolean>): Promise<boolean> =>
      ctx.commits.milestones.read(
        `${listedName(root, sibling)} ${milestone}`,
        read,
        (isReached) => isReached,
      );
    if (sibling.closingMs !== undefined) {
      // `closing` is announced concurrently with the outcome, so a rollback may still have won.
      if (await has('published', () => isPublished(attempt))) return false;
    }
    if (!(await has('decided', () => isDecided(attempt)))) return false;
    const { state, isOver } = await readDecidingState(attempt);
    // A repair may have left the sibling since the listing, which then lacks its damage record.
    if (whyLeft(state) !== undefined || ('outcome' in state && isForced(state.outcome)))
      await queue.listAgain();
    return isOpenCommit(state) && !isOver;
  };
  const isUnfinished = async (sibling: QueuedJob): Promise<boolean> => {
    // Another job's damaged record must not fail this job, which is published already.
    if (!(await mayPublish(sibling).catch(fallback(isUnreadable, true)))) return false;
    ctx.logger.info('success marker left to another job', { job: own.token, left_to: sibling.token });
    return true;
  };
  const siblings = siblingsOf(neighbours);
  const starting = siblings.filter(({ closingMs }) => closingMs === undefined);
  for await (const isFound of mapAhead(starting, siblingsAhead, isUnfinished)) if (isFound) return true;
  const closing = siblings.filter(({ closingMs }) => closingMs !== undefined);
  return (await mapLimit(closing, ctx.options.recordConcurrency, isUnfinished)).includes(true);
}
