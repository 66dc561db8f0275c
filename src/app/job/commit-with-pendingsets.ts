import { CommitterError } from '../../core/errors.js';
import { readOf, type Read } from '../../core/job/stale-read.js';
import { sha256Hex } from '../../core/records/canonical-json.js';
import type { TaskAttempt, TaskName } from '../../core/ids.js';
import { refuseTwoOfOneTask } from '../../core/task/winners.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { DriverPendingset } from '../task-records/claims.js';
import { openSubmitted } from '../task-records/driver-records.js';
import { checkSubmission } from '../task-records/modes.js';
import { commitSetUpJob, type CommitHeader, type CommitJobResult } from './commit-job.js';
import { heldBytesOf } from '../records/files-of.js';
import type { Job } from '../records/job.js';
import type { JobContext } from './context.js';

const maxPendingsets = 1_000_000;

/** One CommitJobWithPendingsets: pendingsets are added in batches, and nothing is written before {@link commit}. */
export class CommitWithPendingsets {
  readonly #submitted: DriverPendingset[] = [];
  readonly #byTask = new Map<TaskName, TaskAttempt>();
  #heldBytes = 0;

  private constructor(
    private readonly ctx: JobContext,
    private readonly job: Job,
    private readonly count: number,
    private readonly read: Read | undefined,
    private readonly hasNoRows: boolean | undefined,
  ) {}

  static async begin(
    ctx: JobContext,
    input: CommitHeader,
    principal: string,
  ): Promise<CommitWithPendingsets> {
    const { pendingsetCount: count } = input;
    if (!Number.isSafeInteger(count) || count < 0) {
      throw new CommitterError(
        'INVALID_FIELD',
        `pendingset_count must be a non-negative integer; got ${count}`,
      );
    }
    if (count > maxPendingsets) {
      throw new CommitterError(
        'LIMIT_EXCEEDED',
        `a driver can submit at most ${maxPendingsets} pendingsets (task records); got ${count}. Set commitbridge.task-records to client`,
      );
    }
    const read = readOf(input.readAge, ctx.clock.monotonicMs());
    const job = await ctx.jobs.find(input.job, principal);
    checkSubmission(job);
    return new CommitWithPendingsets(ctx, job, count, read, input.hasNoRows);
  }

  /** @throws CommitterError FORGED_HANDLE */
  add(pendingsets: readonly Uint8Array[]): void {
    for (const sealed of pendingsets) {
      const opened = openSubmitted(this.job, sealed);
      const { attempt, set } = opened;
      // Reject duplicates immediately, so that a client cannot fill the memory by resending one pendingset.
      const earlier = this.#byTask.get(attempt.task);
      if (earlier !== undefined) refuseTwoOfOneTask([earlier, attempt], 'the driver submitted');
      this.#byTask.set(attempt.task, attempt);
      if (set !== undefined) this.#heldBytes += heldBytesOf(set);
      this.#submitted.push(
        this.#heldBytes <= this.ctx.options.heldBytes ? opened : { ...opened, set: undefined },
      );
    }
    if (this.#submitted.length > this.count) this.#refuseCount();
  }

  commit(cancelled?: CallSignal): Promise<CommitJobResult> {
    const { ctx, job, read, hasNoRows } = this;
    const submitted = this.#submitted;
    if (submitted.length !== this.count) this.#refuseCount();
    // Sort by task, so that a retry writes identical claims.
    submitted.sort((a, b) => (a.attempt.task < b.attempt.task ? -1 : 1));
    const digests = submitted.map(({ record }) => sha256Hex(record)).join('');
    return ctx.commits.callers.attend(job.token, cancelled, () =>
      ctx.singleFlight.run(`commit ${job.name} ${sha256Hex(digests)}`, () =>
        commitSetUpJob(ctx, job, { submitted, read, hasNoRows }),
      ),
    );
  }

  /** A cancelled stream can look like one that ended normally. Only the count shows that pendingsets are missing. */
  #refuseCount(): never {
    throw new CommitterError(
      'INVALID_FIELD',
      `pendingset_count is ${this.count}, but the daemon received ${this.#submitted.length} pendingsets. Nothing was committed`,
    );
  }
}
