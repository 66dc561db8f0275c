import { CommitterError } from '../../core/errors.js';
import { parseToken, type JobToken } from '../../core/ids.js';
import { pushAll } from '../../core/collections/push-all.js';
import type { JobRecord } from '../../core/records/job-record.js';
import { parseTokens } from '../../core/layout/staging-layout.js';
import type { AppContext } from '../context.js';
import { commitSetUpJob, type CommitJobResult } from '../job/commit-job.js';
import { findBlocker } from '../queue/blockers.js';
import { listQueue } from '../queue/list-queue.js';
import { JobAttempt } from '../records/job-attempt.js';
import { listAttempts } from '../records/job-directory.js';
import { Job } from '../records/job.js';
import type { Root } from '../records/roots.js';
import { holdsOwnRecord } from '../records/staged-jobs.js';
import { inEachStaging, skippedError, stagingRoots } from '../records/staging-roots.js';
import { refuseStaleCommit } from '../repair/end-abandoned.js';
import { listPrefixes } from '../support/list-all.js';
import { mapLimit } from '../support/map-limit.js';
import { countRecords, type RecordCounts } from '../task-records/scan.js';
import { endByHand, onBehalfOf, type ManualEnd } from './end-by-hand.js';
import {
  isOver,
  type JobAttempts,
  type JobSummary,
  lastSetUp,
  stateOf,
  summarize,
  summaryOf,
} from './job-summary.js';

export interface JobDetails extends JobSummary, Readonly<RecordCounts> {
  readonly jobAttempts: readonly number[];
  readonly principal: string;
  /** What the commit does with existing data. `replace` deletes it. */
  readonly conflictMode?: JobRecord['options']['conflictMode'];
}

/** The operator commands for jobs of any principal. They need only the store, so they work without the driver. */
export class JobAdmin {
  constructor(private readonly ctx: AppContext) {}

  /** Lists jobs newest first, with those of unknown age last. With `open`, lists only jobs that have not ended. */
  async list({ open = false } = {}): Promise<JobSummary[]> {
    const summaries: JobSummary[] = [];
    for (const root of stagingRoots(this.ctx.roots.all)) {
      const prefix = `${root.staging.key}/`;
      const tokens = parseTokens(prefix, await listPrefixes(root.store, root.staging.bucket, prefix));
      const listed = await mapLimit(tokens, this.ctx.options.recordConcurrency, (token) =>
        this.#summary(root, token, open),
      );
      pushAll(
        summaries,
        listed.filter((summary) => summary !== undefined),
      );
    }
    return summaries.sort((a, b) => (a.createdAt === b.createdAt ? 0 : a.createdAt < b.createdAt ? 1 : -1));
  }

  async show(tokenText: string): Promise<JobDetails> {
    const attempts = await this.#find(tokenText);
    const { attempt, record } = await lastSetUp(attempts);
    const state = await stateOf(attempt, record);
    const name = { token: attempt.token, jobAttempt: attempt.number };
    const queued = state.state === 'undecided' ? (await listQueue(attempt.root)).jobs : [];
    const blocker = await findBlocker(this.ctx, attempt.root, name, queued);
    return {
      ...summaryOf(attempt, record, state),
      ...(blocker && { waitsFor: blocker.token }),
      jobAttempts: attempts.map(({ number }) => number),
      principal: record?.principal ?? '',
      ...(record === undefined ? {} : { conflictMode: record.options.conflictMode }),
      ...(await countRecords(attempt, record, state)),
    };
  }

  async commit(tokenText: string): Promise<CommitJobResult> {
    const { attempt } = await lastSetUp(await this.#find(tokenText));
    const job = await Job.read(attempt);
    if (job === undefined) {
      throw new CommitterError(
        'JOB_NOT_FOUND',
        `job ${attempt.token} has no job.json. Either it was never set up, or gc has deleted its state`,
      );
    }
    await refuseStaleCommit(this.ctx, job);
    return commitSetUpJob(onBehalfOf(this.ctx, job), job, { byHand: true });
  }

  async abort(tokenText: string, reason: string, force = false): Promise<ManualEnd> {
    return endByHand(this.ctx, await this.#find(tokenText), { wish: force ? 'force' : 'abort', reason });
  }

  /** Ends a job now, as the automatic repair would once the job is stale. */
  async repair(tokenText: string, reason: string): Promise<ManualEnd> {
    return endByHand(this.ctx, await this.#find(tokenText), { wish: 'repair', reason });
  }

  /** Unlike {@link show}, this also describes a job whose state is unreadable. */
  async summary(tokenText: string): Promise<JobSummary> {
    return summarize(await this.#find(tokenText));
  }

  /** Returns the job's attempts in ascending order. */
  async #find(tokenText: string): Promise<JobAttempts> {
    const token = parseToken(tokenText, 'TOKEN');
    let found: JobAttempts | undefined;
    const skipped = await inEachStaging(stagingRoots(this.ctx.roots.all), async (root) => {
      found ??= await attemptsOf(root, token);
    });
    if (found !== undefined) return found;
    if (skipped.length > 0) throw skippedError(skipped);
    throw new CommitterError(
      'JOB_NOT_FOUND',
      `job ${token} was not found in any configured staging root. Run \`commitbridge jobs list\` to see the known jobs`,
    );
  }

  async #summary(root: Root, token: JobToken, openOnly: boolean): Promise<JobSummary | undefined> {
    const attempts = await attemptsOf(root, token);
    const summary = attempts === undefined ? undefined : await summarize(attempts);
    if (
      summary?.state === 'undecided' &&
      summary.createdAt === '' &&
      !(await holdsOwnRecord({ root, token }))
    )
      return undefined;
    return openOnly && summary !== undefined && isOver(summary) ? undefined : summary;
  }
}

async function attemptsOf(root: Root, token: JobToken): Promise<JobAttempts | undefined> {
  const [first, ...rest] = await listAttempts({ root, token });
  if (first === undefined) return undefined;
  const attemptOf = (number: number): JobAttempt => new JobAttempt(root, token, number);
  return [attemptOf(first), ...rest.map(attemptOf)];
}
