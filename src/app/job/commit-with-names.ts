import { CommitterError } from '../../core/errors.js';
import type { TaskAttempt } from '../../core/ids.js';
import { readOf, type Read } from '../../core/job/stale-read.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { Job } from '../records/job.js';
import { PackedList } from '../../core/collections/packed-list.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { commitWinners, type CommitHeader, type CommitJobResult } from './commit-job.js';
import type { JobContext } from './context.js';

const maxAttempts = 10_000_000;

/** One CommitJob whose exact winners arrive in batches. Nothing is written before {@link commit}. */
export class CommitWithNames {
  readonly #winners = new PackedList<TaskAttempt>();

  private constructor(
    private readonly ctx: JobContext,
    private readonly job: Job,
    private readonly count: number,
    private readonly read: Read | undefined,
    private readonly hasNoRows: boolean | undefined,
  ) {}

  static async begin(ctx: JobContext, input: CommitHeader, principal: string): Promise<CommitWithNames> {
    const { pendingsetCount: count } = input;
    if (!(count <= maxAttempts)) {
      throw new CommitterError(
        'LIMIT_EXCEEDED',
        `a driver can name at most ${maxAttempts} task attempts; got ${count}. Write with fewer tasks`,
      );
    }
    const read = readOf(input.readAge, ctx.clock.monotonicMs());
    return new CommitWithNames(ctx, await ctx.jobs.find(input.job, principal), count, read, input.hasNoRows);
  }

  add(attempts: readonly AttemptRef[]): void {
    for (const attempt of attempts) this.#winners.add(parseAttempt(attempt));
    if (this.#winners.length > this.count) this.#refuseCount();
  }

  commit(cancelled?: CallSignal): Promise<CommitJobResult> {
    if (this.#winners.length !== this.count) this.#refuseCount();
    const { ctx, job, read, hasNoRows } = this;
    return commitWinners(ctx, job, { exact: this.#winners, read, hasNoRows }, cancelled);
  }

  #refuseCount(): never {
    throw new CommitterError(
      'INVALID_FIELD',
      `the header announces ${this.count} task attempts, but the stream has ${this.#winners.length}; nothing was committed`,
    );
  }
}
