import type { Wait } from '../../core/queue/wait.js';
import type { ProcessId } from '../../ports/host.js';
import type { Context } from '../context.js';
import type { Root } from '../records/roots.js';
import type { QueueContext } from './context.js';
import { isStale, listEntries, type QueuedJob } from './list-queue.js';
import { pause } from './poller.js';
import { renewalDueMs } from './renewal.js';

/**
 * Whether a job's commit will continue:
 *
 * - `alive`: a call renews the job's entries.
 * - `overdue`: the commit has stopped or lost its driver. The driver may retry, or the daemon may end the job.
 * - `stale`: no call has renewed the entries for `recovery.after`.
 * - `dead`: the job's daemon and driver ran on this host, and both have ended.
 */
export type Liveness = 'alive' | 'overdue' | 'stale' | 'dead';

/** @param nowMs the store's time */
export function livenessOf(ctx: QueueContext, job: QueuedJob, nowMs: number): Liveness {
  const { recovery } = ctx.options;
  const calls = job.calls
    .filter(({ isRepair }) => !isRepair)
    .map(({ isQuiet, daemon, driver }) => ({
      isQuiet,
      lostDaemon: hasEnded(ctx, daemon),
      lostDriver: hasEnded(ctx, driver),
    }));
  if (calls.length > 0 && calls.every(({ lostDaemon, lostDriver }) => lostDaemon && lostDriver))
    return 'dead';
  if (isStale(recovery, job, nowMs)) return 'stale';
  const hasStopped = calls.every(
    ({ isQuiet, lostDaemon, lostDriver }) => isQuiet || lostDaemon || lostDriver,
  );
  return hasStopped || job.renewedMs + renewalDueMs(recovery) < nowMs ? 'overdue' : 'alive';
}

/** True if the job is due for repair. */
export function isAbandoned(ctx: QueueContext, job: QueuedJob, nowMs: number): boolean {
  const liveness = livenessOf(ctx, job, nowMs);
  return liveness === 'stale' || liveness === 'dead';
}

/** Describes a wait for a job that has not ended. */
export function waitFor(ctx: QueueContext, job: QueuedJob, nowMs: number): Wait {
  const { recovery } = ctx.options;
  const liveness = livenessOf(ctx, job, nowMs);
  if (liveness === 'alive') return { job: job.token, reason: 'turn' };
  if (liveness !== 'overdue' || !recovery.enabled) return { job: job.token, reason: 'silence' };
  const repairMs = job.renewedMs + recovery.afterMs + renewalDueMs(recovery);
  return { job: job.token, reason: 'silence', remainingMs: repairMs - nowMs };
}

export function hasEnded({ host }: Pick<Context, 'host'>, process: ProcessId | undefined): boolean {
  return process !== undefined && host?.hasEnded(process) === true;
}

/** Clients give up a commit after an hour by default, so a job that is stale for longer has no driver left to protect. */
const longestOutageMs = 3_600_000;

/** After an outage of the store every job looks stale, so a daemon that may be alive gets time to renew. */
export async function staysSilent(
  ctx: QueueContext,
  root: Root,
  job: QueuedJob,
  nowMs: number,
): Promise<boolean> {
  const { recovery } = ctx.options;
  if (livenessOf(ctx, job, nowMs) === 'dead' || isStale(recovery, job, nowMs - longestOutageMs)) return true;
  // An earlier repair has waited already, and the job has been silent since.
  if ((job.repairMs ?? 0) > job.renewedMs) return true;
  ctx.onWait?.({ job: job.token, reason: 'silence', remainingMs: renewalDueMs(recovery) });
  await pause(ctx, renewalDueMs(recovery));
  const again = await listEntries(root, job);
  return again !== undefined && again.renewedMs <= job.renewedMs;
}
