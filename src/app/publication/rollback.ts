import { isUndone } from '../../core/job/job-state.js';
import { uriOf, type OutputFile, type PendingSet } from '../../core/records/attempt-record.js';
import type { CommitDecision } from '../../core/records/decision.js';
import { causeOf, type RollbackCause } from '../../core/records/outcome.js';
import { formatUri, parentKey } from '../../core/uri.js';
import { isStoreError, type DeleteOptions, type ObjectHead } from '../../ports/object-store.js';
import { revokeUploads } from '../cleanup/abort-uploads.js';
import { removeProcessed, scheduleSecondCleanup, type Processed } from '../cleanup/processed-records.js';
import { abortLosers } from '../cleanup/sweep.js';
import { inTime, isoNow } from '../context.js';
import { recordDamage, recordLoss } from '../damage/record-damage.js';
import { hasRealDirectories } from '../directories/real-directories.js';
import { removeNewDirectories } from '../directories/remove-directories.js';
import { recordUnfinished } from '../history/write-history.js';
import { outwaitRequests, announcingDeletes, outwaitDeletes } from '../turn/late-requests.js';
import { auditEnd } from '../records/audit.js';
import { outputsOf } from '../records/files-of.js';
import { isMadeBy } from '../records/is-made-by.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Job } from '../records/job.js';
import { eachWinner, planIsGone } from '../records/load-records.js';
import { recordRepair } from '../reruns/record-repair.js';
import { mayHoldRowsOf } from '../reruns/remaining-data.js';
import { Fence } from '../turn/fence.js';
import { headOrList } from '../support/heads.js';
import { Limit } from '../support/limit.js';
import { eachLimit } from '../support/map-limit.js';
import { strict, type Tolerance } from '../support/refusals.js';
import type { PublicationContext } from './context.js';
import { hasOverwritten } from './protected-objects.js';

/** Writes the outcome `rollback`. Returns false if the job was published first. */
export async function beginRollback(
  ctx: PublicationContext,
  deciding: JobAttempt,
  reason: string,
  cause: RollbackCause = 'other',
): Promise<boolean> {
  const at = isoNow(ctx.clock);
  const { value } = await deciding.createOutcome({ outcome: 'rollback', reason, cause, at });
  return value.outcome === 'rollback' || value.outcome === 'rolled-back';
}

/** What a rollback found at a final key, and what it did with it. */
export type KeyFate =
  /** The object was the job's own and has been deleted. */
  | 'removed'
  /** The object is the job's own. It is kept, because others may rely on it or it has replaced older data. */
  | 'kept'
  /** The object belongs to another writer or existed before the job. It is kept. */
  | 'foreign'
  /** An object exists, but the store does not show whose it is. It is kept. */
  | 'unreadable'
  | 'absent';

export type ObserveKey = (file: OutputFile, fate: KeyFate) => void;

type EachWinner = (visit: (set: PendingSet) => Promise<void>) => Promise<void>;
type Visit = (file: OutputFile) => Promise<KeyFate>;

/** One call's work on a publication whose outcome is `rollback`. Any daemon can safely repeat it. */
export class Rollback {
  constructor(
    private readonly ctx: PublicationContext,
    private readonly deciding: JobAttempt,
    private readonly tolerance = strict,
    private readonly fence = new Fence(ctx),
    private readonly limit = new Limit(ctx.options.recordConcurrency),
  ) {}

  /**
   * First aborts every upload, so that a daemon that is still publishing cannot complete one. Then deletes
   * the objects that are provably this job's, unless the outcome says to keep them.
   */
  async finish(decision: CommitDecision, observe?: ObserveKey): Promise<void> {
    const { ctx, deciding, tolerance, limit } = this;
    const stored = await deciding.readOutcome();
    if (stored?.value.outcome !== 'rollback') return;
    const winners = await this.winnersOf(decision);
    let unread = decision.files;
    let inlineFiles = 0;
    let lateUploads = 0;
    let filesInDirectories = 0;
    await winners(async (set) => {
      unread -= set.files.length + set.inline.length;
      inlineFiles += set.inline.length;
      lateUploads += set.files.filter((file) => ctx.roots.storeOf(file).capabilities.lateCompletes).length;
      await revokeUploads(ctx, set.files, limit, tolerance);
      for (const file of outputsOf([set])) if (await hasRealDirectories(ctx, file)) filesInDirectories++;
    });
    let keepsFiles = stored.value.keepsFiles === true;
    if (causeOf(stored.value) === 'protection') {
      // A call that is exempt from the protection may have overwritten an object just before the rollback
      // began. Deleting that file would lose the key's data. After the wait, all calls see the same objects.
      await outwaitRequests(ctx, deciding);
      keepsFiles ||= await hasOverwritten(ctx, deciding, decision, tolerance);
    }
    const removedEarly = new Set<string>();
    const removed = new Map<string, number>();
    const count: ObserveKey = (file, fate) => {
      const directory = formatUri({ ...file, key: parentKey(file.key) });
      if (fate === 'removed') removed.set(directory, (removed.get(directory) ?? 0) + 1);
    };
    // Readers should not see the job's files during the wait below. A store with late Completes skips this
    // pass, because its adapter assembles the files itself and may be doing so right now.
    if (inlineFiles > 0 && lateUploads === 0 && !keepsFiles) {
      await this.removeOutputs(winners, (file, fate) => {
        count(file, fate);
        if (observe !== undefined && fate === 'removed') removedEarly.add(uriOf(file));
      });
    }
    // Another daemon may have read the outcome just before the rollback began and may still send these files.
    // Wait until its requests have arrived or their signatures have expired, and then delete what they
    // created.
    if (inlineFiles + lateUploads > 0) await outwaitRequests(ctx, deciding);
    if (!keepsFiles) {
      await this.removeOutputs(winners, (file, fate) => {
        count(file, fate);
        observe?.(file, fate === 'absent' && removedEarly.has(uriOf(file)) ? 'removed' : fate);
      });
      await outwaitDeletes(ctx, deciding);
    } else if (observe !== undefined)
      await this.#visitOutputs(winners, (file) => this.#inspect(file), observe);
    // The files of an unreadable task record stay too.
    const isLeft = (keepsFiles || unread > 0) && (await recordDamage(ctx, deciding, tolerance));
    if (causeOf(stored.value) === 'force') await recordLoss(ctx, deciding, decision);
    // The job publishes nothing, so every upload counts as a loser.
    const processed = await abortLosers(ctx, deciding, tolerance);
    if (filesInDirectories > 0) await removeNewDirectories(ctx, deciding, tolerance);
    const result = isLeft || keepsFiles ? 'left' : 'rolled-back';
    // An overwrite's rerun replaces rows that another program has compacted. An append's would repeat them.
    const mayRemain = async (job: Job): Promise<boolean> =>
      isLeft ||
      unread > 0 ||
      (job.record.options.conflictMode === 'append' && mayHoldRowsOf(ctx, job, decision, tolerance));
    await recordRepair(ctx, deciding, decision, result, mayRemain);
    const end = { result, reason: stored.value.reason, removed } as const;
    await recordUnfinished({ ctx, deciding, decision }, end);
    await auditEnd(ctx, deciding, { ...end, decision });
    const done = { ...stored.value, outcome: 'rolled-back', at: isoNow(ctx.clock) } as const;
    await deciding.replaceOutcome(isLeft ? { ...done, keepsFiles: true } : done, stored, inTime(ctx));
    scheduleRollbackRecheck(ctx, [deciding], processed, tolerance);
  }

  /** Reads the winners again on each pass, because a concurrent commit may hold them all in memory. */
  async winnersOf(decision: CommitDecision): Promise<EachWinner> {
    const { ctx, deciding, tolerance, limit } = this;
    const plan = await deciding.readPlan(decision.plan);
    return async (visit) => {
      if (plan && (await eachWinner(ctx, deciding, plan.winners, tolerance, visit, limit))) return;
      // Records are deleted only after the outcome `rolled-back`, so another call should have written it.
      if ((await deciding.readOutcome())?.value.outcome === 'rollback') throw planIsGone(deciding, decision);
    };
  }

  /** Deletes the objects at the winners' final keys that are provably this job's. */
  removeOutputs(winners: EachWinner, observe: ObserveKey = () => undefined): Promise<void> {
    return announcingDeletes(this.ctx, this.deciding, this.fence, (announce) =>
      this.#visitOutputs(winners, (file) => this.#deleteOwn(file, announce), observe),
    );
  }

  #visitOutputs(winners: EachWinner, visit: Visit, observe: ObserveKey): Promise<void> {
    return winners(async (set) => {
      await eachLimit(outputsOf([set]), this.ctx.options.recordConcurrency, async (file) => {
        observe(file, await this.limit.run(() => visit(file)));
      });
    });
  }

  async #inspect(file: OutputFile): Promise<KeyFate> {
    const found = await headOrList(this.ctx.roots.storeOf(file), file);
    const fate = found?.denial === undefined ? fateOf(found, file) : 'unreadable';
    return fate === 'removed' ? 'kept' : fate;
  }

  /**
   * A daemon may stall here while another one finishes the rollback and a rerun writes the same bytes, which
   * gives the same ETag. So the DELETE is fenced by a HEAD that still finds this job's object, and the other
   * daemon waits until it has arrived or expired ({@link outwaitDeletes}). No daemon waits for the DELETE of
   * an object that a late Complete created after the rollback had ended.
   */
  async #deleteOwn(file: OutputFile, announce: () => Promise<unknown>): Promise<KeyFate> {
    const store = this.ctx.roots.storeOf(file);
    // Check first, because most keys of a rollback do not exist and need no signed DELETE.
    let found = await store.head(file);
    if (fateOf(found, file) !== 'removed') return fateOf(found, file);
    await announce();
    const condition = (): DeleteOptions =>
      store.capabilities.conditionalDelete && found !== undefined ? { ifMatch: found.etag } : {};
    await this.fence.send({
      writes: () => [{ store, delete: file, options: condition() }],
      check: async () => fateOf((found = await store.head(file)), file) === 'removed',
      recover: (error, tries) => {
        // The object was deleted or replaced since the HEAD, or a 409 deleted nothing. Another HEAD tells.
        if (tries < maxDeletes && isStoreError(error, 'not-found', 'precondition-failed', 'conflict'))
          return 'retry';
        throw error;
      },
    });
    return fateOf(found, file);
  }
}

/**
 * Checks the final keys again after a delay. On some stores (s3proxy, versitygw) a Complete that was in
 * flight during the abort creates its object later. The task records are kept until no request can be in
 * flight, so that this check or gc can find such an object.
 *
 * @param undone the job attempts that this call or an earlier one rolled back.
 */
export function scheduleRollbackRecheck(
  ctx: PublicationContext,
  undone: readonly JobAttempt[],
  processed: Processed,
  tolerance: Tolerance,
): void {
  scheduleSecondCleanup(ctx, processed.aborted, async () => {
    for (const deciding of undone) {
      const state = await deciding.readState();
      if (!isUndone(state)) continue;
      const rollback = new Rollback(ctx, deciding, tolerance);
      await rollback.removeOutputs(await rollback.winnersOf(state.decision));
    }
    removeProcessed(ctx, { ...processed, aborted: [] });
  });
}

/** Returns what a rollback does with the object that it found at the file's key. */
function fateOf(found: ObjectHead | undefined, file: OutputFile): KeyFate {
  if (found === undefined) return 'absent';
  return isMadeBy(found, file) ? 'removed' : 'foreign';
}

const maxDeletes = 5;
