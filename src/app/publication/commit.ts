import { replacementOf } from '../../core/job/replacement.js';
import type { CommitDecision } from '../../core/records/decision.js';
import type { JobRecord } from '../../core/records/job-record.js';
import type { Plan } from '../../core/records/plan.js';
import type { Fence } from '../turn/fence.js';
import type { PublishedOutcome } from '../turn/published-outcome.js';
import type { Turn } from '../turn/call-turn.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Job } from '../records/job.js';
import type { RecordSet } from '../records/record-set.js';
import type { WinnerSets } from '../records/winner-sets.js';
import type { Tolerance } from '../support/refusals.js';
import type { PublicationContext } from './context.js';

/** The plan and the pendingsets that a commit decision publishes. */
export interface Planned {
  readonly plan: Plan;
  readonly sets: WinnerSets;
  /** The records whose uploads are all published. Set only if this call chose the winners. */
  readonly records?: RecordSet;
}

/** What every step of a publication works with. */
export interface Commit extends Planned {
  readonly ctx: PublicationContext;
  readonly turn: Turn;
  readonly job: Job;
  readonly tolerance: Tolerance;
  /** The job attempt with the decision and the outcome. It is an earlier one if the commit was adopted. */
  readonly deciding: JobAttempt;
  /** job.json of the attempt that decided. Its options apply, even if a later attempt adopted the commit. */
  readonly record: JobRecord | undefined;
  readonly decision: CommitDecision;
  /** This call has just created the decision, so no earlier call has published or rolled back anything. */
  readonly decidedHere: boolean;
  /** The call is the driver's CommitJob, and not a repair, an AbortJob or an operator's command. */
  readonly isForDriver: boolean;
  readonly fence: Fence;
  readonly published: PublishedOutcome;
  /** The URIs of the planned deletions that this call has skipped, because the object had changed. */
  readonly kept: Set<string>;
}

/**
 * True if the call may sign and check a write while earlier steps still run. It must have made the decision,
 * and list the queue after it, to know whether it is the job's only call. Without presigning, nothing would
 * bound the time between a check and its write.
 */
export function checksEarly({ decidedHere, deciding, turn }: Commit): boolean {
  return decidedHere && !excludesSiblings(turn.job.record) && deciding.root.store.capabilities.presign;
}

/** True if all other jobs with this destination wait for this one, so its marker needs no announcement. */
export function excludesSiblings(record: JobRecord): boolean {
  return replacementOf(record).extent === 'destination';
}

/** The Complete of a larger file can take seconds. */
const maxSmallBytes = 1024 ** 3;

/**
 * True for a small append that {@link checksEarly}. All its files appear in one round, and the job is whole
 * as soon as they have.
 */
export function isShortCommit(commit: Commit): boolean {
  const { ctx, decision, record } = commit;
  return (
    checksEarly(commit) &&
    decision.overwrites + decision.deletions === 0 &&
    decision.files <= ctx.options.completeConcurrency &&
    decision.bytes <= maxSmallBytes &&
    record?.options.publishManifest !== true
  );
}
