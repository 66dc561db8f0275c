import type { OpenCommit } from '../../core/job/job-state.js';
import { removeProcessed } from '../cleanup/processed-records.js';
import { abortLosers } from '../cleanup/sweep.js';
import { inTime, isoNow } from '../context.js';
import { recordDamage } from '../damage/record-damage.js';
import { recordUnfinished } from '../history/write-history.js';
import type { PublicationContext } from '../publication/context.js';
import { Rollback, type ObserveKey } from '../publication/rollback.js';
import { auditEnd } from '../records/audit.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { recordRepair } from '../reruns/record-repair.js';
import { mayHoldRowsOf } from '../reruns/remaining-data.js';
import { strict, leniently, type Tolerance } from '../support/refusals.js';

/**
 * Ends a commit and aborts its open uploads, but changes no visible file. The outcome records that, so that
 * no later cleanup deletes the files either.
 *
 * @returns false if another call has moved the job on from `state`.
 */
export async function leaveAsItIs(
  ctx: PublicationContext,
  deciding: JobAttempt,
  state: OpenCommit,
  reason: string,
  { tolerance = strict, observe }: { readonly tolerance?: Tolerance; readonly observe?: ObserveKey },
): Promise<boolean> {
  const left = { keepsFiles: true, reason, at: isoNow(ctx.clock) } as const;
  if (state.state === 'published') {
    const stored = await deciding.readOutcome();
    if (stored?.value.outcome !== 'published') return false;
    await recordDamage(ctx, deciding, tolerance);
    // Every winner's upload is completed, so aborting it has no effect.
    const processed = await abortLosers(ctx, deciding, leniently(ctx.logger, tolerance));
    await recordRepair(ctx, deciding, state.decision, 'left', (job) =>
      mayHoldRowsOf(ctx, job, state.decision, tolerance),
    );
    const end = { result: 'left', reason, wasPublished: true } as const;
    await recordUnfinished({ ctx, deciding, decision: state.decision }, end);
    await auditEnd(ctx, deciding, { ...end, decision: state.decision });
    if (!(await deciding.replaceOutcome({ outcome: 'done', ...left }, stored, inTime(ctx)))) return false;
    removeProcessed(ctx, processed);
    return true;
  }
  const outcome = { outcome: 'rollback', cause: 'other', ...left } as const;
  if (state.state === 'publishing') {
    if ((await deciding.createOutcome(outcome)).status === 'exists') return false;
  } else if (state.outcome.keepsFiles !== true) {
    const stored = await deciding.readOutcome();
    if (stored?.value.outcome !== 'rollback') return false;
    if (!(await deciding.replaceOutcome(outcome, stored, inTime(ctx)))) return false;
  }
  await new Rollback(ctx, deciding, tolerance).finish(state.decision, observe);
  return true;
}
