import { sha256Hex } from '../../core/canonical-json.js';
import { CommitterError } from '../../core/errors.js';
import type { TaskAttempt } from '../../core/ids.js';
import { jobStep } from '../../core/job-rules.js';
import { hasEnded, type JobState } from '../../core/job-state.js';
import { PackedList } from '../../core/packed-list.js';
import type { CommitDecision } from '../../core/records/decision.js';
import type { Plan } from '../../core/records/plan.js';
import { abortLeftovers } from '../cleanup/abort-losers.js';
import type { AppContext } from '../context.js';
import { decide, type Decided } from '../decision/decide.js';
import { refuseOtherWinners } from '../decision/driver-pendingsets.js';
import { listRecordsEarly, type NamedWinners } from '../decision/find-winners.js';
import { Publication } from '../publication/publication.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { refuseOtherPrincipal, type JobRef } from '../records/job-directory.js';
import { Job } from '../records/job.js';
import { refuseOperatorsWinners } from '../records/operator-decision.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { reportResult } from '../support/report-result.js';

export interface CommitJobResult {
  readonly files: number;
  readonly bytes: number;
  readonly tasks: number;
}

export interface CommitJobInput {
  readonly job: JobRef;
  /** Read once. */
  readonly exactWinners: Iterable<AttemptRef> | undefined;
}

export async function commitJob(
  ctx: AppContext,
  input: CommitJobInput,
  principal: string,
): Promise<CommitJobResult> {
  const exact = input.exactWinners === undefined ? undefined : parseAll(input.exactWinners);
  const job = await ctx.jobs.find(input.job, principal);
  const digest = exact === undefined ? '' : sha256Hex(Buffer.concat([...exact.blocks()]));
  return ctx.singleFlight.run(`commit ${job.name} ${digest}`, () => commitSetUpJob(ctx, job, { exact }));
}

/** Packed, since a large job has very many, and they are held until it is committed. */
function parseAll(attempts: Iterable<AttemptRef>): PackedList<TaskAttempt> {
  const parsed = new PackedList<TaskAttempt>();
  for (const attempt of attempts) parsed.add(parseAttempt(attempt));
  return parsed;
}

/** Goes on from whatever the store says until the job is done or can't be. */
export async function commitSetUpJob(
  ctx: AppContext,
  job: Job,
  named: NamedWinners,
): Promise<CommitJobResult> {
  const startedAt = ctx.clock.monotonicMs();
  const tell = (result: string): void => {
    const seconds = (ctx.clock.monotonicMs() - startedAt) / 1_000;
    ctx.metrics.observe('commitbridge_job_commit_duration_seconds', seconds, { result });
  };
  const { files, bytes, tasks } = await reportResult(tell, () =>
    ctx.commits.during(job.token, () => commit(ctx, job, named)),
  );
  ctx.logger.info('job committed', {
    job: job.token,
    job_attempt: job.number,
    files,
    duration_ms: Math.round(ctx.clock.monotonicMs() - startedAt),
  });
  return { files, bytes, tasks };
}

/**
 * 1. Where does the job stand, and is it still the one that was found?
 * 2. Where nothing is decided: what to publish, whether it may be, and the decision ({@link decide}).
 * 3. The way from the decision to `done` ({@link Publication}).
 */
async function commit(ctx: AppContext, found: Job, named: NamedWinners): Promise<CommitDecision> {
  const early = listRecordsEarly(found, named);
  const { job, state: seen } = await readAnew(found);
  // Of a token's next use it may have been made too soon.
  const listing = job.record.hmacKey === found.record.hmacKey ? early : undefined;
  const { publication, state } = await beginPublication(ctx, job, seen, { ...named, listing });
  const decision = await publication.run(state);
  // Not before it is published: the abortJob that follows a failure would undo it.
  const exact = named.exact ?? named.handedOver?.map(({ attempt }) => attempt);
  if (named.byHand === undefined) await refuseOperatorsWinners(job.decidedBy, decision, exact);
  return decision;
}

/** What is decided here is known to the publication alone, which lets go of it when it is of no use any more. */
async function beginPublication(
  ctx: AppContext,
  job: Job,
  seen: JobState,
  named: NamedWinners,
): Promise<{ readonly publication: Publication; readonly state: JobState }> {
  const deciding = job.decidedBy;
  // Where a decision was adopted, the own number never decides, not even when the other is gone.
  const mayDecide = jobStep('commitJob', seen).step === 'decide' && deciding.number === job.number;
  const decided = mayDecide ? await decide(ctx, job, named) : undefined;
  const state = decided?.state ?? seen;

  // Whoever ended the job may have looked for claims before this call's were there.
  const isLate = job.record.options.taskRecords === 'driver' && decided !== undefined;
  if (state.state === 'done' || (isLate && hasEnded(state))) abortLeftovers(ctx, job);
  await refuseOthersPendingsets(deciding, state, named, decided);
  return { publication: new Publication(ctx, job, decided), state };
}

/**
 * The daemon's memory of a job may be old: gc may have collected the job since, and another may have been set up under its
 * token. What counts is the job.json that is there now.
 */
async function readAnew(found: Job): Promise<{ readonly job: Job; readonly state: JobState }> {
  const [record, seen] = await Promise.all([found.readJob(), found.decidedBy.readState()]);
  if (record === undefined)
    throw new CommitterError('JOB_NOT_FOUND', `job ${found.token} has ended and was collected`);
  refuseOtherPrincipal(record, found.record.principal);
  if (record.destination !== found.record.destination) {
    throw new CommitterError(
      'JOB_NOT_FOUND',
      `job ${found.token} was set up for ${record.destination}, not for ${found.record.destination}`,
    );
  }
  const job = new Job(found.root, record);
  // What it adopts is as immutable as the rest, but for a token's next use.
  const isSame = record.adopts === found.record.adopts;
  return { job, state: isSame ? seen : await job.decidedBy.readState() };
}

/** Where the decision is another call's, the driver's pendingsets must be those that it publishes. */
async function refuseOthersPendingsets(
  deciding: JobAttempt,
  state: JobState,
  { handedOver }: NamedWinners,
  decided: Decided | undefined,
): Promise<void> {
  if (handedOver === undefined || decided?.planned !== undefined) return;
  // An operator's is finished before it is refused.
  if ('decision' in state && state.decision.byHand === true) return;
  const plan = await readPublishedPlan(deciding, state);
  if (plan !== undefined) refuseOtherWinners(deciding, plan, handedOver);
}

/** `undefined` where the job is not published, or was collected since. */
async function readPublishedPlan(deciding: JobAttempt, state: JobState): Promise<Plan | undefined> {
  const isCommitted = state.state === 'publishing' || state.state === 'published' || state.state === 'done';
  return isCommitted ? deciding.readPlan(state.decision.plan) : undefined;
}
