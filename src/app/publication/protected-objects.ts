import { isCommitterError } from '../../core/errors.js';
import { commitbridgeIdName, uriOf } from '../../core/records/attempt-record.js';
import type { CommitDecision } from '../../core/records/decision.js';
import { byProtection } from '../../core/records/outcome.js';
import { isStoreError } from '../../ports/object-store.js';
import { outputsOf } from '../records/files-of.js';
import { isMadeBy } from '../records/is-made-by.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { eachWinner } from '../records/load-records.js';
import { sameEtag } from '../records/record-set.js';
import { Limit } from '../support/limit.js';
import { eachLimit } from '../support/map-limit.js';
import type { Tolerance } from '../support/refusals.js';
import type { Commit } from './commit.js';
import type { PublicationContext } from './context.js';
import type { Failure } from './make-visible.js';

/**
 * Asks for the rollback of a job whose first overwrites the store forbids. Rethrows any other failure of a publication. A
 * job that has overwritten an object stays open, so that it can be finished once the protection is lifted.
 */
export async function yieldToProtection(
  { ctx, deciding, decision, plan, tolerance }: Commit,
  thrown: unknown,
): Promise<Failure> {
  const cause = isCommitterError(thrown, 'STORE_ACCESS_DENIED') ? thrown.cause : thrown;
  const [example] = plan.overwrites;
  if (!isStoreError(cause, 'immutable') || example === undefined) throw thrown;
  if (await hasOverwritten(ctx, deciding, decision, tolerance)) throw thrown;
  return {
    reason: 'DESTINATION_EXISTS',
    problem: `${byProtection}, and the job reuses names such as ${example}: ${cause.message}. Lift that protection, or give the files new names`,
  };
}

/** True if a rollback would not restore the old files. False also if another call has ended the job and deleted its records. */
export async function hasOverwritten(
  ctx: PublicationContext,
  deciding: JobAttempt,
  decision: CommitDecision,
  tolerance: Tolerance,
): Promise<boolean> {
  const plan = await deciding.readPlan(decision.plan);
  if (plan === undefined) return false;
  const overwrites = new Set(plan.overwrites);
  // A file in the way of a real directory is deleted before anything is published.
  for (const deletion of plan.deletions) if (overwrites.has(uriOf(deletion))) return true;
  const limit = new Limit(ctx.options.recordConcurrency);
  let overwritten = 0;
  await eachWinner(ctx, deciding, plan.winners, tolerance, (set) =>
    eachLimit(outputsOf([set]), ctx.options.recordConcurrency, async (file) => {
      if (!overwrites.has(uriOf(file))) return;
      const found = await limit.run(() => ctx.roots.storeOf(file).head(file));
      if (found === undefined) return;
      // A changed object without an ID may be this job's, if a gateway drops the metadata.
      const isChanged = !sameEtag(plan.overwrittenEtags.get(uriOf(file)), found.etag);
      if (commitbridgeIdName in found.metadata ? isMadeBy(found, file) : isChanged) overwritten++;
    }),
  );
  return overwritten > 0;
}
