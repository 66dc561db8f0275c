import { LRUCache } from 'lru-cache';
import type { UploadIdentity } from '../../core/records/attempt-record.js';
import { uploadName } from '../../core/uploads/abort-rule.js';
import type { Clock, Random } from '../../ports/clock.js';
import type { Logger } from '../../ports/logger.js';
import type { Job } from './job.js';

/** An upload that the ledger tracks. */
export interface LedgerUpload {
  readonly upload: UploadIdentity;
  /**
   * Set if the upload is in a pendingset that was returned to the driver, so that no task record in the store
   * lists it.
   */
  pendingsetDigest?: string;
}

interface LedgerSegment {
  readonly key: string;
  readonly uploads: readonly LedgerUpload[];
}

interface OpenUpload extends LedgerUpload {
  readonly attemptId: string;
  readonly openedAt: number;
  /** Set if the upload's attempt has called {@link Ledger.announce}. */
  announced?: true;
  /** True once a ledger segment in the store lists the upload. */
  written: boolean;
  /** True while a flush writes the upload's segment. That PUT may hang, so newer uploads do not wait. */
  isFlushing?: boolean;
}

interface JobLedger {
  readonly job: Job;
  readonly open: Map<string, OpenUpload>;
  /** The keys of the segments written for this job. */
  readonly segments: string[];
  /** When {@link EndOfJob} was last called, on the monotonic clock. */
  lastCheckedMs: number;
  /** How many segments {@link Ledger.announce} is writing. */
  announcing: number;
  /** True while {@link EndOfJob} runs. That can take minutes, so segments are still written meanwhile. */
  isSweeping: boolean;
}

/** An upload may stay open for hours. Without new uploads, check only this often if the job has ended. */
const maxCheckIntervalMs = 10_000;

const maxFinalFlushes = 3;

/** Limits a job's extra PUTs in flight. Further tasks wait for the PUT of their record group instead. */
const maxAnnouncing = 8;

/** Much shorter than the idle time after which `gc` treats a job as abandoned. */
export const heartbeatIntervalMs = 600_000;

/** How many ended jobs are remembered. A forgotten job is detected again at a later flush. */
const maxEnded = 10_000;

/**
 * Checks whether a job is decided or has ended. If it has ended, aborts the open uploads and deletes the
 * segments that list them. `others` means that other code will clean up from the segments, so the ledger can
 * stop tracking the uploads.
 */
export type EndOfJob = (
  job: Job,
  open: readonly LedgerUpload[],
  segments: readonly string[],
) => Promise<'undecided' | 'running' | 'others' | 'ended'>;

/**
 * Tracks the uploads that this daemon opened and that no record lists yet. They are written to the store
 * within about a second, so that the daemon that ends the job can abort them even if their task or this
 * daemon has died. An upload that is committed or aborted sooner costs no request. Segments are never
 * modified.
 */
export class Ledger {
  readonly #jobs = new Map<string, JobLedger>();
  readonly #ended = new LRUCache<string, true>({ max: maxEnded });
  /** When {@link writeHeartbeat} last wrote a heartbeat, by job name. */
  readonly #heartbeats = new LRUCache<string, number>({ max: maxEnded });
  readonly #flushes = new Set<Promise<unknown>>();
  readonly #start: string;
  readonly #stop = new AbortController();
  #sequence = 0;
  #loop: Promise<void> | undefined;

  constructor(
    private readonly clock: Clock,
    random: Random,
    private readonly logger: Logger,
    private readonly intervalMs: number,
    private readonly sweep: EndOfJob,
    private readonly onSegment: (job: Job, key: string, uploads: readonly UploadIdentity[]) => void,
  ) {
    this.#start = Buffer.from(random.bytes(8)).toString('hex');
  }

  /** True once a flush has found that the job has ended. The job then accepts no more files. */
  hasEnded(job: Job): boolean {
    return this.#ended.has(job.name);
  }

  add(job: Job, upload: UploadIdentity, attemptId: string): void {
    const ledger: JobLedger = this.#jobs.get(job.name) ?? {
      job,
      open: new Map(),
      segments: [],
      lastCheckedMs: -Infinity,
      announcing: 0,
      isSweeping: false,
    };
    this.#jobs.set(job.name, ledger);
    const openedAt = this.clock.monotonicMs();
    ledger.open.set(uploadName(upload), { upload, attemptId, openedAt, written: false });
    this.#loop ??= this.#run().finally(() => (this.#loop = undefined));
  }

  /**
   * Tries to store the uploads of an attempt that is about to commit. If that takes a new segment, it returns
   * the segment, and the caller must check whether the job has ended.
   */
  async announce(job: Job, attemptId: string): Promise<LedgerSegment | undefined> {
    const ledger = this.#jobs.get(job.name);
    if (ledger === undefined) return undefined;
    const open = [...ledger.open.values()];
    const own = open.filter((each) => each.attemptId === attemptId);
    for (const each of own) each.announced = true;
    if (own.every(({ written }) => written) || ledger.announcing >= maxAnnouncing) return undefined;
    const uploads = open.filter(({ written }) => !written);
    ledger.announcing++;
    try {
      return { key: await this.#putSegment(job, uploads), uploads };
    } catch (error) {
      this.logger.warn('could not update the ledger of open uploads', { job: job.token, error });
      return undefined;
    } finally {
      ledger.announcing--;
    }
  }

  /** True if the upload was announced, and a segment in the store lists it. */
  isAnnounced(job: Job, upload: UploadIdentity): boolean {
    const open = this.#jobs.get(job.name)?.open.get(uploadName(upload));
    return open?.announced === true && open.written;
  }

  uploadsOf({ name }: Pick<Job, 'name'>): UploadIdentity[] {
    return Array.from(this.#jobs.get(name)?.open.values() ?? [], ({ upload }) => upload);
  }

  /** Stops tracking uploads that are now listed in a record or were aborted. */
  remove(job: Pick<Job, 'name'>, uploads: readonly UploadIdentity[]): void {
    const name = job.name;
    const ledger = this.#jobs.get(name);
    if (ledger === undefined) return;
    for (const upload of uploads) ledger.open.delete(uploadName(upload));
    if (ledger.open.size === 0) this.#jobs.delete(name);
  }

  /**
   * Notes that these uploads are in a pendingset returned to the driver. Until job commit, only the ledger
   * records them.
   */
  markDriverHeld(job: Job, uploads: readonly UploadIdentity[], digest: string): void {
    const open = this.#jobs.get(job.name)?.open;
    for (const upload of uploads) {
      const found = open?.get(uploadName(upload));
      if (found !== undefined) found.pendingsetDigest = digest;
    }
  }

  /**
   * Writes an empty segment now and then, for tasks that leave nothing else in the store. Without any new
   * objects, a running job would look abandoned to `gc`.
   */
  async writeHeartbeat(job: Job): Promise<void> {
    const now = this.clock.nowMs();
    if (Math.abs(now - (this.#heartbeats.get(job.name) ?? -Infinity)) < heartbeatIntervalMs) return;
    this.#heartbeats.set(job.name, now);
    try {
      await job.writeLedgerSegment(this.#start, this.#sequence++, []);
    } catch (error) {
      this.#heartbeats.delete(job.name);
      this.logger.warn('could not update the ledger of open uploads', { job: job.token, error });
    }
  }

  /** Stops the flush loop and writes the remaining uploads to the store. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#loop;
    // Start the final flush without waiting for those in flight. They may be stuck on a hanging store for
    // minutes, and the process may be killed before then.
    await Promise.all([this.#flush(0), ...this.#flushes]);
    // Retry a failed write here, because there will be no later flush.
    for (let tries = 1; !(await this.#flush(0)) && tries < maxFinalFlushes; tries++);
  }

  async #run(): Promise<void> {
    while (this.#jobs.size > 0 && !this.#stop.signal.aborted) {
      try {
        // The library detects a job that can never finish by the event loop becoming empty.
        await this.clock.sleep(this.intervalMs, this.#stop.signal, 'unref');
      } catch {
        return;
      }
      // The flush is not awaited, so that one hanging store does not delay the segments for other stores.
      const flush = this.#flush(this.intervalMs);
      this.#flushes.add(flush);
      void flush.finally(() => this.#flushes.delete(flush));
    }
  }

  /** @returns false if the flush failed for any job. */
  async #flush(minAgeMs: number): Promise<boolean> {
    const jobs = [...this.#jobs];
    const flushed = await Promise.all(jobs.map(([name, ledger]) => this.#tryFlush(name, ledger, minAgeMs)));
    return flushed.every((isWritten) => isWritten);
  }

  async #tryFlush(name: string, ledger: JobLedger, minAgeMs: number): Promise<boolean> {
    const fresh = this.#due(ledger, minAgeMs).filter(({ written }) => !written);
    try {
      await this.#write(ledger, fresh);
      // A later flush may have added a segment. The sweep may delete it, so it must get its uploads too.
      const due = this.#due(ledger, minAgeMs).filter(({ written }) => written);
      const now = this.clock.monotonicMs();
      const isStale = due.length > 0 && now - ledger.lastCheckedMs >= maxCheckIntervalMs;
      const shouldCheck = !ledger.isSweeping && (fresh.length > 0 || isStale);
      if (shouldCheck) await this.#settle(ledger, due, now);
      // During the awaits, `remove` may have dropped this entry and `add` may have created a new one. Keep
      // the new one.
      if (ledger.open.size === 0 && this.#jobs.get(name) === ledger) this.#jobs.delete(name);
      return true;
    } catch (error) {
      this.logger.warn('could not update the ledger of open uploads', { job: ledger.job.token, error });
      return false;
    }
  }

  /** Returns the uploads that are old enough, and that no other flush is writing. */
  #due({ open }: JobLedger, minAgeMs: number): OpenUpload[] {
    const latest = this.clock.monotonicMs() - minAgeMs;
    return [...open.values()].filter(({ openedAt, isFlushing }) => openedAt <= latest && isFlushing !== true);
  }

  async #write(ledger: JobLedger, fresh: readonly OpenUpload[]): Promise<void> {
    if (fresh.length === 0) return;
    for (const each of fresh) each.isFlushing = true;
    try {
      ledger.segments.push(await this.#putSegment(ledger.job, fresh));
    } finally {
      for (const each of fresh) each.isFlushing = false;
    }
  }

  async #putSegment(job: Job, fresh: readonly OpenUpload[]): Promise<string> {
    const uploads = fresh.map(({ upload }) => upload);
    const key = await job.writeLedgerSegment(this.#start, this.#sequence++, uploads);
    this.onSegment(job, key, uploads);
    for (const open of fresh) open.written = true;
    return key;
  }

  async #settle(ledger: JobLedger, due: readonly OpenUpload[], now: number): Promise<void> {
    ledger.lastCheckedMs = now;
    ledger.isSweeping = true;
    try {
      const segments = [...ledger.segments];
      const state = await this.sweep(ledger.job, due, segments);
      if (state === 'ended') this.#ended.set(ledger.job.name, true);
      // Uploads that went to the driver need no more tracking if the job is still undecided. Their segment
      // was written before the decision, so the daemon that ends the job will find it.
      const isSettled = ({ pendingsetDigest }: OpenUpload): boolean =>
        state === 'ended' || state === 'others' || (state === 'undecided' && pendingsetDigest !== undefined);
      const settled = due.filter(isSettled);
      for (const { upload } of settled) ledger.open.delete(uploadName(upload));
      // Forget the segments too. They list uploads that are no longer tracked here, so this ledger must not
      // delete them.
      if (settled.length > 0) ledger.segments.splice(0, segments.length);
    } finally {
      ledger.isSweeping = false;
    }
  }
}
