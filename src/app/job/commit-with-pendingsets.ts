import { CommitterError, msg } from '../../core/errors.js';
import type { TaskAttempt, TaskName } from '../../core/ids.js';
import { refuseTwoOfOneTask } from '../../core/task/winners.js';
import { inHadoop } from '../../core/text/advice.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { DriverPendingset } from '../task-records/claims.js';
import { openSubmitted } from '../task-records/driver-records.js';
import { checkSubmission } from '../task-records/modes.js';
import { checkCommit } from './check-commit.js';
import {
  beginCommit,
  commitWinners,
  type Begun,
  type CommitHeader,
  type CommitJobResult,
} from './commit-job.js';
import { heldBytesOf } from '../records/files-of.js';
import type { JobContext } from './context.js';

const maxPendingsets = 1_000_000;

/** One CommitJobWithPendingsets. Pendingsets arrive in batches. Adding them writes nothing to the store. */
export class CommitWithPendingsets {
  readonly #submitted: DriverPendingset[] = [];
  readonly #byTask = new Map<TaskName, TaskAttempt>();
  #heldBytes = 0;

  private constructor(
    private readonly begun: Begun,
    private readonly count: number,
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
        msg`a driver can submit at most ${maxPendingsets} pendingsets (task records); got ${count}. Use TASK_RECORDS_CLIENT${inHadoop.clientRecords}`,
      );
    }
    const begun = await beginCommit(ctx, input, principal);
    checkSubmission(begun.job);
    return new CommitWithPendingsets(begun, count);
  }

  /** @throws CommitterError FORGED_HANDLE */
  add(pendingsets: readonly Uint8Array[]): void {
    for (const sealed of pendingsets) {
      const opened = openSubmitted(this.begun.job, sealed);
      const { attempt, set } = opened;
      // Reject duplicates immediately, so that a client cannot fill the memory by resending one pendingset.
      const earlier = this.#byTask.get(attempt.task);
      if (earlier !== undefined) refuseTwoOfOneTask([earlier, attempt], 'the driver submitted');
      this.#byTask.set(attempt.task, attempt);
      if (set !== undefined) this.#heldBytes += heldBytesOf(set);
      this.#submitted.push(
        this.#heldBytes <= this.begun.ctx.options.heldBytes ? opened : { ...opened, set: undefined },
      );
    }
    if (this.#submitted.length > this.count) this.#refuseCount();
  }

  commit(cancelled?: CallSignal): Promise<CommitJobResult> {
    return commitWinners(this.begun, { submitted: this.#all() }, cancelled);
  }

  check(): Promise<string[]> {
    return checkCommit(this.begun, { submitted: this.#all() });
  }

  #all(): DriverPendingset[] {
    const submitted = this.#submitted;
    if (submitted.length !== this.count) this.#refuseCount();
    // Sort by task, so that a retry writes identical claims.
    return submitted.sort((a, b) => (a.attempt.task < b.attempt.task ? -1 : 1));
  }

  /** A cancelled stream can look like a normal end. Only the count shows that pendingsets are missing. */
  #refuseCount(): never {
    throw new CommitterError(
      'INVALID_FIELD',
      `pendingset_count is ${this.count}, but the daemon received ${this.#submitted.length} pendingsets. Nothing was committed`,
    );
  }
}
