import { leaseMs } from '../../core/queue/caller.js';
import { everywhere } from '../../core/queue/layout.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Root } from '../records/roots.js';
import { allDone } from '../support/map-limit.js';
import type { QueueContext } from './context.js';
import { listEntries, type QueuedCall, type QueuedJob } from './list-queue.js';
import { hasEnded } from './liveness.js';
import { pause } from './poller.js';
import { reportingOneWait } from './waits.js';

/** A network can deliver the request of a dead process. A local disk cannot. */
export function isOnLocalDisk({ host }: QueueContext, { uri, staging }: Root): boolean {
  return (
    uri.scheme === 'file' && staging.scheme === undefined && host?.isLocalDisk(`/${staging.key}`) === true
  );
}

/** The calls of a job that may have a request in flight, or may still send one. */
export function sendingCalls(ctx: QueueContext, root: Root, job: QueuedJob): QueuedCall[] {
  const writesLocally = (): boolean =>
    job.intents.every(({ area }) => area !== everywhere) && isOnLocalDisk(ctx, root);
  return job.calls.filter(({ isQuiet, daemon }) => !isQuiet && !(hasEnded(ctx, daemon) && writesLocally()));
}

/**
 * The store's time until which a request of the job may take effect, as far as the job's entries show.
 *
 * @param job must come from a listing that began after the outcome that stops the job was written. A call signs, renews
 * its lease and then reads the outcome, so that listing shows the lease of every call that missed the outcome.
 */
export function landsUntilMs(ctx: QueueContext, root: Root, job: QueuedJob): number {
  // An adapter with late Completes signs them internally, where the lease is not checked.
  const isBounded = ctx.roots.all.every(({ store }) => !store.capabilities.lateCompletes);
  const endOf = ({ keepsLease, renewedMs }: QueuedCall): number =>
    keepsLease && isBounded ? renewedMs + leaseMs + ctx.options.requestBoundMs : Infinity;
  return Math.max(...sendingCalls(ctx, root, job).map(endOf));
}

const firstPollMs = 100;

/**
 * Returns once no request of the job's publication can take effect any more. Call it after writing the outcome
 * `rollback`. It waits for `requestBoundMs` at most.
 */
export async function outwaitRequests(ctx: QueueContext, deciding: JobAttempt): Promise<void> {
  await reportingOneWait(ctx, deciding, (reporting) => outwait(reporting, deciding));
}

async function outwait(ctx: QueueContext, deciding: JobAttempt): Promise<void> {
  const { clock } = ctx;
  const { root, token } = deciding;
  const name = { token, jobAttempt: deciding.number };
  let endMs = clock.monotonicMs() + ctx.options.requestBoundMs;
  const [first, outcomeMs = -Infinity] = await allDone(listEntries(root, name), deciding.outcomeMs());
  const clockOffsetMs = Math.max(0, outcomeMs, ...(first?.entries.values() ?? [])) - clock.monotonicMs();
  for (let job = first, pollMs = firstPollMs; ; job = await listEntries(root, name), pollMs *= 2) {
    // Without a ticket, either another call has finished the rollback, or the job was decided by a release that has no
    // queue and whose calls are therefore unknown.
    if (job?.ticketEtag !== undefined) endMs = Math.min(endMs, landsUntilMs(ctx, root, job) - clockOffsetMs);
    else if ((await deciding.readOutcome())?.value.outcome === 'rolled-back') return;
    const remainingMs = endMs - clock.monotonicMs();
    if (remainingMs <= 0) return;
    ctx.onWait?.({ job: token, reason: 'requests', remainingMs });
    const mayFallQuiet = job?.calls.some(
      (call) => call.keepsLease && !call.isQuiet && !hasEnded(ctx, call.daemon),
    );
    if (mayFallQuiet !== true || remainingMs <= pollMs) return pause(ctx, remainingMs);
    await pause(ctx, pollMs);
  }
}
