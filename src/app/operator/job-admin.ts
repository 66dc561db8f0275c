import { pushAll } from '../../core/collections/push-all.js';
import { CommitterError, isCommitterError, msg } from '../../core/errors.js';
import { parseToken, type JobToken } from '../../core/ids.js';
import { isOpenCommit } from '../../core/job/job-state.js';
import { parseTokens } from '../../core/layout/staging-layout.js';
import type { JobRecord } from '../../core/records/job-record.js';
import { runnable } from '../../core/text/advice.js';
import { showShortAge } from '../../core/text/amounts.js';
import { isWithin, parseUri, type StoreUri } from '../../core/uri.js';
import type { DamagedFiles } from '../damage/damage.js';
import { findTroubles } from '../damage/troubles.js';
import { commitSetUpJob, type CommitJobResult } from '../job/commit-job.js';
import type { JobContext } from '../job/context.js';
import { copyRefusal, isCopy } from '../records/copies.js';
import { JobAttempt } from '../records/job-attempt.js';
import { listAttempts } from '../records/job-directory.js';
import { Job } from '../records/job.js';
import type { Root } from '../records/roots.js';
import { holdsOwnRecord } from '../records/staged-jobs.js';
import { inEachStaging, skippedError, stagingRoots } from '../records/staging-roots.js';
import { refuseStaleCommit } from '../repair/end-abandoned.js';
import { listPrefixes } from '../support/list-all.js';
import { mapLimit } from '../support/map-limit.js';
import { isUnreadable } from '../support/refusals.js';
import { fallback, ignoring } from '../support/store-errors.js';
import { countRecords, type RecordCounts } from '../task-records/scan.js';
import { findUnrecordedFiles } from '../task-records/unrecorded-files.js';
import { listDamage, listQueue } from '../turn/list-queue.js';
import { endByHand, onBehalfOf, type ManualEnd } from './end-by-hand.js';
import {
  isOver,
  lastSetUp,
  stateOf,
  summarize,
  summaryOf,
  findBlocker,
  withHeartbeat,
  type JobAttempts,
  type JobSummary,
} from './job-summary.js';
import { damageOf, describeTable, otherLeftJobs, withTable } from './job-tables.js';
import { readUntilFound, type JobSearch, type ListedRoot } from './newest-jobs.js';
import { pastChanges, type PastChanges } from './past-changes.js';
import { storedProgress, type StoredProgress } from './stored-progress.js';

export interface JobDetails
  extends JobSummary, Readonly<RecordCounts>, Partial<DamagedFiles>, Partial<StoredProgress>, PastChanges {
  readonly jobAttempts: readonly number[];
  readonly principal: string;
  readonly idempotencyKey?: string;
  /** What the commit does with existing data. `replace` deletes it. */
  readonly conflictMode?: JobRecord['options']['conflictMode'];
}

/** The operator's commands, for jobs of any principal. They need only the store, and not the driver. */
export class JobAdmin {
  private readonly ctx: JobContext;

  constructor(ctx: JobContext) {
    this.ctx = { ...ctx, actor: 'operator' };
  }

  /**
   * Lists jobs newest first, with those of unknown age last. With `open`, lists only jobs that have not
   * ended.
   *
   * @param listed the roots through which the jobs are read. They may answer from one listing, and omit jobs.
   */
  async list(
    search: JobSearch = {},
    listed: readonly ListedRoot[] = stagingRoots(this.ctx.roots.all),
  ): Promise<JobSummary[]> {
    const { ctx } = this;
    const { open = false } = search;
    const summaries: JobSummary[] = [];
    for (const root of listed) {
      const prefix = `${root.staging.key}/`;
      const tokens = parseTokens(prefix, await listPrefixes(root.store, root.staging.bucket, prefix));
      const listedAtMs = ctx.clock.nowMs();
      const queue = await listQueue(root);
      const troubles = await findTroubles(ctx, root, queue, listedAtMs);
      const jobs = await readUntilFound(
        tokens,
        root.listsNewestFirst === true ? search : {},
        async (batch) => {
          const read = await mapLimit(batch, ctx.options.recordConcurrency, (token) =>
            this.#summary(root, token, search.prefix),
          );
          return read
            .filter((job) => job !== undefined)
            .map((job) => withHeartbeat(ctx, withTable(ctx, root, job, troubles), queue.jobs, listedAtMs))
            .filter((job) => !open || !isOver(job));
        },
      );
      pushAll(summaries, open ? jobs : [...jobs, ...otherLeftJobs(root, jobs, troubles)]);
    }
    return summaries.sort((a, b) => (a.createdAt === b.createdAt ? 0 : a.createdAt < b.createdAt ? 1 : -1));
  }

  /** @param withProgress costs a request for each file of a commit that has not ended. */
  async show(tokenText: string, withProgress = false): Promise<JobDetails> {
    const attempts = await this.#find(tokenText);
    const { attempt, record } = await lastSetUp(attempts);
    const state = await stateOf(attempt, record);
    const name = { token: attempt.token, jobAttempt: attempt.number };
    const listedAtMs = this.ctx.clock.nowMs();
    const queue = await listQueue(attempt.root);
    const blocker = await findBlocker(
      this.ctx,
      attempt.root,
      name,
      state.state === 'undecided' ? queue.jobs : [],
    );
    const deciding = attempt.at(record?.adopts ?? attempt.number);
    const summary = withHeartbeat(this.ctx, summaryOf(attempt, record, state), queue.jobs, listedAtMs);
    const stored =
      withProgress && isOpenCommit(state) ? await storedProgress(this.ctx, deciding, state) : undefined;
    return {
      ...(await describeTable(this.ctx, attempt.root, summary, queue)),
      ...stored,
      ...(await pastChanges(deciding, summary.destination, state)),
      ...(withProgress && summary.isStopped && { progress: describeStop(summary, stored, listedAtMs) }),
      ...(blocker && !summary.isStopped && { waitsFor: blocker.token }),
      jobAttempts: attempts.map(({ number }) => number),
      principal: summary.principal ?? '',
      ...(record === undefined ? {} : { conflictMode: record.options.conflictMode }),
      ...(record?.options.idempotencyKey !== undefined && { idempotencyKey: record.options.idempotencyKey }),
      ...(await countRecords(attempt, record, state)),
    };
  }

  /** The files that {@link commit} would leave out, although their tasks may have succeeded. */
  async unrecordedFiles(tokenText: string): Promise<string[]> {
    const { attempt, record } = await lastSetUp(await this.#findOriginal(tokenText));
    return record === undefined ? [] : findUnrecordedFiles(this.ctx, new Job(attempt.root, record));
  }

  async commit(tokenText: string): Promise<CommitJobResult> {
    const { attempt } = await lastSetUp(await this.#findOriginal(tokenText));
    const job = await Job.read(attempt);
    if (job === undefined) {
      throw new CommitterError(
        'JOB_NOT_FOUND',
        `job ${attempt.token} has no job.json. Either it was never set up, or gc has deleted its state`,
      );
    }
    await refuseStaleCommit(this.ctx, job);
    // The report is for a driver's log.
    const { report: _, ...result } = await commitSetUpJob(onBehalfOf(this.ctx, job), job, { byHand: true });
    return result;
  }

  async abort(tokenText: string, reason: string, force = false): Promise<ManualEnd> {
    return endByHand(this.ctx, await this.#findOriginal(tokenText), {
      wish: force ? 'force' : 'abort',
      reason,
    });
  }

  /** Ends a job now, as the automatic repair would once the job is stale. */
  async repair(tokenText: string, reason: string, overrulesDenials = true): Promise<ManualEnd> {
    return endByHand(this.ctx, await this.#findOriginal(tokenText), {
      wish: 'repair',
      reason,
      overrulesDenials,
    });
  }

  /** Declares that the table of a job in the state `left` is correct as it is. It changes no file. */
  async accept(tokenText: string): Promise<void> {
    const [{ root, token }] = await this.#findOriginal(tokenText);
    for (const damage of await damageOf(this.ctx, root, token)) {
      await damage.remove();
      this.ctx.logger.info('damage accepted', { job: token, destination: damage.destination });
    }
  }

  /** Unlike {@link show}, this also describes a job whose state is unreadable. */
  async summary(tokenText: string): Promise<JobSummary & Partial<DamagedFiles>> {
    const attempts = await this.#find(tokenText);
    const [{ root }] = attempts;
    return describeTable(this.ctx, root, await summarize(attempts), await listQueue(root));
  }

  async #findOriginal(tokenText: string): Promise<JobAttempts> {
    const attempts = await this.#find(tokenText);
    const copy = await this.#asCopy(attempts);
    if (copy !== undefined) throw copyRefusal(copy);
    return attempts;
  }

  async #asCopy(attempts: JobAttempts): Promise<Job | undefined> {
    try {
      const { attempt, record } = await lastSetUp(attempts);
      const job = record && new Job(attempt.root, record);
      return job !== undefined && isCopy(this.ctx.roots, job) ? job : undefined;
    } catch (error) {
      if (isCommitterError(error, 'RECORD_UNREADABLE')) return undefined;
      throw error;
    }
  }

  /** Returns the job's attempts in ascending order. It returns a copy only if the original is gone. */
  async #find(tokenText: string): Promise<JobAttempts> {
    const token = parseToken(tokenText, 'TOKEN');
    let copy: JobAttempts | undefined;
    let found: JobAttempts | undefined;
    const skipped = await inEachStaging(stagingRoots(this.ctx.roots.all), async (root) => {
      if (found !== undefined) return;
      const attempts = (await attemptsOf(root, token)) ?? (await leftAttemptOf(root, token));
      if (attempts !== undefined && (await this.#asCopy(attempts)) !== undefined) copy ??= attempts;
      else found = attempts;
    });
    if (found !== undefined) return found;
    if (skipped.length > 0) throw skippedError(skipped);
    if (copy !== undefined) return copy;
    throw new CommitterError(
      'JOB_NOT_FOUND',
      msg`job ${token} was not found in any configured staging root. Run ${runnable('commitbridge jobs list')} to see the known jobs`,
    );
  }

  /** A job that writes outside `prefix` costs only the request for its job.json. */
  async #summary(root: Root, token: JobToken, prefix?: StoreUri): Promise<JobSummary | undefined> {
    const attempts = await attemptsOf(root, token);
    if (attempts === undefined) return undefined;
    const setUp = lastSetUp(attempts);
    const destination = (await setUp.catch(fallback(isUnreadable, undefined)))?.record?.destination;
    if (prefix && destination !== undefined && !isWithin(prefix, parseUri(destination, 'destination')))
      return undefined;
    const summary = await summarize(attempts, setUp);
    if (
      summary.state === 'undecided' &&
      summary.createdAt === '' &&
      !(await holdsOwnRecord({ root, token }).catch(ignoring('access-denied', 'invalid')))
    )
      return undefined;
    return summary;
  }
}

function describeStop(
  { lastHeartbeatAt = '' }: JobSummary,
  stored: StoredProgress | undefined,
  nowMs: number,
): string {
  const where = stored === undefined ? 'before it changed any file' : `while ${stored.progress}`;
  return `stopped ${where}; no heartbeat for ${showShortAge(nowMs - Date.parse(lastHeartbeatAt))}`;
}

async function attemptsOf(root: Root, token: JobToken): Promise<JobAttempts | undefined> {
  const [first, ...rest] = await listAttempts({ root, token });
  if (first === undefined) return undefined;
  const attemptOf = (number: number): JobAttempt => new JobAttempt(root, token, number);
  return [attemptOf(first), ...rest.map(attemptOf)];
}

/** The `gc` of an older release deletes the state of a `left` job, but not its damage record. */
async function leftAttemptOf(root: Root, token: JobToken): Promise<JobAttempts | undefined> {
  const name = (await listDamage(root)).find((each) => each.token === token);
  return name && [new JobAttempt(root, token, name.jobAttempt)];
}
