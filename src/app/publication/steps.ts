import { isUndone } from '../../core/job/job-state.js';
import type { Outcome } from '../../core/records/outcome.js';
import { render } from '../../core/text/message.js';
import { removeProcessed } from '../cleanup/processed-records.js';
import { abortLeftovers, abortLosers } from '../cleanup/sweep.js';
import { inTime, isoNow } from '../context.js';
import { recordCommitted } from '../history/write-history.js';
import { hasEnded } from '../turn/liveness.js';
import { auditEnd } from '../records/audit.js';
import type { Stored } from '../records/record-store.js';
import { allDone } from '../support/map-limit.js';
import { leniently } from '../support/refusals.js';
import { ignoring } from '../support/store-errors.js';
import { checksEarly, isShortCommit, type Commit } from './commit.js';
import { connectForCommit } from './connect-ahead.js';
import { createDestination, keepEmptiedPartitions } from './create-destination.js';
import { deleteBlockers, deleteReplaced } from './delete-replaced.js';
import { settleDirectories } from './emptied-directories.js';
import { makeVisible, type Failure } from './make-visible.js';
import { switchManifests } from './manifests.js';
import { removeOldMarkers, restoreOldMarker, settleOldMarker, type OldMarker } from './old-markers.js';
import { refusalIn, yieldToRefusal } from './protected-objects.js';
import { recordChanges } from './record-changes.js';
import { beginRollback, Rollback } from './rollback.js';
import { announceMarkerEarly, signMarkerEarly, writeMarker, type EarlyMarker } from './success-marker.js';
import { tellReruns } from './tell-reruns.js';

/** `stopped` means that the job's state has changed and must be read again. A failure is rolled back. */
export type StepsResult = 'done' | 'stopped' | Failure;

/**
 * Takes a job from its decision to `done`. Every step is idempotent, so any daemon can resume the job, even
 * while another one is still running. docs/internals/protocol.md lists the steps under the same names.
 *
 * The steps up to the decision are in `decide` (decision/decide.ts). They are separate because a job that
 * waits in the queue may have to run this function for a dead job. The job holds its turn until
 * removeProcessed.
 */
export async function runSteps(commit: Commit, knownMarker: OldMarker | undefined): Promise<StepsResult> {
  const { ctx, published } = commit;
  if (published.isReached) return finish(commit, []);
  const {
    made,
    oldMarker,
    newMarker,
    expiredChanges = [],
  } = await beginPublishing(commit, knownMarker).catch((error: unknown) => beginAgain(commit, error));
  if (made !== 'visible') return made === 'stopped' ? made : rollBack(commit, made, oldMarker);
  if (isOrphanedAppend(commit)) {
    await beginRollback(ctx, commit.deciding, 'its driver died during the commit');
    return 'stopped';
  }
  // `finish` signs its first writes before this PUT, which then serves as their check. That saves a round.
  const finishing = finish(commit, expiredChanges, newMarker);
  if ((await Promise.race([published.firstWaiter, finishing])) !== 'waiting') return finishing;
  // The point of no return. After makeVisible, because a daemon that finds this outcome completes nothing.
  await published.write(isoNow(ctx.clock));
  return finishing;
}

interface Begun {
  readonly made: 'visible' | 'stopped' | Failure;
  readonly oldMarker?: OldMarker;
  readonly newMarker?: EarlyMarker | undefined;
  readonly expiredChanges?: readonly string[];
}

/** The steps that a rollback can undo, as long as they have overwritten nothing. */
async function beginPublishing(commit: Commit, knownMarker: OldMarker | undefined): Promise<Begun> {
  const { ctx, turn } = commit;
  turn.progress.begin('publishing', commit.decision.files);
  const prepared = allDone(
    // After the decision, because a sibling that sees this job undecided may still write the marker.
    settleOldMarker(ctx, turn, knownMarker),
    // After the decision, because two calls may have made different plans.
    recordChanges(commit),
    // Before the first change that a reader can see, or the handshakes would lengthen the commit window.
    connectForCommit(commit),
  );
  if (!checksEarly(commit)) await prepared;
  const clear = async (): Promise<boolean> => {
    // After settleOldMarker, or a sibling's marker could land after the DELETE.
    const isRunning = await removeOldMarkers(commit, knownMarker ?? (await prepared)[0], prepared);
    turn.progress.window.mark();
    // After recordChanges and removeOldMarkers, or a reader would mistake half a table for a whole one.
    await deleteBlockers(commit);
    return isRunning;
  };
  const cleared = clear();
  const publish = async (): Promise<Begun['made']> => {
    if (!isShortCommit(commit)) await cleared;
    // After deleteBlockers, because a disk cannot create a directory where a file is.
    const made = await makeVisible(commit, cleared);
    turn.progress.window.mark();
    return made;
  };
  const [[oldMarker, expiredChanges], newMarker, made] = await allDone(
    prepared,
    // After settleOldMarker, or two jobs could each wait for the other's marker.
    cleared.then(() => announceMarkerEarly(commit)),
    publish(),
  );
  return { made, oldMarker, newMarker, expiredChanges };
}

/** A refusal rolls the job back only if it is repeated, because that discards the work of all its tasks. */
async function beginAgain(commit: Commit, error: unknown): Promise<Begun> {
  if (commit.plan.overwrites.length === 0 || refusalIn(error) === undefined) throw error;
  return beginPublishing({ ...commit, decidedHere: false }, undefined).catch(async (again: unknown) => ({
    made: await yieldToRefusal(commit, again),
  }));
}

/** These steps change nothing until the job is published. Otherwise a rollback could leave no data. */
async function finish(
  commit: Commit,
  expiredChanges: readonly string[],
  announced?: EarlyMarker,
): Promise<StepsResult> {
  const { ctx, turn, job, sets, tolerance, published } = commit;
  const isResumed = published.isReached;
  const earlyMarker = announced ?? (await signMarkerEarly(commit));
  if (!(await switchManifests(commit))) return 'stopped';
  // Before deleteReplaced, or a reader could find no directory for a partition of its catalog.
  await keepEmptiedPartitions(commit);
  // After switchManifests, or a manifest would list deleted files.
  if (!(await deleteReplaced(commit))) return 'stopped';
  if (commit.plan.deletions.length > 0) turn.progress.window.mark();
  turn.progress.begin('finishing');
  // After deleteReplaced, which may delete the last object below the destination.
  await createDestination(commit);
  const [seen, processed] = await allDone(
    // After deleteReplaced, or a reader that trusts the marker would see old and new rows together.
    writeMarker(commit, isResumed, earlyMarker),
    // After the decision, or it could abort the winners of another call's plan.
    abortLosers(ctx, job, leniently(ctx.logger, tolerance), sets.uploads, commit.records).catch(ignoring()),
    // After deleteReplaced, because that may keep a file. Before writeDone, or a crash loses the record.
    recordCommitted(commit),
  );
  // If another call wrote an outcome first, a rollback may still need the job's records.
  if (!published.isReached) return 'stopped';
  // After abortLosers, because the parts of an open upload keep its directory.
  await settleDirectories(commit, processed?.aborted ?? []);
  // After deleteReplaced and writeMarker, because a rerun that finds the receipt reports success at once.
  if (seen?.value.outcome === 'published') await tellReruns(commit);
  // After all other changes. Their checks fail from now on, and no daemon resumes a job that is done.
  const isDone = await writeDone(commit, seen);
  // Only one call writes that outcome, so a retry or a repair counts nothing twice.
  const emptied = commit.decision.changes?.emptiedPartitions ?? 0;
  if (isDone) ctx.metrics.count('commitbridge_emptied_partitions_total', {}, emptied);
  // After writeDone, or a daemon could resume this job without its records, or during the next job's turn.
  const cleanUp = (entries: readonly string[]): void => {
    const records = processed ?? { root: job.root, keys: [], aborted: [] };
    // If the entries may not be deleted, the next job must not wait for this call's requests.
    removeProcessed(ctx, records, [...entries, ...expiredChanges], () => turn.leave('stopped'));
  };
  if (isDone) turn.markJobDone(cleanUp);
  else cleanUp([]);
  // A failure of abortLosers must not make a published job look failed.
  if (isDone && processed === undefined) abortLeftovers(ctx, job, tolerance);
  return isDone ? 'done' : 'stopped';
}

/** A private daemon outlives its driver. The failed job will be rerun, so it must not add its rows. */
function isOrphanedAppend({ ctx, decision, decidedHere }: Commit): boolean {
  return decidedHere && decision.overwrites + decision.deletions === 0 && hasEnded(ctx, ctx.host?.driver);
}

async function writeDone(commit: Commit, seen: Stored<Outcome> | undefined): Promise<boolean> {
  const { ctx, deciding } = commit;
  if (seen?.value.outcome === 'published') await auditEnd(ctx, deciding, { ...commit, result: 'committed' });
  for (let stored = seen; stored?.value.outcome === 'published'; stored = await deciding.readOutcome()) {
    const done = { outcome: 'done', at: isoNow(ctx.clock) } as const;
    if (await deciding.replaceOutcome(done, stored, inTime(ctx))) return true;
  }
  // The outcome is `done` or missing, so another call has finished the job, and gc may have purged it.
  return false;
}

/** Rolls the job back, unless another call has published it first. */
async function rollBack(commit: Commit, failure: Failure, marker?: OldMarker): Promise<StepsResult> {
  const { ctx, deciding } = commit;
  if (!(await beginRollback(ctx, deciding, render(failure.problem), failure.cause))) return 'stopped';
  commit.turn.progress.begin('rolling-back');
  // The usual cause is an earlier commit, whose table is complete again without this job's files.
  if (failure.rejection === 'outranked' && marker !== undefined) await restoreOldMarker(commit, marker);
  await commit.turn.leave('stopped');
  await new Rollback(ctx, deciding, commit.tolerance, commit.fence).finish(commit.decision);
  return failure.cause === 'protection' && !isUndone(await deciding.readState()) ? 'stopped' : failure;
}
