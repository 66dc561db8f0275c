import type { JobToken } from '../ids.js';

/** Why a call is waiting. docs/reference/commits.md#waits lists the timers. */
export interface Wait {
  /** The job that the call waits for. In a rollback this can be the call's own job. */
  readonly job: JobToken;
  /**
   * - `turn`: the job is committing, and came first.
   * - `silence`: the job's commit has stopped, but may resume.
   * - `requests`: a request of the job may still reach the store.
   */
  readonly reason: 'turn' | 'silence' | 'requests';
  /** The longest that the wait lasts. It is `undefined` if no timer ends the wait. */
  readonly remainingMs?: number | undefined;
}

export function describeWait({ job, reason, remainingMs }: Wait): string {
  const limit = remainingMs === undefined ? '' : ` up to ${Math.max(1, Math.ceil(remainingMs / 1_000))} s`;
  const start = `Waiting${limit} for job ${job}`;
  switch (reason) {
    case 'turn':
      return `${start}, which commits to the same place and came first. The wait ends with that commit.`;
    case 'silence':
      return remainingMs === undefined
        ? `${start}, whose commit has stopped. The wait ends when that job resumes or is ended.`
        : `${start}, whose commit has stopped but may resume. If it does not, the job is repaired.`;
    case 'requests':
      return `${start}, because a request that it has sent may still reach the store.`;
  }
}
