import { UploadSet } from '../../core/uploads/abort-rule.js';
import { PackedList } from '../../core/collections/packed-list.js';
import { shortId } from '../../core/history/record.js';
import type { TaskName } from '../../core/ids.js';
import type { PendingSet } from '../../core/records/attempt-record.js';
import type { Change } from '../../core/records/change-record.js';
import { unreadable } from '../../core/records/codec.js';
import type { Winner } from '../../core/records/plan.js';
import { maxFilenames } from '../../core/records/success-marker.js';
import { formatUri, isSameBucket, parseUri, type StoreUri } from '../../core/uri.js';
import { patiently } from '../context.js';
import { strict } from '../support/refusals.js';
import type { RecordsContext } from './context.js';
import { fileCount, heldBytesOf, outputsOf } from './files-of.js';
import type { JobAttempt } from './job-attempt.js';
import { eachWinner, placeOf, WinnerReader } from './load-records.js';

/** A winner's inline files. */
export interface InlineSource {
  /** The number of inline files. */
  readonly files: number;
  /** Reads the whole pendingset, including the content of the inline files. */
  readonly read: () => Promise<PendingSet>;
}

/** Limits how many files are prefetched ahead of their publication. */
const maxFilesAhead = 10_000;

/**
 * Provides the winners' pendingsets during publication. They are kept in memory if all of them fit in
 * {@link AppOptions.heldBytes}. Otherwise they are read again when needed, which is safe because the
 * pendingset of a decision's winner never changes.
 */
export class WinnerSets {
  /** Every file, for the change record. */
  readonly added = new PackedList<Change>();
  /** The short ID of each file in {@link added}. */
  readonly #ids = new PackedList<string>();
  /** The number of files in each bucket. An array is fast enough, because few jobs write to more than one. */
  readonly buckets: { readonly first: StoreUri; files: number }[] = [];
  /** What the URIs of all files begin with. */
  #commonPrefix: string | undefined;
  /** All multipart uploads that the winners publish. */
  readonly uploads = new UploadSet();
  readonly #held = new Map<TaskName, PendingSet>();
  #heldFiles = 0;
  /** The remaining memory budget, in bytes. */
  #freeBytes: number;
  /** True while every pendingset that has uploads is in memory. */
  #holdsUploads = true;
  /** The number of inline files per task, for the winners that have any. */
  readonly #inlineFiles = new Map<TaskName, number>();
  readonly #reader: WinnerReader;

  /** @param winners the winners whose pendingsets will be passed to {@link add}, in any order. */
  constructor(
    private readonly ctx: RecordsContext,
    /** Any attempt of the job. */
    private readonly job: JobAttempt,
    private readonly winners: Iterable<Winner>,
  ) {
    this.#reader = new WinnerReader(job, patiently(ctx));
    this.#freeBytes = ctx.options.heldBytes;
  }

  /**
   * Loads the pendingsets that a plan publishes, and verifies each against the plan. Returns `undefined` if
   * one no longer exists.
   */
  static async load(
    ctx: RecordsContext,
    job: JobAttempt,
    winners: Iterable<Winner>,
    tolerance = strict,
  ): Promise<WinnerSets | undefined> {
    const sets = new WinnerSets(ctx, job, winners);
    const isWhole = await eachWinner(ctx, job, winners, tolerance, (set) => sets.add(set));
    return isWhole ? sets : undefined;
  }

  add(set: PendingSet): void {
    const files = fileCount(set);
    if (files === 0) return;
    for (const file of outputsOf([set])) {
      const uri = formatUri(file);
      this.added.add({ add: uri, size: file.lengthBytes });
      this.#ids.add(shortId(file.commitbridgeId));
      this.#count(file);
      this.#commonPrefix ??= uri;
      while (!uri.startsWith(this.#commonPrefix)) this.#commonPrefix = this.#commonPrefix.slice(0, -1);
    }
    const { task } = set.attempt;
    if (set.inline.length > 0) this.#inlineFiles.set(task, set.inline.length);
    const bytes = heldBytesOf(set);
    const isWanted = this.#holdsUploads || this.#heldFiles < maxFilenames;
    if (isWanted && bytes <= this.#freeBytes) {
      this.#freeBytes -= bytes;
      this.#heldFiles += files;
      this.#held.set(task, set);
    } else if (this.#holdsUploads && set.files.length > 0) this.#release();
    for (const file of set.files) this.uploads.add(file);
  }

  #count({ scheme, bucket, key }: StoreUri): void {
    const known = this.buckets.find(({ first }) => isSameBucket(first, { scheme, bucket }));
    if (known === undefined) this.buckets.push({ first: { scheme, bucket, key }, files: 1 });
    else known.files++;
  }

  /** Yields every file for the history, without reading a pendingset again. */
  *outputs(): Generator<{ readonly file: StoreUri; readonly size: number; readonly id: string }> {
    const ids = this.#ids[Symbol.iterator]();
    for (const change of this.added) {
      const id = String(ids.next().value);
      if ('add' in change) yield { file: parseUri(change.add, 'uri'), size: change.size, id };
    }
  }

  /** Whether every file is below the directory. */
  isWithin(directory: StoreUri): boolean {
    return this.#commonPrefix?.startsWith(`${formatUri(directory)}/`) ?? true;
  }

  /**
   * Releases the held pendingsets, except for enough to supply the file names for `_SUCCESS`. Reading them
   * again is cheaper than keeping them on the heap until the job is published.
   */
  #release(): void {
    this.#holdsUploads = false;
    this.#heldFiles = 0;
    for (const [task, set] of this.#held) {
      if (this.#heldFiles >= maxFilenames) this.#held.delete(task);
      else this.#heldFiles += fileCount(set);
    }
  }

  /** Yields the pendingsets that have uploads, in task order. */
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

  /** Returns up to `limit` output keys from the pendingsets in memory, so it never waits for the store. */
  firstKeys(limit: number): string[] {
    const keys: string[] = [];
    let left = this.#held.size;
    // A large job holds few pendingsets. Stop once all were seen, to avoid decompressing the rest of the
    // winner list.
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
    const ahead: { readonly files: number; readonly read: Promise<() => PendingSet> }[] = [];
    let filesAhead = 0;
    try {
      for (const winner of this.winners) {
        const { files, attempt } = winner;
        if (files === (this.#inlineFiles.get(attempt.task) ?? 0)) continue;
        const read = this.#fetch(winner);
        // Prevent an unhandled rejection. The error is thrown later, when this read is awaited.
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
      // Wait for the prefetches, so that no request is still in flight after the caller has moved on.
      await Promise.allSettled(ahead.map(({ read }) => read));
    }
  }

  /**
   * @throws CommitterError RECORD_UNREADABLE if the record is missing. Records are not deleted before the job
   * has ended.
   */
  async #fetch(winner: Winner): Promise<() => PendingSet> {
    const held = this.#held.get(winner.attempt.task);
    const decode = held === undefined ? await this.#reader.fetch(winner) : undefined;
    return () => {
      const set = held ?? decode?.();
      if (set !== undefined) return set;
      throw unreadable(placeOf(this.job.at(winner.jobAttempt), winner), 'it no longer exists');
    };
  }
}
