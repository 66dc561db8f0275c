import { changesPrefix } from '../../core/layout/change-layout.js';
import { hasEnded, whyLeft, type JobState } from '../../core/job/job-state.js';
import type { ListedDirectories } from '../../core/destination/listed-directories.js';
import { idOf } from '../../core/queue/listing.js';
import { listQueue } from '../turn/list-queue.js';
import { changesAmong, listChanges, type ListedChange } from '../records/change-records.js';
import { readDecidingState } from '../records/deciding-states.js';
import { attemptOf } from '../records/job-attempt.js';
import type { Root } from '../records/roots.js';
import { listPrefixes } from '../support/list-all.js';
import { mapLimit } from '../support/map-limit.js';
import type { ReadsContext } from './context.js';

/** Thrown if a listing cannot be corrected for a job, and must start again. */
export class Disturbed extends Error {
  /** @param why completes a sentence that begins with the job. */
  constructor(
    readonly job: ListedChange,
    readonly why = 'overwrites files of the same name, or other jobs keep changing the same files',
  ) {
    super(`job ${job.token} disturbed a listing`);
  }
}

/** A HEAD has whole seconds, and a listing may have fractions. */
export const dateToleranceMs = 2_000;

/** The jobs of one staging root that may change the directories during one listing. */
export class ConcurrentJobs {
  /** The jobs that had not ended before the listing, by the key of their record. */
  readonly open = new Map<string, ListedChange>();
  /** Has the time of each job's decision, by the clock of its daemon. */
  readonly published = new Map<ListedChange, number>();
  /** The open jobs whose files were all visible before the listing. */
  readonly publishedEarlier = new Set<ListedChange>();
  /** When each open job last renewed its entry in the queue. */
  readonly renewedMs = new Map<ListedChange, number>();
  readonly #ended = new Set<string>();
  /** The date of the latest record whose job has ended. */
  #endedMs = 0;
  #isCrowded = false;
  /** Later records are not discovered. Steady commits would otherwise add a job in each pass, without end. */
  #horizonMs = Infinity;

  constructor(
    private readonly ctx: Pick<ReadsContext, 'options' | 'endedJobs'>,
    readonly root: Root,
    private readonly directories: ListedDirectories,
  ) {}

  /** Adds the jobs whose records are new to {@link open}. */
  async discover(): Promise<void> {
    for (const job of await this.#listRecords()) {
      const isNew = !this.#ended.has(job.key) && !this.open.has(job.key);
      if (isNew && job.writtenMs <= this.#horizonMs && this.directories.overlaps(job.area))
        this.open.set(job.key, job);
    }
  }

  /** A job's record is no older than those of the jobs on which it builds, so they stay discoverable. */
  closeHorizon(): void {
    this.#horizonMs = [...this.open.values()].reduce((ms, job) => Math.max(ms, job.writtenMs), this.#endedMs);
  }

  openHorizon(): void {
    this.#horizonMs = Infinity;
  }

  /** Call this before the listing. Returns true if another of the open jobs has ended. */
  async findEnded(): Promise<boolean> {
    if (this.open.size === 0) return false;
    // A job with a record stays in the queue until it has ended, so one request settles most jobs.
    const queued = new Map((await listQueue(this.root)).jobs.map((job) => [idOf(job), job.renewedMs]));
    const found = await mapLimit([...this.open.values()], this.ctx.options.recordConcurrency, async (job) => {
      const state = queued.has(idOf(job)) ? await stateOf(job) : undefined;
      if (state?.state === 'published') this.publishedEarlier.add(job);
      this.renewedMs.set(job, queued.get(idOf(job)) ?? 0);
      if (state !== undefined && !hasEnded(state)) return false;
      this.#ended.add(job.key);
      this.#endedMs = Math.max(this.#endedMs, job.writtenMs);
      this.ctx.endedJobs.add(job);
      this.open.delete(job.key);
      return true;
    });
    return found.includes(true);
  }

  /**
   * Call this after the listing. Returns true if another of the jobs that matter is published.
   *
   * @throws Disturbed
   */
  async findPublished(matters: (job: ListedChange) => boolean): Promise<boolean> {
    const unpublished = [...this.open.values()].filter((job) => matters(job) && !this.published.has(job));
    const found = await mapLimit(unpublished, this.ctx.options.recordConcurrency, async (job) => {
      const now = await stateOf(job);
      // The next try finds the job's damage record.
      if (now?.state === 'done' && whyLeft(now) !== undefined) throw new Disturbed(job);
      const state = now?.state;
      if (state === 'publishing' || state === 'rolling-back') return false;
      // A stalled daemon may write the record of a long-ended job, whose files others have replaced.
      const isCurrent = state === 'published' || (state === 'done' && !(await isLate(job)));
      if (!isCurrent || now === undefined) throw new Disturbed(job);
      this.published.set(job, Date.parse(now.decision.decidedAt));
      return true;
    });
    return found.includes(true);
  }

  /** If the records need more than one page, it lists the areas first, to skip those of busy other tables. */
  async #listRecords(): Promise<ListedChange[]> {
    const { root } = this;
    const { store, staging } = root;
    const prefix = changesPrefix(staging.key);
    if (!this.#isCrowded) {
      const { objects, next } = await store.list(staging.bucket, prefix, { etagsOptional: true });
      if (next === undefined) return changesAmong(root, objects);
      this.#isCrowded = true;
    }
    const areas = await listPrefixes(store, staging.bucket, prefix);
    const near = areas.filter((area) => this.directories.overlaps(area.slice(prefix.length, -1)));
    return (
      await mapLimit(near, this.ctx.options.recordConcurrency, (area) => listChanges(root, area))
    ).flat();
  }
}

/** Returns `undefined` if `gc` has deleted any of the job's state. A new job may have the token by now. */
async function stateOf(job: ListedChange): Promise<Extract<JobState, { decision: unknown }> | undefined> {
  const { state, isOver } = await readDecidingState(attemptOf(job.root, job));
  const isSameJob = 'decision' in state && state.decision.plan.startsWith(job.plan);
  return isSameJob && isOver === hasEnded(state) ? state : undefined;
}

async function isLate(job: ListedChange): Promise<boolean> {
  return job.writtenMs > ((await attemptOf(job.root, job).outcomeMs()) ?? 0) + dateToleranceMs;
}
