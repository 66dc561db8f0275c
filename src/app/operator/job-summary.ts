import type { TableState } from '../../core/errors.js';
import type { JobToken } from '../../core/ids.js';
import type { FileChanges } from '../../core/job/file-changes.js';
import { hasEnded, whyLeft, type JobState } from '../../core/job/job-state.js';
import { writeModeOf, type WriteMode } from '../../core/job/write-mode.js';
import type { QueueName } from '../../core/queue/layout.js';
import { idOf, type QueuedJob } from '../../core/queue/listing.js';
import type { JobRecord } from '../../core/records/job-record.js';
import { isoTime } from '../../core/text/iso-time.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { stagingName, type Root } from '../records/roots.js';
import { isUnreadable } from '../support/refusals.js';
import { fallback } from '../support/store-errors.js';
import type { TurnContext } from '../turn/context.js';
import { readTicket } from '../turn/list-queue.js';
import { renewalDueMs } from '../turn/liveness.js';
import { Blockers } from '../turn/waiting.js';

/** What an operator sees of a job. It has the counts of {@link FileChanges} once it is done. */
export interface JobSummary extends Partial<FileChanges> {
  readonly token: JobToken;
  readonly jobAttempt: number;
  readonly destination: string;
  readonly description: string;
  readonly principal?: string;
  readonly createdAt: string;
  /** A `left` job was neither finished nor rolled back. A `copy` belongs in another staging root. */
  readonly state: JobState['state'] | 'left' | 'copy' | 'unreadable';
  readonly mode?: WriteMode | 'undo';
  /** Set while the job's table needs an operator. `advice` then says what to do. */
  readonly table?: TableState;
  readonly advice?: string;
  readonly root: string;
  readonly files?: number;
  readonly bytes?: number;
  /** The number of tasks in the commit decision. */
  readonly tasks?: number;
  /** An operator decided the commit with `jobs commit`, so some of the job's tasks may be missing. */
  readonly byHand?: true;
  readonly reason?: string;
  /** Set for a repeated run, which is stored as `aborted`. It names the job that used the key first. */
  readonly committedBy?: string;
  /** The conflicting job for which this job's commit is waiting. */
  readonly waitsFor?: JobToken;
  /** The number of old files that a published job deletes before it is done. */
  readonly deletions?: number;
  /** When a daemon last showed that it is working on the job's commit. */
  readonly lastHeartbeatAt?: string;
  /** Set if that heartbeat is overdue, so that no daemon is continuing the commit. */
  readonly isStopped?: true;
}

/** The attempts of one job, in ascending order. */
export type JobAttempts = readonly [JobAttempt, ...JobAttempt[]];

/** Reports a damaged job as `unreadable` instead of throwing, so that it does not hide the other jobs. */
export async function summarize(attempts: JobAttempts, setUp = lastSetUp(attempts)): Promise<JobSummary> {
  try {
    const { attempt, record } = await setUp;
    return summaryOf(attempt, record, await stateOf(attempt, record));
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    const last = attempts.at(-1) ?? attempts[0];
    return { ...factsOf(last, undefined), state: 'unreadable', description: error.message };
  }
}

interface LastSetUp {
  readonly attempt: JobAttempt;
  readonly record: JobRecord | undefined;
}

/**
 * Returns the highest job attempt that has a job.json, or the highest attempt if none has. An attempt without
 * a job.json holds at most an `abort` or `superseded` decision, so it is not the one that an operator means.
 */
export async function lastSetUp(attempts: JobAttempts): Promise<LastSetUp> {
  for (const attempt of attempts.toReversed()) {
    const record = await attempt.readJob();
    if (record !== undefined) return { attempt, record };
  }
  return { attempt: attempts.at(-1) ?? attempts[0], record: undefined };
}

/** The state of the job attempt that decides for `attempt`. Takes job.json to avoid a second read. */
export async function stateOf(attempt: JobAttempt, record: JobRecord | undefined): Promise<JobState> {
  if (record?.adopts !== undefined) return attempt.at(record.adopts).readState();
  const state = await attempt.readState();
  if (state.state !== 'superseded') return state;
  const successor = attempt.at(state.by);
  return stateOf(successor, await successor.readJob());
}

/** True if the job is known to have ended. An unreadable job does not count as ended. */
export function isOver({ state }: JobSummary): boolean {
  return state === 'left' || state === 'copy' || (state !== 'unreadable' && hasEnded({ state }));
}

export function summaryOf(attempt: JobAttempt, job: JobRecord | undefined, state: JobState): JobSummary {
  const isLeft = hasEnded(state) && whyLeft(state) !== undefined;
  const committedBy = state.state === 'aborted' ? (state.committedBy ?? job?.committedBy) : undefined;
  return {
    ...factsOf(attempt, job),
    state: isLeft ? 'left' : state.state,
    ...(job && {
      mode: job.undo ? 'undo' : writeModeOf(job.options),
      principal: job.undo?.by ?? job.principal,
    }),
    ...sizeOf(state),
    ...(state.state === 'done' && !isLeft && state.decision.changes),
    ...(state.state === 'published' && { deletions: state.decision.deletions }),
    ...reasonOf(state),
    ...(committedBy !== undefined && { committedBy }),
  };
}

/** Stores round dates down, and their clocks differ from the reader's. */
const heartbeatToleranceMs = 5_000;

/** Adds the heartbeat of an open job, from a listing of the queue that began at `listedAtMs`. */
export function withHeartbeat<T extends JobSummary>(
  { options }: TurnContext,
  job: T,
  queue: readonly QueuedJob[],
  listedAtMs: number,
): T {
  const own = queue.filter(({ token }) => token === job.token);
  const lastMs = Math.max(0, ...own.flatMap(({ renewedMs, repairMs = 0 }) => [renewedMs, repairMs]));
  if (lastMs === 0 || isOver(job)) return job;
  const isStopped = listedAtMs - lastMs > renewalDueMs(options.recovery) + heartbeatToleranceMs;
  return { ...job, lastHeartbeatAt: isoTime(lastMs), ...(isStopped && { isStopped }) };
}

/** The state for people. JSON keeps the value `aborted` for a repeated run, because programs rely on it. */
export function shownState(job: { readonly state: string; readonly committedBy?: unknown }): string {
  return job.committedBy === undefined ? job.state : 'repeated';
}

function factsOf({ root, token, number }: JobAttempt, job: JobRecord | undefined): Omit<JobSummary, 'state'> {
  return {
    token,
    jobAttempt: number,
    destination: job?.destination ?? '',
    description: job?.description ?? '',
    createdAt: job?.createdAt ?? '',
    root: stagingName(root),
  };
}

/** The size of the output that is published, being published or being rolled back. */
function sizeOf(state: JobState): Pick<JobSummary, 'files' | 'bytes' | 'tasks' | 'byHand'> {
  if (!('decision' in state) || state.state === 'rolled-back') return {};
  const { files, bytes, tasks, byHand } = state.decision;
  return { files, bytes, tasks, ...(byHand === true ? { byHand } : {}) };
}

function reasonOf(state: JobState): Pick<JobSummary, 'reason'> {
  switch (state.state) {
    case 'aborted':
      return { reason: state.reason };
    case 'rolling-back':
    case 'rolled-back':
      return { reason: state.outcome.reason };
    case 'undecided':
    case 'superseded':
    case 'publishing':
    case 'published':
      return {};
    case 'done':
      return state.unfinished === undefined ? {} : { reason: state.unfinished };
  }
}

/** Finds the job that an undecided job waits for, from one listing of the queue. Used only for display. */
export async function findBlocker(
  ctx: TurnContext,
  root: Root,
  name: QueueName,
  jobs: readonly QueuedJob[],
): Promise<QueueName | undefined> {
  const own = jobs.find((job) => idOf(job) === idOf(name));
  const ticket = own === undefined ? undefined : await readTicket(ctx, root, own);
  if (own === undefined || ticket === undefined || ticket.number === 0) return undefined;
  const others = jobs.filter((job) => job !== own);
  const blockers = new Blockers(ctx, root, { ...name, ticket });
  // Another job's damaged record must not hide this job.
  return blockers.first({ own, others }, own.renewedMs).catch(fallback(isUnreadable, undefined));
}
