import { CommitterError } from '../errors.js';
import type { TaskAttempt, TaskName } from '../ids.js';
import type { AttemptRecord, PendingSet } from '../records/attempt-record.js';

/**
 * Chooses which attempt of each task to publish. By default it is the highest-numbered attempt without a
 * tombstone (HADOOP-17258). If the caller names the attempts that succeeded, exactly those are published.
 */
export class WinnerChoice {
  readonly #exact: ReadonlyMap<TaskName, TaskAttempt> | undefined;
  readonly #seen = new Set<TaskName>();

  /** @throws CommitterError INVALID_FIELD if `exact` names two attempts of one task. */
  constructor(exact: Iterable<TaskAttempt> | undefined) {
    if (exact === undefined) return;
    refuseTwoOfOneTask(exact, 'exact_winners names');
    this.#exact = new Map(Array.from(exact, (attempt) => [attempt.task, attempt]));
  }

  /**
   * Given the records of one task, returns those that may win, in the order in which to pass them to
   * {@link isWinner}.
   */
  candidates<T extends { readonly task: TaskName; readonly attemptNumber: number }>(
    records: readonly T[],
  ): readonly T[] {
    const exact = this.#exact;
    if (exact !== undefined)
      return records.filter(({ task, attemptNumber }) => exact.get(task)?.number === attemptNumber);
    return [...records].sort((a, b) => b.attemptNumber - a.attemptNumber);
  }

  /**
   * Whether this candidate is its task's winner.
   *
   * @throws CommitterError WINNER_NOT_COMMITTED if the named attempt was aborted, or its record has another
   * attempt ID.
   */
  isWinner(record: AttemptRecord): record is PendingSet {
    const named = this.#exact?.get(record.attempt.task);
    if (named === undefined) return record.kind === 'pendingset';
    if (record.kind === 'tombstone') throw notCommitted(named, 'it was aborted');
    if (record.attempt.id !== named.id)
      throw notCommitted(named, `the record for that attempt number belongs to ${record.attempt.id}`);
    this.#seen.add(named.task);
    return true;
  }

  /**
   * Call this after checking the candidates of every task.
   *
   * @throws CommitterError WINNER_NOT_COMMITTED if a named attempt has no record.
   */
  refuseMissing(): void {
    for (const attempt of this.#exact?.values() ?? [])
      if (!this.#seen.has(attempt.task)) throw notCommitted(attempt, 'it has no record');
  }
}

export function notCommitted(attempt: TaskAttempt, why: string): CommitterError {
  return new CommitterError(
    'WINNER_NOT_COMMITTED',
    `task attempt ${attempt.id} (${attempt.task}, number ${attempt.number}) was named as a winner but cannot be published, because ${why}`,
  );
}

/** @throws CommitterError INVALID_FIELD */
export function refuseTwoOfOneTask(attempts: Iterable<TaskAttempt>, who: string): void {
  const tasks = new Set<TaskName>();
  for (const { task } of attempts) {
    if (tasks.has(task)) {
      throw new CommitterError(
        'INVALID_FIELD',
        `${who} two attempts of task ${task}, but only one attempt per task can be published`,
      );
    }
    tasks.add(task);
  }
}
