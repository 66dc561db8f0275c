import { CommitterError, isCommitterError } from '../../core/errors.js';
import { jobRefusal, jobStep } from '../../core/job-rules.js';
import { isUndone, type JobState } from '../../core/job-state.js';
import { unreadable } from '../../core/records/codec.js';
import type { CommitDecision } from '../../core/records/decision.js';
import { forbidsOverwrites, type JobRecord } from '../../core/records/job-record.js';
import type { Outcome } from '../../core/records/outcome.js';
import type { Plan } from '../../core/records/plan.js';
import { parentKey } from '../../core/uri.js';
import { abortLosers } from '../cleanup/abort-losers.js';
import { removeProcessed, type Processed } from '../cleanup/processed-records.js';
import { inTime, isoNow, leniently, type AppContext } from '../context.js';
import { hasEnded } from '../queue/liveness.js';
import type { CommitQueue } from '../queue/commit-queue.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Job } from '../records/job.js';
import type { RecordSet } from '../records/record-set.js';
import type { Stored } from '../records/record-store.js';
import { WinnerSets } from '../records/winner-sets.js';
import { allDone } from '../support/map-limit.js';
import type { SendPut } from '../support/fenced-requests.js';
import { createDestination } from './create-destination.js';
import { deleteBlockers } from './delete-blockers.js';
import { deleteReplaced, type KeptDirectory } from './delete-replaced.js';
import { makeVisible, type Failure } from './make-visible.js';
import { switchManifests } from './manifests.js';
import { findOldMarker, removeOldMarkers, restoreOldMarker, type OldMarker } from './old-markers.js';
import { recordChanges } from './record-changes.js';
import { beginRollback, finishRollback, removeOutputs } from './rollback.js';
import { prepareMarker, writeMarker, type PreparedMarker } from './success-marker.js';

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

/**
 * Takes a job from its commit decision to `done`:
 *
 * 1. Write the change record, remove the old success marker and make every file visible.
 * 2. Write the outcome `published`. From here on the job cannot be rolled back.
 * 3. Update the manifests, if the job has any, then delete the replaced objects.
 * 4. Write the success marker and abort the losers' uploads. The aborts may start right after step 1.
 * 5. Write the outcome `done` and delete the task records in the background.
 *
 * Every step is idempotent. Any daemon can resume a job from the state in the store.
 */
export class Publication {
  /** The job attempt that holds the decision and the outcome. It is an earlier attempt if the commit was adopted. */
  readonly #deciding: JobAttempt;
  #known: Known;
  /** The pendingsets for which this call has sent Completes. Some of those requests may still be in flight. */
  #sent: WinnerSets | undefined;
  /**
   * Set if this call has just written the outcome. The marker was signed before that write, so it can be sent without
   * reading the outcome again.
   */
  #outcome: { readonly stored: Stored<Outcome>; readonly sendMarker: SendPut | undefined } | undefined;
  #expiredChanges: readonly string[] = [];
  #losers: Promise<Processed> | undefined;
  #decidingRecord: Promise<JobRecord | undefined> | undefined;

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
    try {
      for (let state = from; ;) {
        const now = jobStep('commitJob', state);
        switch (now.step) {
          case 'publish':
            state = await this.#publish(now.decision);
            break;
          case 'finish':
            state = await this.#finish(now.decision);
            break;
          case 'return the result':
            this.queue.markJobDone();
            if (now.unfinished === undefined) return now.decision;
            throw new CommitterError('FOREIGN_OBJECT', `job ${this.job.token} was ended: ${now.unfinished}`);
          case 'finish the rollback, then reject':
            // Free the plan and the pendingsets, because the rollback reads them again.
            this.#known = { decidedHere: false };
            this.#sent = undefined;
            await this.queue.fallQuiet();
            await finishRollback(this.ctx, this.#deciding, now.decision);
            throw jobRefusal(this.job.token, now);
          case 'JOB_ABORTED':
            if (isUndone(state)) await this.#removeLate();
            throw jobRefusal(this.job.token, now);
          case 'JOB_SUPERSEDED':
            throw jobRefusal(this.job.token, now);
          case 'decide':
            // The caller saw a decision, and a decision is never deleted while its job is unfinished.
            throw unreadable(this.#deciding.layout.decision, 'it no longer exists');
        }
      }
    } finally {
      // Wait for the aborts of losers, so that no request is still in flight after this call returns.
      await this.#losers?.catch(() => undefined);
    }
  }

  /** Runs steps 1 and 2, and returns the resulting state. */
  async #publish(decision: CommitDecision): Promise<JobState> {
    const { ctx, queue } = this;
    await queue.hold();
    let rollsBack = false;
    try {
      const planned = await this.#read(decision, 'publishing');
      if (planned === undefined) return await this.#deciding.readState();
      const isRepeated = this.#sent !== undefined || !this.#known.decidedHere;
      this.#sent = planned.sets;
      const options = (await this.#readJob())?.options;
      const mustFindNothing = options !== undefined && forbidsOverwrites(options);
      const isAppend = options?.conflictMode === 'append';
      const circumstances = { mustFindNothing, isAppend, isRepeated, attributes: options?.attributes };
      const [oldMarker, expiredChanges] = await allDone(
        this.#known.oldMarker ?? findOldMarker(ctx, queue),
        recordChanges(ctx, queue, decision, planned),
      );
      this.#expiredChanges = expiredChanges;
      await removeOldMarkers(ctx, this.#deciding, planned.plan, oldMarker);
      await deleteBlockers(ctx, this.#deciding, planned.plan);
      const made = await makeVisible(ctx, this.#deciding, planned, circumstances);
      rollsBack = made.result === 'failed';
      if (made.result === 'failed')
        return await this.#rollBack(decision, made, () => restoreOldMarker(ctx, queue, planned, oldMarker));
      if (made.result === 'stopped') return await this.#deciding.readState();
      if (this.#isOrphaned(decision)) {
        await beginRollback(ctx, this.#deciding, 'its driver died during the commit');
        return await this.#deciding.readState();
      }

      const marker = this.#endsSoon(planned) ? await this.#prepareEnd(decision, planned) : undefined;
      const outcome = { outcome: 'published', at: isoNow(ctx.clock) } as const;
      const [stored] = await allDone(this.#deciding.createOutcome(outcome), marker?.announced);
      if (stored.status === 'exists') return await this.#deciding.readState();
      this.#outcome = { stored, sendMarker: marker?.send };
      return { state: 'published', decision };
    } catch (error) {
      if (rollsBack && isCommitterError(error, 'FOREIGN_OBJECT')) throw error;
      // These errors also occur if a concurrent rollback has aborted the uploads, or if a faster call has finished the
      // job and deleted its records. The job's current state shows whether that happened.
      const mayHaveMovedOn = isCommitterError(
        error,
        ...(['FOREIGN_OBJECT', 'STORE_ACCESS_DENIED', 'RECORD_UNREADABLE'] as const),
      );
      const state = mayHaveMovedOn ? await this.#deciding.readState() : undefined;
      if (state === undefined || state.state === 'publishing') throw error;
      return state;
    }
  }

  /** Runs steps 3 to 5, and returns the resulting state. */
  async #finish(decision: CommitDecision): Promise<JobState> {
    const { ctx, job, queue } = this;
    await queue.hold();
    const planned = await this.#read(decision, 'published');
    if (planned === undefined) return this.#deciding.readState();
    const { plan, sets } = planned;
    const { decidedHere } = this.#known;
    const record = await this.#readJob();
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
        ? writeMarker(ctx, queue, record, { decision, sets }, this.#outcome)
        : Promise.resolve(this.#outcome?.stored),
      this.#losers ?? this.#abortLosers(planned),
    );
    // Use the cached outcome and losers only once. Another daemon may change the job before this step runs again.
    this.#outcome = undefined;
    this.#losers = undefined;
    const isDone = await this.#writeDone(seen);
    // One batch deletes the queue entries together with the first records.
    const entries = isDone && ctx.options.cleanup ? await queue.vacate() : [];
    removeProcessed(ctx, processed, [...entries, ...this.#expiredChanges]);
    return isDone ? { state: 'done', decision } : this.#deciding.readState();
  }

  /** Replaces the outcome `published` with `done`. Passing `seen` saves a read if the outcome has not changed. */
  async #writeDone(seen: Stored<Outcome> | undefined): Promise<boolean> {
    const { ctx } = this;
    for (let stored = seen ?? (await this.#deciding.readOutcome()); ;) {
      // If the outcome is `done` or missing, another call has finished the job, and gc may have deleted its state.
      if (stored?.value.outcome !== 'published') return false;
      const done = { outcome: 'done', at: isoNow(ctx.clock) } as const;
      if (await this.#deciding.replaceOutcome(done, stored.etag, inTime(ctx))) return true;
      stored = await this.#deciding.readOutcome();
    }
  }

  /**
   * True if no slow step (manifests, deletes or reading records) comes between the outcome and the marker, so step 4
   * can start early. A job attempt that adopted a commit aborts its losers last, because nothing else cleans up the
   * uploads of its rerun tasks.
   */
  #endsSoon({ plan, records }: Planned): boolean {
    if (this.job.record.options.publishManifest === true) return false;
    return plan.deletions.length === 0 && this.#isOwn && records !== undefined;
  }

  /** Starts the parts of step 4 that can run concurrently with step 2. */
  #prepareEnd(decision: CommitDecision, planned: Planned): Promise<PreparedMarker> | undefined {
    const { job, queue } = this;
    this.#losers = this.#abortLosers(planned);
    this.#losers.catch(() => undefined);
    return job.record.options.successMarker
      ? prepareMarker(queue, job.record, { decision, sets: planned.sets }, {})
      : undefined;
  }

  async #abortLosers({ sets, records }: Planned): Promise<Processed> {
    return abortLosers(leniently(this.ctx), this.job, await sets.uploads(), records);
  }

  /** A private daemon outlives its driver. The job counts as failed and will be rerun, so it must not add its rows. */
  #isOrphaned({ overwrites, deletions }: CommitDecision): boolean {
    return (
      this.#known.decidedHere && overwrites + deletions === 0 && hasEnded(this.ctx, this.ctx.host?.driver)
    );
  }

  /** True unless this job attempt adopted the commit of an earlier one. */
  get #isOwn(): boolean {
    return this.#deciding.number === this.job.number;
  }

  /** Returns job.json of the attempt that decided. Its options apply, even if a later attempt adopted the commit. */
  #readJob(): Promise<JobRecord | undefined> {
    return (this.#decidingRecord ??= this.#isOwn
      ? Promise.resolve(this.job.record)
      : this.#deciding.readJob());
  }

  async #rollBack(
    decision: CommitDecision,
    { reason, problem, rejection }: Failure,
    restoreMarker: () => Promise<void>,
  ): Promise<JobState> {
    if (!(await beginRollback(this.ctx, this.#deciding, problem))) return this.#deciding.readState();
    // The usual cause is an earlier commit, whose table is complete again without this job's files.
    if (rejection === 'outranked') await restoreMarker();
    await this.queue.fallQuiet();
    await finishRollback(this.ctx, this.#deciding, decision);
    throw new CommitterError(reason, `job ${this.job.token} was rolled back: ${problem}`);
  }

  /**
   * Deletes the files that this call completed after another call rolled the job back. A large Complete can outlast
   * that call's delayed check (`scheduleRollbackRecheck`), and only this call knows when its requests have ended.
   */
  async #removeLate(): Promise<void> {
    const sets = this.#sent;
    if (sets === undefined) return;
    try {
      await removeOutputs(this.ctx, async (visit) => {
        for await (const set of sets.withUploads()) await visit(set);
      });
    } catch (error) {
      // A very large job reads its pendingsets from the store, and the rollback may have deleted those records.
      if (!isCommitterError(error, 'RECORD_UNREADABLE')) throw error;
    }
  }

  /** Loads the plan and its pendingsets. Returns `undefined` if they are gone because the job has left state `seen`. */
  async #read(decision: CommitDecision, seen: JobState['state']): Promise<Planned | undefined> {
    if (this.#known.planned !== undefined) return this.#known.planned;
    const plan = await this.#deciding.readPlan(decision.plan);
    const sets = plan === undefined ? undefined : await WinnerSets.load(this.ctx, this.job, plan.winners);
    if (plan !== undefined && sets !== undefined) return { plan, sets };
    if ((await this.#deciding.readState()).state !== seen) return undefined;
    throw unreadable(
      this.#deciding.layout.plan(decision.plan),
      'this commit plan, or a record that it lists, is gone',
    );
  }
}
