import { parseToken } from '../../core/ids.js';
import { replacementOf } from '../../core/job/replacement.js';
import type { JobOptions } from '../../core/records/job-record.js';
import type { JobRef } from '../records/job-directory.js';
import { Predecessors } from '../repair/repair-first.js';
import type { JobContext } from './context.js';

/**
 * Ends the dead jobs that SetupJob has found.
 *
 * @param patienceMs after this time the job is set up anyway. The repair continues, and the job's reads and
 * writes wait for it.
 */
export async function endPredecessors(
  ctx: JobContext,
  found: readonly Predecessors[],
  options: JobOptions,
  patienceMs = Infinity,
): Promise<void> {
  if (found.length === 0) return;
  let cancelTimer = (): void => undefined;
  await new Promise<unknown>((resolve, reject) => {
    if (patienceMs < longestTimerMs)
      cancelTimer = ctx.clock.after(Math.max(0, patienceMs), () => resolve(undefined));
    ctx.background.start('repair the destination', async () => {
      await Promise.all(found.map((each) => each.endDead())).then(resolve, reject);
    });
  }).finally(() => cancelTimer());
  // Such a job conflicts with every other, so its commit would fail after all its tasks have run.
  if (replacementOf({ options }).extent === 'destination') for (const each of found) each.refuseUnrepaired();
}

const longestTimerMs = 2 ** 31;

/** Ends the dead jobs for a client that reads the destination before it sets up its job. */
export async function repairDestination(
  ctx: JobContext,
  ref: JobRef,
  principal: string,
  isCancelled: () => boolean,
): Promise<void> {
  const { root, destination, tokens } = ctx.jobs.address(ref, principal);
  const token = parseToken(tokens[0] ?? '');
  const { predecessors } = await Predecessors.find(ctx, { root, destination, token, isCancelled });
  await Promise.all(predecessors.map((each) => each.beforeReading()));
}
