import type { CommitDecision, Decision } from '../records/decision.js';
import type { Outcome, Rollback } from '../records/outcome.js';

/** The state of a job attempt, derived from its decision.json and outcome.json. */
export type JobState =
  | { readonly state: 'undecided' }
  | { readonly state: 'aborted'; readonly reason: string; readonly committedBy?: string | undefined }
  | { readonly state: 'superseded'; readonly by: number }
  /** The decision is to commit. Any daemon may continue to publish the job, or roll it back. */
  | { readonly state: 'publishing'; readonly decision: CommitDecision }
  /**
   * All files are visible, and the commit is final. Deletions, the success marker and cleanup may still be
   * pending.
   */
  | { readonly state: 'published'; readonly decision: CommitDecision }
  /** `unfinished` says why the deletions and the success marker were skipped, if they were. */
  | { readonly state: 'done'; readonly decision: CommitDecision; readonly unfinished?: string }
  | { readonly state: 'rolling-back'; readonly decision: CommitDecision; readonly outcome: Rollback }
  | { readonly state: 'rolled-back'; readonly decision: CommitDecision; readonly outcome: Rollback };

export function jobState(decision: Decision | undefined, outcome: Outcome | undefined): JobState {
  if (decision === undefined) return { state: 'undecided' };
  switch (decision.decision) {
    case 'abort':
      return { state: 'aborted', reason: decision.reason, committedBy: decision.committedBy };
    case 'superseded':
      return { state: 'superseded', by: decision.by };
    case 'commit':
      return outcome === undefined ? { state: 'publishing', decision } : stateOfOutcome(decision, outcome);
  }
}

function stateOfOutcome(decision: CommitDecision, outcome: Outcome): JobState {
  switch (outcome.outcome) {
    case 'published':
    case 'done':
      return outcome.keepsFiles === true
        ? { state: 'done', decision, unfinished: outcome.reason }
        : { state: outcome.outcome, decision };
    case 'rollback':
      return { state: 'rolling-back', decision, outcome };
    case 'rolled-back':
      return { state: 'rolled-back', decision, outcome };
  }
}

/** The state of a job that has decided to commit and has not ended. */
export type OpenCommit = Extract<JobState, { state: 'publishing' | 'published' | 'rolling-back' }>;

export function isOpenCommit(state: JobState): state is OpenCommit {
  return state.state === 'publishing' || state.state === 'published' || state.state === 'rolling-back';
}

/** If a repair has ended the job without finishing it or rolling it back, returns the reason. */
export function whyLeft(state: JobState): string | undefined {
  if (state.state === 'done') return state.unfinished;
  return 'outcome' in state && state.outcome.keepsFiles === true ? state.outcome.reason : undefined;
}

/** True if the job was rolled back, so that a file of it that appears late must be deleted too. */
export function isUndone(state: JobState): state is Extract<JobState, { state: 'rolled-back' }> {
  return state.state === 'rolled-back' && state.outcome.keepsFiles !== true;
}

/** True if the job is in a final state. Only cleanup may remain. */
export function hasEnded({ state }: Pick<JobState, 'state'>): boolean {
  switch (state) {
    case 'aborted':
    case 'done':
    case 'rolled-back':
      return true;
    case 'undecided':
    case 'superseded':
    case 'publishing':
    case 'published':
    case 'rolling-back':
      return false;
  }
}

/** A commit that is decided, and neither done nor rolled back. */
export type Unfinished = Extract<JobState, { readonly state: 'publishing' | 'published' }>;
