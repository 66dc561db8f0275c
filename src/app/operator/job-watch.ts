import type { JobToken } from '../../core/ids.js';
import { pushAll } from '../../core/collections/push-all.js';
import { isOpenCommit } from '../../core/job/job-state.js';
import { findTroubles } from '../damage/troubles.js';
import type { JobContext } from '../job/context.js';
import {
  findBlocker,
  isOver,
  lastSetUp,
  stateOf,
  summarize,
  withHeartbeat,
  type JobAttempts,
  type JobSummary,
} from './job-summary.js';
import { listQueue } from '../turn/list-queue.js';
import type { QueuedJob } from '../../core/queue/listing.js';
import { JobAttempt } from '../records/job-attempt.js';
import { stagingName, type Root } from '../records/roots.js';
import { type StagedJob, stagedJobs } from '../records/staged-jobs.js';
import { stagingRoots } from '../records/staging-roots.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';
import { toError } from '../support/store-errors.js';
import { otherLeftJobs, withTable } from './job-tables.js';
import { storedProgress } from './stored-progress.js';

export interface WatchedJob extends JobSummary {
  /** The number of task records in the staging root. */
  readonly taskRecords: number;
  /** The time of the job's last activity in the staging root or on this daemon, in ms since the epoch. */
  readonly lastSignMs: number;
  /** When this daemon began to commit the job. */
  readonly committingSinceMs?: number;
  /** How far this daemon is with that commit, and when it last advanced. */
  readonly progress?: { readonly description: string; readonly atMs: number };
  /** The directories that a stopped commit has left half published, if they are known. */
  readonly halfPublished?: readonly string[] | undefined;
}

/** What is known of the jobs of a staging root. */
export interface WatchedRoot {
  readonly name: string;
  /** `undefined` until the first successful listing. */
  readonly listedAtMs: number | undefined;
  /** The jobs that have been read: all that have not ended, and the most recent ended ones. */
  readonly jobs: readonly WatchedJob[];
  /** The number of jobs that have not been read yet. The next refresh continues with them. */
  readonly unread: number;
  /** Why the last refresh failed. */
  readonly problem?: string;
}

/** The maximum number of ended jobs shown per staging root. */
const shownEnded = 100;
/** The maximum number of jobs read per refresh. Each costs up to three requests. */
const maxReads = 1_000;
/** Kept low, so that the status page does not slow down running jobs. */
const readsAtOnce = 32;
/** The time limit for one page of a listing, with retries. It is short because a user is waiting. */
const patienceMs = 10_000;

/**
 * Tracks the jobs of all daemons for the status page. Each refresh lists the staging roots and reads only the
 * jobs that have changed since the previous refresh.
 */
export class JobWatch {
  readonly #roots: readonly WatchedStaging[];

  constructor(private readonly ctx: JobContext) {
    this.#roots = stagingRoots(ctx.roots.all).map((root) => new WatchedStaging(root, ctx));
  }

  /** Refreshes all staging roots. Never throws: {@link seen} reports store errors. Calls must not overlap. */
  async look(): Promise<void> {
    await Promise.all(this.#roots.map((root) => root.look()));
  }

  /** Returns the result of the last refresh, combined with this daemon's current activity. */
  seen(): WatchedRoot[] {
    const { clock, commits, jobs } = this.ctx;
    const epochMs = clock.nowMs() - clock.monotonicMs();
    const [committing, calls] = [commits.since(), jobs.lastCalls()];
    const progressByToken = commits.callers.progressByToken();
    const withSigns = (job: WatchedJob): WatchedJob => {
      const [sinceMs, calledMs = -Infinity] = [committing.get(job.token), calls.get(job.token)];
      const progress = progressByToken.get(job.token);
      return {
        ...job,
        lastSignMs: Math.max(job.lastSignMs, epochMs + calledMs),
        ...(sinceMs === undefined ? {} : { committingSinceMs: epochMs + sinceMs }),
        ...(progress && {
          progress: { description: progress.description, atMs: epochMs + progress.advancedMs },
        }),
      };
    };
    return this.#roots.map(({ seen }) => ({ ...seen, jobs: seen.jobs.map(withSigns) }));
  }
}

interface Known {
  /** A fingerprint of the job's state files when it was read. The job is read again if this changes. */
  readonly facts: string;
  readonly summary: JobSummary;
  readonly attempts: JobAttempts;
  /** A stopped commit changes no file, so its files are checked once for each last heartbeat. */
  checked?: Pick<WatchedJob, 'lastHeartbeatAt' | 'halfPublished'>;
}

class WatchedStaging {
  seen: WatchedRoot;
  #known = new Map<JobToken, Known>();

  constructor(
    private readonly root: Root,
    private readonly ctx: JobContext,
  ) {
    this.seen = { name: stagingName(root), listedAtMs: undefined, jobs: [], unread: 0 };
  }

  async look(): Promise<void> {
    const { name } = this.seen;
    try {
      const listedAtMs = this.ctx.clock.nowMs();
      const queue = await listQueue(this.root, { withinMs: patienceMs });
      const troubles = await findTroubles(this.ctx, this.root, queue, listedAtMs);
      const staged = await this.#list(new Set(troubles.map(({ token }) => token)));
      await this.#read(staged);
      const read = await this.#withQueue(
        staged.flatMap((job) => this.#watched(job)),
        queue.jobs,
        listedAtMs,
      );
      const jobs = [
        ...read.map((job) => withTable(this.ctx, this.root, job, troubles)),
        ...otherLeftJobs(this.root, read, troubles).map((job) => ({
          ...job,
          taskRecords: 0,
          lastSignMs: listedAtMs,
        })),
      ];
      this.seen = { name, listedAtMs, jobs: withoutOldEnds(jobs), unread: staged.length - read.length };
    } catch (error) {
      this.seen = { ...this.seen, problem: toError(error, name).message };
    }
  }

  /** Lists all jobs that may be running or whose table is in trouble, and the most recent ended ones. */
  async #list(troubled: ReadonlySet<JobToken>): Promise<StagedJob[]> {
    const open: StagedJob[] = [];
    let ended: StagedJob[] = [];
    for await (const job of stagedJobs(this.root, undefined, { withinMs: patienceMs })) {
      if (!hasOutcome(job) || troubled.has(job.token)) open.push(job);
      else if (ended.push(job) >= 2 * shownEnded) ended = newest(ended);
    }
    pushAll(open, newest(ended));
    return open;
  }

  async #read(staged: readonly StagedJob[]): Promise<void> {
    const known = new Map<JobToken, Known>();
    const changed: StagedJob[] = [];
    const unreadable: StagedJob[] = [];
    for (const job of staged) {
      const before = this.#known.get(job.token);
      if (before?.facts === factsOf(job)) known.set(job.token, before);
      else changed.push(job);
      // A denial can end without a change to the records.
      if (known.get(job.token)?.summary.state === 'unreadable') unreadable.push(job);
    }
    this.#known = known;
    await eachLimit([...changed, ...unreadable].slice(0, maxReads), readsAtOnce, async (job) => {
      const attempts = this.#attemptsOf(job);
      known.set(job.token, { facts: factsOf(job), attempts, summary: await summarize(attempts) });
    });
  }

  async #withQueue(
    jobs: readonly WatchedJob[],
    queue: readonly QueuedJob[],
    listedAtMs: number,
  ): Promise<WatchedJob[]> {
    const byToken = new Map(queue.map((queued) => [queued.token, queued]));
    return mapLimit(jobs, readsAtOnce, async (job) => {
      const queued = byToken.get(job.token);
      if (queued === undefined || isOver(job)) return job;
      const blocker =
        job.state === 'undecided' ? await findBlocker(this.ctx, this.root, job, queue) : undefined;
      const beating = withHeartbeat(this.ctx, job, queue, listedAtMs);
      return {
        ...beating,
        lastSignMs: Math.max(job.lastSignMs, queued.renewedMs),
        ...(blocker && { waitsFor: blocker.token }),
        ...(beating.isStopped && { halfPublished: await this.#halfPublished(beating) }),
      };
    });
  }

  async #halfPublished({
    token,
    state,
    lastHeartbeatAt = '',
  }: JobSummary): Promise<WatchedJob['halfPublished']> {
    const known = this.#known.get(token);
    if (known === undefined || state === 'unreadable') return undefined;
    if (known.checked?.lastHeartbeatAt !== lastHeartbeatAt) {
      const { attempt, record } = await lastSetUp(known.attempts);
      const now = await stateOf(attempt, record);
      const deciding = attempt.at(record?.adopts ?? attempt.number);
      const stored = isOpenCommit(now) ? await storedProgress(this.ctx, deciding, now) : undefined;
      known.checked = { lastHeartbeatAt, halfPublished: stored?.halfPublished };
    }
    return known.checked.halfPublished;
  }

  #attemptsOf({ token, jobAttempts }: StagedJob): JobAttempts {
    const [first = 0, ...rest] = jobAttempts;
    const attemptOf = (number: number): JobAttempt => new JobAttempt(this.root, token, number);
    return [attemptOf(first), ...rest.map(attemptOf)];
  }

  #watched({ token, taskRecords, newestMs }: StagedJob): WatchedJob[] {
    const known = this.#known.get(token);
    return known === undefined ? [] : [{ ...known.summary, taskRecords, lastSignMs: newestMs }];
  }
}

/** True if the listing alone shows that the job has ended: it has an outcome and no task records are left. */
function hasOutcome({ jobAttempts, facts, hasRecords }: StagedJob): boolean {
  const last = jobAttempts.findLast((number) => facts.has(`${number}/job.json`));
  return !hasRecords && facts.has(`${last}/outcome.json`);
}

function factsOf({ jobAttempts, facts }: StagedJob): string {
  return JSON.stringify([jobAttempts, ...facts]);
}

function newest(jobs: readonly StagedJob[]): StagedJob[] {
  return [...jobs].sort((a, b) => b.newestMs - a.newestMs).slice(0, shownEnded);
}

function withoutOldEnds(jobs: readonly WatchedJob[]): WatchedJob[] {
  const ended = jobs
    .filter((job) => isOver(job) && job.table === undefined)
    .sort((a, b) => b.lastSignMs - a.lastSignMs);
  // A scheduler may repeat a run every minute, which must not push a failure off the page.
  const left = new Set([
    ...ended.filter(({ committedBy }) => committedBy === undefined).slice(shownEnded),
    ...ended.filter(({ committedBy }) => committedBy !== undefined).slice(shownEnded),
  ]);
  return jobs.filter((job) => !left.has(job));
}
