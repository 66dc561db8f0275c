import { pendingSetDigest, type PendingSet, type UploadIdentity } from '../../core/records/attempt-record.js';
import { bytesOfFile, heldBytesOf, identityOf } from './files-of.js';
import type { JobAttempt, ListedRecord } from './job-attempt.js';
import { sameEtag } from './record-set.js';

export interface WrittenSet {
  readonly set: PendingSet;
  /** Made while tasks run side by side, not in the commit that all wait for. */
  readonly digest: string;
  readonly etag: string;
}

/**
 * Pendingsets and ledger segments that this daemon wrote, for the commit of their job, which may be its own as well. A
 * listing tells each record's ETag: where that is still the one that was written, the record needs no GET. What nobody takes
 * makes room for what comes later.
 */
export class WrittenRecords {
  readonly #sets: Held<WrittenSet>;
  readonly #segments: Held<readonly UploadIdentity[]>;

  /** @param maxBytes of both kinds: each has half. */
  constructor(maxBytes: number) {
    this.#sets = new Held(maxBytes / 2);
    this.#segments = new Held(maxBytes / 2);
  }

  add(job: JobAttempt, set: PendingSet, etag: string): void {
    if (etag === '') return;
    const name = nameOf(job, job.layout.record(set.attempt.task, set.attempt.number));
    this.#sets.add(name, heldBytesOf(set), () => ({ set, digest: pendingSetDigest(set), etag }));
  }

  /** Gives it away; `undefined` where it isn't known, or another record is there by now. */
  take(job: JobAttempt, { key, etag }: ListedRecord): WrittenSet | undefined {
    const written = this.#sets.take(nameOf(job, key));
    return sameEtag(written?.etag, etag) ? written : undefined;
  }

  /** A record group is one too. */
  addSegment(job: JobAttempt, key: string, uploads: readonly UploadIdentity[]): void {
    // One without uploads has its name.
    this.#segments.add(nameOf(job, key), (uploads.length + 1) * bytesOfFile, () => uploads.map(identityOf));
  }

  /** Gives away the uploads that a segment names, which never changes; `undefined` where it isn't known. */
  takeUploads(job: JobAttempt, key: string): readonly UploadIdentity[] | undefined {
    return this.#segments.take(nameOf(job, key));
  }
}

/** The newest values that fit. */
class Held<T> {
  /** Oldest first. */
  readonly #held = new Map<string, { readonly value: T; readonly bytes: number }>();
  #bytes = 0;

  constructor(private readonly maxBytes: number) {}

  /** `make` is called where it fits. */
  add(name: string, bytes: number, make: () => T): void {
    this.take(name);
    if (bytes > this.maxBytes) return;
    for (const oldest of this.#held.keys()) {
      if (this.#bytes + bytes <= this.maxBytes) break;
      this.take(oldest);
    }
    this.#held.set(name, { value: make(), bytes });
    this.#bytes += bytes;
  }

  take(name: string): T | undefined {
    const held = this.#held.get(name);
    if (held === undefined) return undefined;
    this.#held.delete(name);
    this.#bytes -= held.bytes;
    return held.value;
  }
}

/** Two stores may have buckets of one name. */
function nameOf({ root, bucket }: JobAttempt, key: string): string {
  return `${root.storeName} ${bucket}/${key}`;
}
