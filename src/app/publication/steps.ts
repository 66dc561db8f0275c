import { isUndone } from '../../core/job/job-state.js';
import { isByProtection, type Outcome } from '../../core/records/outcome.js';
import { removeProcessed } from '../cleanup/processed-records.js';
import { abortLeftovers, abortLosers } from '../cleanup/sweep.js';
import { inTime, isoNow } from '../context.js';
import { hasEnded } from '../queue/liveness.js';
import { auditEnd } from '../records/audit.js';
import type { Stored } from '../records/record-store.js';
import { allDone } from '../support/map-limit.js';
import { leniently } from '../support/refusals.js';
import { ignoring } from '../support/store-errors.js';
import type { Commit } from './commit.js';
import { createDestination } from './create-destination.js';
import { deleteBlockers, deleteReplaced } from './delete-replaced.js';
import { settleDirectories } from './emptied-directories.js';
import { makeVisible, type Failure } from './make-visible.js';
import { switchManifests } from './manifests.js';
import { findOldMarker, removeOldMarkers, restoreOldMarker, type OldMarker } from './old-markers.js';
import { yieldToProtection } from './protected-objects.js';
import { recordChanges } from './record-changes.js';
import { beginRollback, finishRollback } from './rollback.js';
import { signMarkerEarly, writeMarker } from './success-marker.js';
import { tellReruns } from './tell-reruns.js';

/** `stopped` means that the job's state has changed and must be read again. After a failure, the job is rolled back. */
export type StepsResult = 'done' | 'stopped' | Failure;

/**
 * Takes a job from its decision to `done`. Every step is idempotent, so any daemon can resume at step 1 or 6, even while
 * another one is still running.
 *
 * Steps A to E, from the commit queue to the decision, are in `decide` (decision/decide.ts). They are separate because a
 * job that waits in the queue may have to run this function for a dead job. The job holds its turn until step 12.
 */
export async function runSteps(commit: Commit, knownMarker: OldMarker | undefined): Promise<StepsResult> {
  const { ctx, queue, job, sets } = commit;
  const isResumed = commit.state === 'published';
  let expiredChanges: readonly string[] = [];
  if (!isResumed) {
    const [oldMarker, expired] = await allDone(
      // 1a needs the decision, if the job can have siblings. One that sees this job undecided may still write the marker.
      knownMarker ?? findOldMarker(ctx, queue),
      // 1b needs the decision, because two calls may have made different plans.
      recordChanges(commit),
    );
    expiredChanges = expired;
    // 2 needs 1a, or a sibling's marker could land after the DELETE.
    await removeOldMarkers(commit, oldMarker);
    // 3 is the first to change data. It needs 1b and 2, or a reader would take a half-changed table for a whole one.
    await deleteBlockers(commit);
    // 4 needs 1b and 2 for the same reason. It needs 3, because a disk cannot create a directory where a file is.
    const made = await makeVisible(commit).catch((error: unknown) => yieldToProtection(commit, error));
    if (made !== 'visible') return made === 'stopped' ? made : rollBack(commit, made, oldMarker);
    if (isOrphanedAppend(commit)) {
      await beginRollback(ctx, commit.deciding, 'its driver died during the commit');
      return 'stopped';
    }
  }
  // The marker is signed before 5, so that the PUT of 5 can be the check of its fence.
  const earlyMarker = await signMarkerEarly(commit);
  // 5 writes the outcome `published`. It runs inside the first of 6 to 9a that has work, as the check of its fence.
  // It needs 4, because a daemon that finds this outcome completes no more uploads.
  // 6 needs 5, or a concurrent rollback could delete files that a manifest lists.
  if (!(await switchManifests(commit))) return 'stopped';
  // 7 needs 5, or a rollback would leave neither old nor new data. It needs 6, or a manifest would list deleted files.
  if (!(await deleteReplaced(commit))) return 'stopped';
  // 8 needs 7, which may delete the last object below the destination.
  await createDestination(commit);
  const [seen, processed] = await allDone(
    // 9a needs 7, or a reader that trusts the marker would see old and new rows together.
    writeMarker(commit, isResumed, earlyMarker),
    // 9b needs the decision, or it could abort the winners of another call's plan.
    abortLosers(ctx, job, leniently(ctx.logger, commit.tolerance), sets.uploads, commit.records).catch(
      ignoring(),
    ),
  );
  // If another call wrote an outcome before 5, a rollback may still need the job's records.
  if (commit.state !== 'published') return 'stopped';
  // 9c needs 9b, because the parts of an open upload keep its directory.
  await settleDirectories(commit, processed?.aborted ?? []);
  // 10 needs 7 and 9a, because a rerun that finds the receipt reports success at once.
  if (seen?.value.outcome === 'published') await tellReruns(commit);
  // 11 needs all earlier steps. It closes their fence, and no daemon resumes a job that is done.
  const isDone = await writeDone(commit, seen);
  // 12 needs 11, or a daemon could resume this job without its records, or during the next job's turn.
  // One batch deletes the queue entries together with the first records.
  const first = [...(isDone ? await queue.vacate() : []), ...expiredChanges];
  // If the entries may not be deleted, the next job must not wait for this call's requests.
  removeProcessed(ctx, processed ?? { root: job.root, keys: [], aborted: [] }, first, () =>
    queue.fallQuiet(),
  );
  // A failure of 9b must not make a published job look failed.
  if (isDone && processed === undefined) abortLeftovers(ctx, job, commit.tolerance);
  return isDone ? 'done' : 'stopped';
}

/** A private daemon outlives its driver. The job counts as failed and will be rerun, so it must not add its rows. */
function isOrphanedAppend({ ctx, decision, decidedHere }: Commit): boolean {
  return decidedHere && decision.overwrites + decision.deletions === 0 && hasEnded(ctx, ctx.host?.driver);
}

async function writeDone(commit: Commit, seen: Stored<Outcome> | undefined): Promise<boolean> {
  const { ctx, deciding } = commit;
  if (seen?.value.outcome === 'published') await auditEnd(ctx, deciding, { ...commit, result: 'committed' });
  for (let stored = seen; stored?.value.outcome === 'published'; stored = await deciding.readOutcome()) {
    const done = { outcome: 'done', at: isoNow(ctx.clock) } as const;
    if (await deciding.replaceOutcome(done, stored.etag, inTime(ctx))) return true;
  }
  // The outcome is `done` or missing, so another call has finished the job, and gc may have deleted its state.
  return false;
}

/** Rolls the job back, unless another call has published it first. */
async function rollBack(commit: Commit, failure: Failure, marker: OldMarker): Promise<StepsResult> {
  const { ctx, deciding } = commit;
  if (!(await beginRollback(ctx, deciding, failure.problem))) return 'stopped';
  // The usual cause is an earlier commit, whose table is complete again without this job's files.
  if (failure.rejection === 'outranked') await restoreOldMarker(commit, marker);
  await commit.queue.fallQuiet();
  await finishRollback(ctx, deciding, commit.decision, commit.tolerance);
  const mayBeLeft = isByProtection({ reason: failure.problem });
  return mayBeLeft && !isUndone(await deciding.readState()) ? 'stopped' : failure;
}
