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
import { storedProgress, type StoredProgress } from './stored-progress.js';

export interface WatchedJob extends JobSummary {
  /** The number of task records in the staging root. */
  readonly taskRecords: number;
  /** The time of the job's last activity in the staging root or on this daemon, in ms since the epoch. */
  readonly lastSignMs: number;
  /** When this daemon began to commit the job. */
  readonly committingSinceMs?: number;
  /** How far this daemon is with that commit, and when it last advanced. */
  readonly progress?: { readonly description: string; readonly atMs: number };
  /** What a stopped commit has left in the store. */
  readonly stored?: StoredProgress | undefined;
  /** This daemon's commit of the job has ended since the job was read. */
  readonly isOutdated?: true;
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
  /** How many older ended jobs were left out. */
  readonly omitted?: Readonly<Record<Ending, number>>;
  /** Why the last refresh failed. */
  readonly problem?: string;
}

type Ending = 'done' | 'failed';

/** The most jobs shown per staging root and ending, so that no other jobs push a failure off the page. */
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
    const withSigns = (job: WatchedJob, listedMs: number): WatchedJob => {
      const hasJustEnded =
        !committing.has(job.token) && (commits.endedMs.get(job.token) ?? -Infinity) > listedMs;
      const [sinceMs, calledMs = -Infinity] = [committing.get(job.token), calls.get(job.token)];
      const progress = progressByToken.get(job.token);
      return {
        ...job,
        lastSignMs: Math.max(job.lastSignMs, epochMs + calledMs),
        ...(hasJustEnded && !isOver(job) && { isOutdated: true }),
        ...(sinceMs === undefined ? {} : { committingSinceMs: epochMs + sinceMs }),
        ...(progress && {
          progress: { description: progress.description, atMs: epochMs + progress.advancedMs },
        }),
      };
    };
    return this.#roots.map(({ seen, listedMs }) => ({
      ...seen,
      jobs: seen.jobs.map((job) => withSigns(job, listedMs)),
    }));
  }
}

interface Known {
  /** A fingerprint of the job's state files when it was read. The job is read again if this changes. */
  readonly facts: string;
  readonly summary: JobSummary;
  readonly attempts: JobAttempts;
  /** A stopped commit changes no file, so its files are checked once for each last heartbeat. */
  checked?: Pick<WatchedJob, 'lastHeartbeatAt' | 'stored'>;
}

class WatchedStaging {
  seen: WatchedRoot;
  /** When the listing behind {@link seen} began, on the monotonic clock. */
  listedMs = -Infinity;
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
      const [listedAtMs, listedMs] = [this.ctx.clock.nowMs(), this.ctx.clock.monotonicMs()];
      const omitted = { done: 0, failed: 0 };
      const queue = await listQueue(this.root, { withinMs: patienceMs });
      const troubles = await findTroubles(this.ctx, this.root, queue, listedAtMs);
      const staged = await this.#list(new Set(troubles.map(({ token }) => token)), omitted);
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
      const unread = staged.length - read.length;
      this.seen = { name, listedAtMs, jobs: withoutOldEnds(jobs, omitted), unread, omitted };
      this.listedMs = listedMs;
    } catch (error) {
      this.seen = { ...this.seen, problem: toError(error, name).message };
    }
  }

  /** Lists all jobs that may be running or whose table is in trouble, and the most recent ended ones. */
  async #list(troubled: ReadonlySet<JobToken>, omitted: Record<Ending, number>): Promise<StagedJob[]> {
    const open: StagedJob[] = [];
    const ended: Record<Ending, StagedJob[]> = { done: [], failed: [] };
    const trim = (ending: Ending): StagedJob[] => {
      omitted[ending] += ended[ending].sort((a, b) => b.newestMs - a.newestMs).splice(shownEnded).length;
      return ended[ending];
    };
    for await (const job of stagedJobs(this.root, undefined, { withinMs: patienceMs })) {
      const ending = job.hasDoneAttempt === true ? 'done' : 'failed';
      if (!hasOutcome(job) || troubled.has(job.token)) open.push(job);
      else if (ended[ending].push(job) >= 2 * shownEnded) trim(ending);
    }
    pushAll(open, [...trim('done'), ...trim('failed')]);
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
        ...(beating.isStopped && { stored: await this.#storedProgress(beating) }),
      };
    });
  }

  async #storedProgress({
    token,
    state,
    lastHeartbeatAt = '',
  }: JobSummary): Promise<StoredProgress | undefined> {
    const known = this.#known.get(token);
    if (known === undefined || state === 'unreadable') return undefined;
    if (known.checked?.lastHeartbeatAt !== lastHeartbeatAt) {
      const { attempt, record } = await lastSetUp(known.attempts);
      const now = await stateOf(attempt, record);
      const deciding = attempt.at(record?.adopts ?? attempt.number);
      const stored = isOpenCommit(now) ? await storedProgress(this.ctx, deciding, now) : undefined;
      known.checked = { lastHeartbeatAt, stored };
    }
    return known.checked.stored;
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

function withoutOldEnds(jobs: readonly WatchedJob[], omitted: Record<Ending, number>): WatchedJob[] {
  const counts = { done: 0, failed: 0, repeated: 0 };
  return jobs
    .toSorted((a, b) => b.lastSignMs - a.lastSignMs)
    .filter((job) => {
      if (!isOver(job) || job.table !== undefined) return true;
      const isRepeated = job.committedBy !== undefined;
      const ending = isRepeated || job.state === 'done' || job.state === 'copy' ? 'done' : 'failed';
      // A scheduler may repeat a run every minute, so those runs are counted apart too.
      if (++counts[isRepeated ? 'repeated' : ending] <= shownEnded) return true;
      omitted[ending]++;
      return false;
    });
}
