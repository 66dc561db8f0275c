import { siblingsOf, type QueuedJob, type Neighbours } from '../../core/queue/listing.js';
import { leaseMs, type Surroundings } from '../../core/queue/rules.js';
import type { Wait } from '../../core/queue/wait.js';
import type { ProcessId } from '../../ports/host.js';
import type { CallOptions } from '../../ports/object-store.js';
import type { Context, RecoveryOptions } from '../context.js';
import type { Root } from '../records/roots.js';
import type { TurnContext } from './context.js';
import { listEntries } from './list-queue.js';
import { pause } from './polling.js';

/**
 * Whether a job's commit will continue:
 *
 * - `alive`: a call renews the job's entries.
 * - `overdue`: the commit has stopped or lost its driver. The driver may retry, or the daemon may end the
 *   job.
 * - `stale`: no call has renewed the entries for `recovery.after`.
 * - `dead`: the job's daemon and driver ran on this host, and both have ended.
 */
export type Liveness = 'alive' | 'overdue' | 'stale' | 'dead';

/** @param nowMs the store's time */
export function livenessOf(ctx: TurnContext, job: QueuedJob, nowMs: number): Liveness {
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
export function isAbandoned(ctx: TurnContext, job: QueuedJob, nowMs: number): boolean {
  const liveness = livenessOf(ctx, job, nowMs);
  return liveness === 'stale' || liveness === 'dead';
}

/** Describes a wait for a job that has not ended. */
export function waitFor(ctx: TurnContext, job: QueuedJob, nowMs: number): Wait {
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

/** By default, clients give up a commit after an hour. A job that is stale for longer has no driver left. */
const longestOutageMs = 3_600_000;

/** After an outage of the store every job looks stale, so a daemon that may be alive gets time to renew. */
export async function staysSilent(
  ctx: TurnContext,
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

/** No daemon has renewed the job's entries for `recovery.after`. `nowMs` is the store's time. */
export function isStale({ afterMs }: RecoveryOptions, { renewedMs }: QueuedJob, nowMs: number): boolean {
  return renewedMs + afterMs <= nowMs;
}

/** The other jobs with this destination whose commits have stopped, but are not due for repair yet. */
export function overdueSiblings(ctx: TurnContext, neighbours: Neighbours, nowMs: number): QueuedJob[] {
  if (!ctx.options.recovery.enabled) return [];
  return siblingsOf(neighbours).filter((job) => livenessOf(ctx, job, nowMs) === 'overdue');
}

function renewalIntervalMs({ afterMs }: RecoveryOptions): number {
  return Math.min(5_000, afterMs / 10);
}

/** A daemon that is alive and can reach the store renews its intents within this time. */
export function renewalDueMs(options: RecoveryOptions): number {
  return 2 * renewalIntervalMs(options);
}

/** Repeats a write to the store at intervals, which tells other daemons that this daemon is alive. */
export class Renewal {
  readonly #inFlight = new Set<Promise<unknown>>();
  #cancel: () => void;

  constructor(
    private readonly ctx: Pick<Context, 'clock' | 'options'>,
    private readonly renew: (call: CallOptions) => Promise<unknown>,
  ) {
    this.#cancel = this.#schedule();
  }

  /** Waits for writes in flight, which could otherwise recreate an object that the caller deletes next. */
  async stop(): Promise<void> {
    this.#cancel();
    await Promise.all(this.#inFlight);
  }

  /** A write does not wait for the previous one, which may hang until its timeout after a store outage. */
  #schedule(): () => void {
    return this.ctx.clock.after(renewalIntervalMs(this.ctx.options.recovery), () => {
      // A renewal that hangs must time out, so that its connection is free for the next one.
      const write: Promise<unknown> = this.renew({ isUrgent: true, withinMs: leaseMs })
        .catch(() => undefined)
        .finally(() => this.#inFlight.delete(write));
      this.#inFlight.add(write);
      this.#cancel = this.#schedule();
    });
  }
}

/** A network can deliver the request of a dead process. A local disk cannot. */
export function isOnLocalDisk({ host }: TurnContext, { uri, staging }: Root): boolean {
  return (
    uri.scheme === 'file' && staging.scheme === undefined && host?.isLocalDisk(`/${staging.key}`) === true
  );
}

export function surroundingsOf(ctx: TurnContext, root: Root): Surroundings {
  return {
    hasEnded: (process) => hasEnded(ctx, process),
    isOnLocalDisk: () => isOnLocalDisk(ctx, root),
    hasLateCompletes: ctx.roots.all.some(({ store }) => store.capabilities.lateCompletes),
  };
}
