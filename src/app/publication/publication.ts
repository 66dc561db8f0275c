import { CommitterError, isCommitterError } from '../../core/errors.js';
import { jobRefusal, jobStep } from '../../core/job/job-rules.js';
import { isUndone, type JobState } from '../../core/job/job-state.js';
import { unreadable } from '../../core/records/codec.js';
import type { CommitDecision } from '../../core/records/decision.js';
import { forbidsOverwrites, type JobRecord } from '../../core/records/job-record.js';
import type { Outcome } from '../../core/records/outcome.js';
import type { Plan } from '../../core/records/plan.js';
import { parentKey } from '../../core/uri.js';
import { removeProcessed } from '../cleanup/processed-records.js';
import { abortLosers } from '../cleanup/sweep.js';
import { inTime, isoNow, leniently, type AppContext } from '../context.js';
import { hasEnded } from '../queue/liveness.js';
import type { CommitQueue } from '../queue/commit-queue.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Job } from '../records/job.js';
import type { RecordSet } from '../records/record-set.js';
import type { Stored } from '../records/record-store.js';
import { WinnerSets } from '../records/winner-sets.js';
import { allDone } from '../support/map-limit.js';
import { createDestination } from './create-destination.js';
import { deleteBlockers } from './delete-blockers.js';
import { deleteReplaced, type KeptDirectory } from './delete-replaced.js';
import { makeVisible, type Failure } from './make-visible.js';
import { switchManifests } from './manifests.js';
import { findOldMarker, removeOldMarkers, restoreOldMarker, type OldMarker } from './old-markers.js';
import { recordChanges } from './record-changes.js';
import { beginRollback, finishRollback, removeOutputs } from './rollback.js';
import { writeMarker } from './success-marker.js';

/** The plan and the pendingsets that a commit decision publishes. */
export interface Planned {
  readonly plan: Plan;
  readonly sets: WinnerSets;
  /** The records whose uploads are all published. Set only if this call chose the winners. */
  readonly records?: RecordSet;
}

/** What the call already knows about the job. The rest is read from the store, for example when resuming a commit. */
export interface Known {
  /** This call has just created the decision, so no earlier call can have published or rolled back anything. */
  readonly decidedHere: boolean;
  readonly planned?: Planned | undefined;
  readonly oldMarker?: OldMarker | undefined;
}

/** What the steps of a publication work with. */
interface Commit extends Planned, Omit<Known, 'planned'> {
  readonly decision: CommitDecision;
  /** job.json of the attempt that decided. Its options apply, even if a later attempt adopted the commit. */
  readonly record: JobRecord | undefined;
}

/** What steps 1 and 2 pass on if the same call finishes the job. */
interface OwnOutcome {
  readonly expiredChanges: readonly string[];
}

/**
 * Takes a job from its commit decision to `done`:
 *
 * 1. Write the change record, remove the old success marker and make every file visible.
 * 2. Write the outcome `published`. From here on the job cannot be rolled back.
 * 3. Update the manifests, if the job has any, then delete the replaced objects.
 * 4. Write the success marker and abort the losers' uploads.
 * 5. Write the outcome `done` and delete the task records in the background.
 *
 * Every step is idempotent. Any daemon can resume a job from the state in the store.
 */
export class Publication {
  /** The job attempt that holds the decision and the outcome. It is an earlier attempt if the commit was adopted. */
  readonly #deciding: JobAttempt;
  #known: Known;

  constructor(
    private readonly ctx: AppContext,
    private readonly job: Job,
    private readonly queue: CommitQueue,
    known: Known = { decidedHere: false },
  ) {
    ({ ctx: this.ctx, job: this.job } = queue.watch(ctx, job));
    this.#deciding = this.job.decidedBy;
    this.#known = known;
  }

  /** @throws CommitterError if the job was aborted, rolled back or superseded, or cannot be published. */
  async run(from: JobState): Promise<CommitDecision> {
    for (let state = from; ;) {
      const now = jobStep('commitJob', state);
      switch (now.step) {
        case 'publish':
        case 'finish':
          state = await this.#advance(now.decision, now.state);
          break;
        case 'return the result':
          this.queue.markJobDone();
          if (now.unfinished === undefined) return now.decision;
          throw new CommitterError('FOREIGN_OBJECT', `job ${this.job.token} was ended: ${now.unfinished}`);
        case 'finish the rollback, then reject':
          await this.queue.fallQuiet();
          await finishRollback(this.ctx, this.#deciding, now.decision);
          throw jobRefusal(this.job.token, now);
        case 'JOB_ABORTED':
        case 'JOB_SUPERSEDED':
          throw jobRefusal(this.job.token, now);
        case 'decide':
          // The caller saw a decision, and a decision is never deleted while its job is unfinished.
          throw unreadable(this.#deciding.layout.decision, 'it no longer exists');
      }
    }
  }

  /** Runs the remaining steps until the job is done or another call changes its state. Returns the new state. */
  async #advance(decision: CommitDecision, from: 'publishing' | 'published'): Promise<JobState> {
    await this.queue.hold();
    const commit = await this.#load(decision).catch((error: unknown) =>
      this.#throwUnlessOvertaken(error, from),
    );
    if (commit === undefined) return this.#deciding.readState();
    if (from === 'published') return this.#finish(commit);
    const own = await this.#publish(commit);
    if (own !== undefined) return this.#finish(commit, own);
    const state = await this.#deciding.readState();
    if (isUndone(state)) await this.#removeLate(commit.sets);
    return state;
  }

  /** Runs steps 1 and 2. Returns `undefined` if the job is being rolled back, or another call has published it. */
  async #publish(commit: Commit): Promise<OwnOutcome | undefined> {
    const { ctx, queue } = this;
    const options = commit.record?.options;
    let rollsBack = false;
    try {
      const [oldMarker, expiredChanges] = await allDone(
        commit.oldMarker ?? findOldMarker(ctx, queue),
        recordChanges(ctx, queue, commit.decision, commit),
      );
      await removeOldMarkers(ctx, this.#deciding, commit.plan, oldMarker);
      await deleteBlockers(ctx, this.#deciding, commit.plan);
      const made = await makeVisible(ctx, this.#deciding, commit, {
        mustFindNothing: options !== undefined && forbidsOverwrites(options),
        isAppend: options?.conflictMode === 'append',
        isRepeated: !commit.decidedHere,
        attributes: options?.attributes,
      });
      rollsBack = made.result === 'failed';
      if (made.result === 'failed') await this.#rollBack(commit, made, oldMarker);
      if (made.result !== 'visible') return undefined;
      if (this.#isOrphaned(commit)) {
        await beginRollback(ctx, this.#deciding, 'its driver died during the commit');
        return undefined;
      }
      const outcome = { outcome: 'published', at: isoNow(ctx.clock) } as const;
      const { status } = await this.#deciding.createOutcome(outcome);
      return status === 'created' ? { expiredChanges } : undefined;
    } catch (error) {
      if (rollsBack && isCommitterError(error, 'FOREIGN_OBJECT')) throw error;
      return this.#throwUnlessOvertaken(error, 'publishing');
    }
  }

  /** Runs steps 3 to 5, and returns the resulting state. */
  async #finish(commit: Commit, own?: OwnOutcome): Promise<JobState> {
    const { ctx, job, queue } = this;
    const { decision, plan, sets, record, decidedHere } = commit;
    if (record?.options.publishManifest === true && !(await switchManifests(ctx, job, plan)))
      return this.#deciding.readState();
    // With replaceHidden the plan lists every directory to remove, so a disk removes none on its own.
    const keepDirectory: KeptDirectory = ({ key }) =>
      record?.options.replaceHidden === true ? parentKey(key) : job.destination.key;
    if (!(await deleteReplaced(ctx, this.#deciding, plan.deletions, { decidedHere, keepDirectory })))
      return this.#deciding.readState();
    if (record?.options.createDestination === true && !record.options.successMarker)
      await createDestination(ctx, job, sets);

    const [seen, processed] = await allDone(
      record?.options.successMarker === true
        ? writeMarker(ctx, queue, record, commit, own === undefined)
        : this.#deciding.readOutcome(),
      abortLosers(leniently(ctx), job, sets.uploads, commit.records),
    );
    const isDone = await this.#writeDone(seen);
    // One batch deletes the queue entries together with the first records.
    const entries = isDone && ctx.options.cleanup ? await queue.vacate() : [];
    removeProcessed(ctx, processed, [...entries, ...(own?.expiredChanges ?? [])]);
    return isDone ? { state: 'done', decision } : this.#deciding.readState();
  }

  /** Replaces the outcome `published` with `done`. */
  async #writeDone(seen: Stored<Outcome> | undefined): Promise<boolean> {
    const { ctx } = this;
    for (let stored = seen; ;) {
      // If the outcome is `done` or missing, another call has finished the job, and gc may have deleted its state.
      if (stored?.value.outcome !== 'published') return false;
      const done = { outcome: 'done', at: isoNow(ctx.clock) } as const;
      if (await this.#deciding.replaceOutcome(done, stored.etag, inTime(ctx))) return true;
      stored = await this.#deciding.readOutcome();
    }
  }

  /** A private daemon outlives its driver. The job counts as failed and will be rerun, so it must not add its rows. */
  #isOrphaned({ decidedHere, decision: { overwrites, deletions } }: Commit): boolean {
    return decidedHere && overwrites + deletions === 0 && hasEnded(this.ctx, this.ctx.host?.driver);
  }

  /** Throws the failure after the rollback. Returns only if another call has published the job first. */
  async #rollBack(commit: Commit, { reason, problem, rejection }: Failure, marker: OldMarker): Promise<void> {
    if (!(await beginRollback(this.ctx, this.#deciding, problem))) return;
    // The usual cause is an earlier commit, whose table is complete again without this job's files.
    if (rejection === 'outranked') await restoreOldMarker(this.ctx, this.queue, commit, marker);
    await this.queue.fallQuiet();
    await finishRollback(this.ctx, this.#deciding, commit.decision);
    throw new CommitterError(reason, `job ${this.job.token} was rolled back: ${problem}`);
  }

  /**
   * Deletes the files that this call completed after another call rolled the job back. A large Complete can outlast
   * that call's delayed check (`scheduleRollbackRecheck`), and only this call knows when its requests have ended.
   */
  async #removeLate(sets: WinnerSets): Promise<void> {
    try {
      await removeOutputs(this.ctx, async (visit) => {
        for await (const set of sets.withUploads()) await visit(set);
      });
    } catch (error) {
      // A very large job reads its pendingsets from the store, and the rollback may have deleted those records.
      if (!isCommitterError(error, 'RECORD_UNREADABLE')) throw error;
    }
  }

  async #load(decision: CommitDecision): Promise<Commit> {
    const { planned = await this.#readPlanned(decision), ...known } = this.#known;
    // A second pass means that another call works on the job too, so that pass reads everything from the store.
    this.#known = { decidedHere: false };
    const record = this.#deciding === this.job ? this.job.record : await this.#deciding.readJob();
    return { ...known, ...planned, decision, record };
  }

  async #readPlanned(decision: CommitDecision): Promise<Planned> {
    const plan = await this.#deciding.readPlan(decision.plan);
    const sets = plan === undefined ? undefined : await WinnerSets.load(this.ctx, this.job, plan.winners);
    if (plan !== undefined && sets !== undefined) return { plan, sets };
    throw unreadable(
      this.#deciding.layout.plan(decision.plan),
      'this commit plan, or a record that it lists, is gone',
    );
  }

  /**
   * Some errors also occur if a concurrent rollback has aborted the uploads, or if a faster call has finished the job
   * and deleted its records. The job has then left the state `from`.
   */
  async #throwUnlessOvertaken(error: unknown, from: JobState['state']): Promise<undefined> {
    if (!isCommitterError(error, 'FOREIGN_OBJECT', 'STORE_ACCESS_DENIED', 'RECORD_UNREADABLE')) throw error;
    if ((await this.#deciding.readState()).state === from) throw error;
  }
}
