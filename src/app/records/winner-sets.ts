import { UploadSet } from '../../core/abort-rule.js';
import type { TaskName } from '../../core/ids.js';
import type { PendingSet } from '../../core/records/attempt-record.js';
import { unreadable } from '../../core/records/codec.js';
import type { Winner } from '../../core/records/plan.js';
import { maxFilenames } from '../../core/records/success-marker.js';
import { patiently, type AppContext } from '../context.js';
import { fileCount, heldBytesOf, outputsOf } from './files-of.js';
import type { JobAttempt } from './job-attempt.js';
import { eachWinner, placeOf, WinnerReader } from './load-records.js';

/** A winner's inline files. */
export interface InlineSource {
  /** How many. */
  readonly files: number;
  /** The whole set, with their content. */
  readonly read: () => Promise<PendingSet>;
}

/** Files of sets that were read ahead of their publication. */
const maxFilesAhead = 10_000;
/** Uploads, which takes a fraction of a millisecond. */
const notedAtOnce = 100;

/**
 * The pendingsets that are published, of a job of any size: they are held where {@link AppOptions.heldBytes} allows it for
 * all, otherwise they are read again where they are needed. Records are immutable while they are winners of a decision.
 */
export class WinnerSets {
  readonly #uploads = new UploadSet();
  /** Whose uploads aren't in it yet: the decision, which doesn't need them, goes first where the sets are held anyway. */
  readonly #unnoted: PendingSet['files'][] = [];
  readonly #held = new Map<TaskName, PendingSet>();
  #heldFiles = 0;
  /** Bytes that may be held besides. */
  #room: number;
  /** Every set that has uploads is held. */
  #holdsUploads = true;
  /** Of the winners that have some. */
  readonly #inlineFiles = new Map<TaskName, number>();
  readonly #reader: WinnerReader;

  /** @param winners whose sets are added, in any order. */
  constructor(
    private readonly ctx: AppContext,
    /** Any attempt of the job. */
    private readonly job: JobAttempt,
    private readonly winners: Iterable<Winner>,
  ) {
    this.#reader = new WinnerReader(job, ctx.pace, patiently(ctx));
    this.#room = ctx.options.heldBytes;
  }

  /**
   * Those that a plan publishes, each as the plan saw it; `undefined` where one is gone. By force
   * ({@link AppContext.leaveOut}): those that can be read.
   */
  static async load(
    ctx: AppContext,
    job: JobAttempt,
    winners: Iterable<Winner>,
  ): Promise<WinnerSets | undefined> {
    const sets = new WinnerSets(ctx, job, winners);
    const isWhole = await eachWinner(ctx, job, winners, (set) => sets.add(set));
    return isWhole ? sets : undefined;
  }

  add(set: PendingSet): void {
    const files = fileCount(set);
    if (files === 0) return;
    const { task } = set.attempt;
    if (set.inline.length > 0) this.#inlineFiles.set(task, set.inline.length);
    const bytes = heldBytesOf(set);
    const isWanted = this.#holdsUploads || this.#heldFiles < maxFilenames;
    if (isWanted && bytes <= this.#room) {
      this.#room -= bytes;
      this.#heldFiles += files;
      this.#held.set(task, set);
    } else if (this.#holdsUploads && set.files.length > 0) this.#release();
    if (set.files.length > 0) this.#unnoted.push(set.files);
    // These, and some of those that were held.
    if (!this.#holdsUploads) this.#note(set.files.length + notedAtOnce);
  }

  /** All that they publish by a Complete. */
  async uploads(): Promise<UploadSet> {
    while (this.#unnoted.length > 0) await this.ctx.pace.run(() => this.#note(notedAtOnce));
    return this.#uploads;
  }

  /** So many, or a set more; the newest first. */
  #note(count: number): void {
    for (let left = count; left > 0;) {
      const files = this.#unnoted.pop();
      if (files === undefined) return;
      for (const file of files) this.#uploads.add(file);
      left -= files.length;
    }
  }

  /** Keeps the names for the marker: a few reads cost less than what would be on the heap until the job is published. */
  #release(): void {
    this.#holdsUploads = false;
    this.#heldFiles = 0;
    for (const [task, set] of this.#held) {
      if (this.#heldFiles >= maxFilenames) this.#held.delete(task);
      else this.#heldFiles += fileCount(set);
    }
  }

  /** Those with uploads, in the order of tasks. */
  withUploads(): Iterable<PendingSet> | AsyncIterable<PendingSet> {
    return this.#holdsUploads ? this.#heldWithUploads() : this.#readAhead();
  }

  *inlineSources(): Generator<InlineSource> {
    if (this.#inlineFiles.size === 0) return;
    for (const winner of this.winners) {
      const files = this.#inlineFiles.get(winner.attempt.task);
      if (files !== undefined) yield { files, read: async () => (await this.#fetch(winner))() };
    }
  }

  /** The first final keys of those that are held: no read delays who asks. */
  firstKeys(limit: number): string[] {
    const keys: string[] = [];
    let left = this.#held.size;
    // Of a large job few are held: the other winners needn't be unpacked for it.
    if (left === 0) return keys;
    for (const { attempt } of this.winners) {
      const held = this.#held.get(attempt.task);
      if (held === undefined) continue;
      for (const { key } of outputsOf([held])) {
        keys.push(key);
        if (keys.length === limit) return keys;
      }
      if (--left === 0) return keys;
    }
    return keys;
  }

  *#heldWithUploads(): Generator<PendingSet> {
    for (const { attempt } of this.winners) {
      const set = this.#held.get(attempt.task);
      if (set !== undefined && set.files.length > 0) yield set;
    }
  }

  async *#readAhead(): AsyncGenerator<PendingSet> {
    const ahead: { readonly files: number; readonly read: Promise<() => Promise<PendingSet>> }[] = [];
    let filesAhead = 0;
    try {
      for (const winner of this.winners) {
        const { files, attempt } = winner;
        if (files === (this.#inlineFiles.get(attempt.task) ?? 0)) continue;
        const read = this.#fetch(winner);
        // It is waited for in its turn.
        read.catch(() => undefined);
        ahead.push({ files, read });
        filesAhead += files;
        while (ahead.length >= this.ctx.options.recordConcurrency || filesAhead >= maxFilesAhead) {
          const first = ahead.shift();
          if (first === undefined) break;
          yield (await first.read)();
          filesAhead -= first.files;
        }
      }
      for (const { read } of ahead) yield (await read)();
    } finally {
      // Nothing goes on behind the caller's back.
      await Promise.allSettled(ahead.map(({ read }) => read));
    }
  }

  /** @throws CommitterError RECORD_UNREADABLE where it is gone: no record goes before the job's end. */
  async #fetch(winner: Winner): Promise<() => Promise<PendingSet>> {
    const held = this.#held.get(winner.attempt.task);
    const decode = held === undefined ? await this.#reader.fetch(winner) : undefined;
    return async () => {
      const set = held ?? (await decode?.());
      if (set !== undefined) return set;
      throw unreadable(placeOf(this.job.at(winner.jobAttempt), winner), 'it is gone');
    };
  }
}
