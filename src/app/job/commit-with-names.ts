import { CommitterError } from '../../core/errors.js';
import type { TaskAttempt } from '../../core/ids.js';
import type { CallSignal } from '../../ports/call-signal.js';
import { PackedList } from '../../core/collections/packed-list.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { checkCommit } from './check-commit.js';
import {
  beginCommit,
  commitWinners,
  type Begun,
  type CommitHeader,
  type CommitJobResult,
} from './commit-job.js';
import type { JobContext } from './context.js';

const maxAttempts = 10_000_000;

/** One CommitJob whose exact winners arrive in batches. Nothing is written before {@link commit}. */
export class CommitWithNames {
  readonly #winners = new PackedList<TaskAttempt>();

  private constructor(
    private readonly begun: Begun,
    private readonly count: number,
  ) {}

  static async begin(ctx: JobContext, input: CommitHeader, principal: string): Promise<CommitWithNames> {
    const { pendingsetCount: count } = input;
    if (!(count <= maxAttempts)) {
      throw new CommitterError(
        'LIMIT_EXCEEDED',
        `a driver can name at most ${maxAttempts} task attempts; got ${count}. Write with fewer tasks`,
      );
    }
    return new CommitWithNames(await beginCommit(ctx, input, principal), count);
  }

  add(attempts: readonly AttemptRef[]): void {
    for (const attempt of attempts) this.#winners.add(parseAttempt(attempt));
    if (this.#winners.length > this.count) this.#refuseCount();
  }

  commit(cancelled?: CallSignal): Promise<CommitJobResult> {
    return commitWinners(this.begun, { exact: this.#all() }, cancelled);
  }

  check(): Promise<string[]> {
    const exact = this.#all();
    return checkCommit(this.begun, exact.length === 0 ? {} : { exact });
  }

  #all(): PackedList<TaskAttempt> {
    if (this.#winners.length !== this.count) this.#refuseCount();
    return this.#winners;
  }

  #refuseCount(): never {
    throw new CommitterError(
      'INVALID_FIELD',
      `the header announces ${this.count} task attempts, but the stream has ${this.#winners.length}; nothing was committed`,
    );
  }
}
