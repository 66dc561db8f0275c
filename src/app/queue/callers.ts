import { CommitterError } from '../../core/errors.js';
import type { JobToken } from '../../core/ids.js';
import type { CallSignal } from '../../ports/call-signal.js';

interface Attendance {
  readonly calls: Set<{ readonly cancelled: CallSignal | undefined }>;
  readonly sleepers: Set<() => void>;
}

/**
 * Tracks the clients that wait for each job's commit. A job whose client has gone may be rerun at any moment, so its
 * commit must not reach a decision. The job keeps its position in the queue, in case the client retries.
 */
export class Callers {
  readonly #jobs = new Map<JobToken, Attendance>();

  /** @param cancelled is aborted when the client disconnects or its deadline passes. */
  async attend<T>(token: JobToken, cancelled: CallSignal | undefined, commit: () => Promise<T>): Promise<T> {
    const attendance: Attendance = this.#jobs.get(token) ?? { calls: new Set(), sleepers: new Set() };
    const call = { cancelled };
    const onCancel = (): void => this.wake(token);
    this.#jobs.set(token, attendance);
    attendance.calls.add(call);
    cancelled?.addEventListener('abort', onCancel);
    try {
      return await commit();
    } finally {
      cancelled?.removeEventListener('abort', onCancel);
      attendance.calls.delete(call);
      if (attendance.calls.size === 0) this.#jobs.delete(token);
    }
  }

  /** @throws CommitterError DRAINING, which every client retries. Only a retry that has just joined the commit sees it. */
  requireOne(token: JobToken): void {
    const calls = this.#jobs.get(token)?.calls;
    if (calls === undefined || [...calls].some(({ cancelled }) => cancelled?.aborted !== true)) return;
    throw new CommitterError(
      'DRAINING',
      `the commit of job ${token} stopped before its decision, because its caller had disconnected. Retry the commit`,
    );
  }

  /** Makes a waiting commit check at once whether it is still wanted. */
  wake(token: JobToken): void {
    for (const wake of this.#jobs.get(token)?.sleepers ?? []) wake();
  }

  /** Waits for the work, unless {@link wake} is called first. The work continues in either case. */
  async unlessWoken<T>(token: JobToken, work: Promise<T>): Promise<T | 'woken'> {
    const sleepers = this.#jobs.get(token)?.sleepers;
    let wake = (): void => undefined;
    const woken = new Promise<'woken'>((resolve) => (wake = () => resolve('woken')));
    sleepers?.add(wake);
    try {
      return await Promise.race([work, woken]);
    } finally {
      sleepers?.delete(wake);
    }
  }
}
