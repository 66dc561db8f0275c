import { LRUCache } from 'lru-cache';
import { pendingSetDigest, type PendingSet, type UploadIdentity } from '../../core/records/attempt-record.js';
import { sameEtag } from '../../core/records/etag.js';
import { bytesOfFile, heldBytesOf, identityOf } from './files-of.js';
import type { JobAttempt, ListedRecord } from './job-attempt.js';
import { stagedName } from './roots.js';

export interface WrittenSet {
  readonly set: PendingSet;
  /** Computed at task commit, where tasks run in parallel, so that the job commit need not do it. */
  readonly digest: string;
  readonly etag: string;
}

/**
 * Caches the pendingsets and ledger segments that this daemon wrote, in case the same daemon commits the job.
 * If the listed ETag of a record matches the cached one, the commit needs no GET for it. The oldest entries
 * are evicted first.
 */
export class WrittenRecords {
  readonly #sets: LRUCache<string, WrittenSet>;
  readonly #segments: LRUCache<string, readonly UploadIdentity[]>;

  /** @param maxBytes the total budget. Pendingsets and segments get half each. */
  constructor(maxBytes: number) {
    const maxSize = Math.max(1, Math.floor(maxBytes / 2));
    this.#sets = new LRUCache({ maxSize });
    this.#segments = new LRUCache({ maxSize });
  }

  add(job: JobAttempt, set: PendingSet, etag: string): void {
    if (etag === '') return;
    const name = stagedName(job.root, job.layout.record(set.attempt.task, set.attempt.number));
    const size = heldBytesOf(set);
    // The digest of a record that cannot be kept would be computed in vain.
    if (size > this.#sets.maxSize) this.#sets.delete(name);
    else this.#sets.set(name, { set, digest: pendingSetDigest(set), etag }, { size });
  }

  /**
   * Removes and returns a cached record. Returns `undefined` if it is not cached, or the listed ETag differs.
   */
  take(job: JobAttempt, { key, etag }: ListedRecord): WrittenSet | undefined {
    const written = take(this.#sets, stagedName(job.root, key));
    return sameEtag(written?.etag, etag) ? written : undefined;
  }

  /** Caches the uploads of a ledger segment or a record group. */
  addSegment(job: JobAttempt, key: string, uploads: readonly UploadIdentity[]): void {
    // The extra 1 accounts for the key, so that an empty segment is not free.
    const size = (uploads.length + 1) * bytesOfFile;
    this.#segments.set(stagedName(job.root, key), uploads.map(identityOf), { size });
  }

  /** Removes and returns a cached segment's uploads. Segments never change, so no ETag is needed. */
  takeUploads(job: JobAttempt, key: string): readonly UploadIdentity[] | undefined {
    return take(this.#segments, stagedName(job.root, key));
  }
}

function take<T extends object>(cache: LRUCache<string, T>, name: string): T | undefined {
  const value = cache.get(name);
  cache.delete(name);
  return value;
}
