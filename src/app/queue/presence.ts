import type { QueueName } from '../../core/queue/layout.js';
import { JobAttempt } from '../records/job-attempt.js';
import type { Root } from '../records/roots.js';
import type { QueueContext } from './context.js';
import { landsUntilMs } from './late-requests.js';
import { listEntries } from './list-queue.js';

/**
 * What a job's entries in the queue mean for other jobs:
 *
 * - `active`: the job may still change its destination.
 * - `draining`: the job is done, but a call that never left the queue may have signed requests in flight.
 * - `over`: the entries are leftovers.
 */
export type Presence = 'active' | 'draining' | 'over';

/** @param nowMs the store's time */
export async function readPresence(
  ctx: QueueContext,
  root: Root,
  name: QueueName,
  nowMs: number,
): Promise<Presence> {
  const untilMs = await presentUntilMs(ctx, root, name, nowMs);
  if (untilMs === Infinity) return 'active';
  return nowMs < untilMs ? 'draining' : 'over';
}

/** The store's time until which the job may change its destination. It is `Infinity` until the job has ended. */
export async function presentUntilMs(
  ctx: QueueContext,
  root: Root,
  { token, jobAttempt }: QueueName,
  nowMs: number,
): Promise<number> {
  const attempt = new JobAttempt(root, token, jobAttempt);
  const [{ state }, record] = await Promise.all([attempt.readState(), attempt.readJob()]);
  // A delayed write can create an intent after gc has deleted the job's state.
  if (record === undefined) return -Infinity;
  switch (state) {
    case 'aborted':
    case 'superseded':
    case 'rolled-back':
      return -Infinity;
    case 'done': {
      const doneMs = (await attempt.outcomeMs()) ?? -Infinity;
      const expiredMs = doneMs + ctx.options.requestBoundMs;
      const job = nowMs < expiredMs ? await listEntries(root, { token, jobAttempt }) : undefined;
      return job === undefined ? -Infinity : Math.min(expiredMs, landsUntilMs(ctx, root, job));
    }
    case 'undecided':
    case 'publishing':
    case 'published':
    case 'rolling-back':
      return Infinity;
  }
}
