import { CommitterError } from '../../core/errors.js';
import type { Deletion, DeletionList } from '../../core/records/plan.js';
import { formatUri } from '../../core/uri.js';
import { isStoreError, type ObjectHead, type StoreError } from '../../ports/object-store.js';
import type { AppContext } from '../context.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { isTooLate, signDelete } from '../support/fenced-requests.js';
import { sameEtag } from '../records/record-set.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';
import { deleteInBatches, filesPerRound } from './delete-in-batches.js';

/** Single deletes per outcome check. A group must be small enough to send before its signatures expire. */
const groupSize = 128;
/** The number of groups in flight. */
const groupConcurrency = 4;
const maxConflicts = 5;

/** The key of the directory that a disk must keep when this file is deleted. */
export type KeptDirectory = (file: Deletion) => string;

/**
 * Deletes the objects that the job replaces, once the new files are visible. Any daemon can safely repeat this.
 *
 * A daemon may stall here while another daemon finishes the job and a later job writes the same keys, perhaps with
 * identical bytes. To protect those files, each DELETE is signed first and is sent only if the job is still `published`
 * after that. The signature of a stalled daemon expires.
 *
 * @param decidedHere true if this call has just made the decision. Otherwise the plan may be old, so timestamps are
 *   compared too, to detect an object that was rewritten with identical bytes.
 * @returns false if another call has finished the job.
 */
export async function deleteReplaced(
  ctx: AppContext,
  deciding: JobAttempt,
  deletions: DeletionList,
  { decidedHere, keepDirectory }: { readonly decidedHere: boolean; readonly keepDirectory: KeptDirectory },
): Promise<boolean> {
  if (deletions.length === 0) return true;
  const decidedMs = decidedHere ? Infinity : await deciding.decidedMs();
  if (decidedMs === undefined) return false;
  const { completeConcurrency, commitRateBesideCalls } = ctx.options;
  // A batch cannot compare timestamps or keep a steady rate. It gains nothing if all single deletes can run at once.
  const triesBatches =
    decidedHere && commitRateBesideCalls === undefined && deletions.length > completeConcurrency;
  let isStillPublished = true;
  async function* groupsToDelete(phase: Iterable<Deletion>): AsyncGenerator<readonly Deletion[]> {
    for (const round of groupsOf(phase, filesPerRound)) {
      const isBatched = triesBatches && !round.some(isDirectory);
      const left = isBatched ? await deleteInBatches(ctx, deciding, round) : round;
      if (left === undefined) isStillPublished = false;
      for (const group of groupsOf(left ?? [], groupSize)) if (isStillPublished) yield group;
      if (!isStillPublished) return;
    }
  }
  for (const phase of phasesOf(deletions)) {
    await eachLimit(groupsToDelete(phase), groupConcurrency, async (group) => {
      if (!(await deleteEach(ctx, deciding, group, decidedMs, keepDirectory))) isStillPublished = false;
    });
  }
  return isStillPublished;
}

function isDirectory({ key }: Deletion): boolean {
  return key.endsWith('/');
}

/** First all files, then the directories level by level from the deepest, so that each is empty when its turn comes. */
function* phasesOf(deletions: DeletionList): Generator<Iterable<Deletion>> {
  const levels = new Map<number, Deletion[]>();
  function* files(): Generator<Deletion> {
    for (const deletion of deletions) {
      if (isDirectory(deletion)) {
        const depth = deletion.key.split('/').length;
        if (levels.get(depth)?.push(deletion) === undefined) levels.set(depth, [deletion]);
      } else yield deletion;
    }
  }
  // The caller has read all files, and so filled `levels`, before it asks for the next phase.
  yield files();
  for (const [, level] of [...levels].sort(([a], [b]) => b - a)) yield level;
}

function* groupsOf(deletions: Iterable<Deletion>, size: number): Generator<readonly Deletion[]> {
  let group: Deletion[] = [];
  for (const deletion of deletions) {
    group.push(deletion);
    if (group.length < size) continue;
    yield group;
    group = [];
  }
  if (group.length > 0) yield group;
}

/** @returns false if another call has finished the job. */
async function deleteEach(
  ctx: AppContext,
  deciding: JobAttempt,
  group: readonly Deletion[],
  decidedMs: number,
  keepDirectory: KeptDirectory,
): Promise<boolean> {
  const { completeConcurrency } = ctx.options;
  let todo = group.map((deletion) => ({ deletion, refusals: 0, isConditionRefused: false }));
  for (let tries = 1; todo.length > 0; tries++) {
    const signed = await mapLimit(todo, completeConcurrency, async (entry) => {
      const { deletion, isConditionRefused } = entry;
      const store = ctx.roots.storeOf(deletion);
      // A directory has no content to compare. Its ETag on a disk changes whenever a file in it is deleted.
      const conditionalDelete =
        store.capabilities.conditionalDelete && !isDirectory(deletion) && !isConditionRefused;
      const send = await signDelete(store, deletion, {
        keepDirectory: keepDirectory(deletion),
        ...(conditionalDelete && { ifMatch: deletion.etag }),
      });
      // A conditional DELETE compares only the ETag. A HEAD is needed to compare timestamps, and on a retry, because
      // the effect of a 409 is unknown.
      return {
        entry,
        send,
        needsHead: !isDirectory(deletion) && (!conditionalDelete || decidedMs !== Infinity || tries > 1),
      };
    });
    if ((await deciding.readOutcome())?.value.outcome !== 'published') return false;
    const left: typeof todo = [];
    const remove = async ({ entry, send, needsHead }: (typeof signed)[number]): Promise<void> => {
      const { deletion, refusals } = entry;
      if (needsHead && !(await isUnchanged(ctx, deletion, decidedMs))) return;
      try {
        await send();
      } catch (error) {
        if (isStoreError(error, 'not-found')) return;
        // A 412 does not prove that the object changed: Swift refuses the right ETag of a multipart object. The next round
        // checks the object with a HEAD, and deletes it without a condition if it is unchanged.
        if (isStoreError(error, 'precondition-failed') && !entry.isConditionRefused) {
          left.push({ ...entry, isConditionRefused: true });
          return;
        }
        // Retry after a 409, which may have deleted nothing. An old file that remains would duplicate rows.
        const isTransient = isStoreError(error, 'conflict') && tries - refusals < maxConflicts;
        if (isTransient || isTooLate(error, refusals + 1)) {
          left.push({ ...entry, refusals: isTransient ? refusals : refusals + 1 });
        } else if (mayStay(deletion, error)) {
          const fields = { job: deciding.token, directory: formatUri(deletion), error: error.message };
          ctx.logger.warn('could not remove an empty directory that the job replaced', fields);
        } else throw isRefusal(error) ? undeletable(deciding, deletion, error) : error;
      }
    };
    await eachLimit(ctx.throttle.paced(signed), completeConcurrency, remove);
    todo = left;
  }
  return true;
}

/** An empty directory holds no rows. But while a `_spark_metadata` directory exists, Spark reads none of the new files. */
function mayStay(deletion: Deletion, error: unknown): error is StoreError {
  const isHarmless = isDirectory(deletion) && !deletion.key.includes('/_spark_metadata/');
  return (
    isHarmless && isStoreError(error, 'access-denied', 'immutable', 'invalid', 'unsupported', 'conflict')
  );
}

function isRefusal(error: unknown): error is StoreError {
  return isStoreError(error, 'access-denied', 'immutable');
}

/** The error for a replaced file that cannot be deleted. Readers see its rows in addition to the new ones. */
function undeletable(
  { token }: JobAttempt,
  { scheme, bucket, key }: Deletion,
  cause: StoreError,
): CommitterError {
  return new CommitterError(
    'STORE_ACCESS_DENIED',
    `job ${token} has published its files, but the store refuses to delete the replaced file ${formatUri({ scheme, bucket, key })}: ${cause.message}. Readers see both old and new data until that file is deleted`,
    { cause },
  );
}

/**
 * True if the object is still the one in the plan. If another writer has changed it, it is kept.
 *
 * A rewrite with identical bytes shows only in Last-Modified. Some stores set that to the end of an upload and S3 sets
 * it to the start, so it is compared both with the decision's time and with the time in the plan.
 */
async function isUnchanged(ctx: AppContext, deletion: Deletion, decidedMs: number): Promise<boolean> {
  const found = await ctx.roots.storeOf(deletion).head(deletion);
  if (found === undefined) return false;
  if (isAsPlanned(found, deletion, decidedMs)) return true;
  ctx.logger.warn('kept an object that another writer changed after the overwrite was planned', {
    object: formatUri(deletion),
  });
  return false;
}

export function isAsPlanned(found: ObjectHead, deletion: Deletion, decidedMs: number): boolean {
  return sameEtag(found.etag, deletion.etag) && !isRewritten(found, deletion, decidedMs);
}

function isRewritten({ lastModifiedMs }: ObjectHead, planned: Deletion, decidedMs: number): boolean {
  if (decidedMs === Infinity) return false;
  if (planned.lastModifiedMs === undefined) return lastModifiedMs > decidedMs;
  // If the staging root is on another store, its clock may date the decision before an object that the plan lists.
  const latestMs = Math.max(decidedMs, planned.lastModifiedMs);
  // A HEAD has whole seconds, a listing may have fractions.
  return lastModifiedMs > latestMs || Math.abs(lastModifiedMs - planned.lastModifiedMs) >= 1_000;
}
