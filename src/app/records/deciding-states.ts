import { hasEnded, isOpenCommit, type JobState } from '../../core/job/job-state.js';
import type { JobAttempt } from './job-attempt.js';

/** The job attempt whose decision applies to a given attempt, and the state of that deciding attempt. */
export interface DecidingState {
  readonly deciding: JobAttempt;
  readonly state: JobState;
  /**
   * True if the job has ended, or if `gc` died partway through deleting it. A commit decision requires
   * job.json, which is deleted only after the job has ended. So a commit decision without job.json is a
   * leftover of `gc`, regardless of the outcome: a late AbortJob or a stalled publisher may have written a
   * new outcome since.
   */
  readonly isOver: boolean;
}

/**
 * Returns the deciding state for each job attempt number. Attempts with the same deciding attempt share one
 * value.
 */
export async function readStates(
  jobAttempts: readonly JobAttempt[],
): Promise<ReadonlyMap<number, DecidingState>> {
  const byDeciding = new Map<number, DecidingState>();
  const states = new Map<number, DecidingState>();
  for (const jobAttempt of jobAttempts) {
    const deciding = await jobAttempt.deciding();
    const known = byDeciding.get(deciding.number) ?? (await readDecidingState(deciding));
    byDeciding.set(deciding.number, known);
    states.set(jobAttempt.number, known);
  }
  return states;
}

export async function readDecidingState(deciding: JobAttempt): Promise<DecidingState> {
  const state = await deciding.readState();
  return { deciding, state, isOver: hasEnded(state) || (await isHalfCollected(deciding, state)) };
}

async function isHalfCollected(deciding: JobAttempt, state: JobState): Promise<boolean> {
  return isOpenCommit(state) && (await deciding.readJob()) === undefined;
}
