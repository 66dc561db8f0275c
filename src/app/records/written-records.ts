import type { PendingSet } from '../../core/records/attempt-record.js';
import { heldBytesOf } from './files-of.js';
import type { JobAttempt, ListedRecord } from './job-attempt.js';
import type { WrittenGroup } from './record-groups.js';
import { sameEtag } from './record-set.js';

interface Written {
  readonly sets: readonly PendingSet[];
  /** Of what may be overwritten. */
  readonly etag?: string;
}

/**
 * Pendingsets that this daemon wrote, for the commit of their job, which may be its own as well. A listing tells each
 * record's ETag: where that is still the one that was written, the record needs no GET. What nobody takes makes room for
 * what comes later.
 */
export class WrittenRecords {
  /** Oldest first. */
  readonly #held = new Map<string, Written & { readonly bytes: number }>();
  #bytes = 0;

  constructor(private readonly maxBytes: number) {}

  add(job: JobAttempt, set: PendingSet, etag: string): void {
    const { task, number } = set.attempt;
    this.#hold(nameOf(job, job.layout.record(task, number)), { sets: [set], etag });
  }

  /** Gives it away; `undefined` where it isn't known, or another record is there by now. */
  take(job: JobAttempt, { key, etag }: ListedRecord): PendingSet | undefined {
    const written = this.#remove(nameOf(job, key));
    return sameEtag(written?.etag, etag) ? written?.sets[0] : undefined;
  }

  /** Only its uploads will be asked for. */
  addGroup(job: JobAttempt, { key, sets }: WrittenGroup): void {
    this.#hold(nameOf(job, key), { sets: sets.map((set) => ({ ...set, inline: [] })) });
  }

  /** Gives away the uploads that a group names, which never changes; `undefined` where it isn't known. */
  takeUploads(job: JobAttempt, key: string): PendingSet['files'] | undefined {
    return this.#remove(nameOf(job, key))?.sets.flatMap(({ files }) => files);
  }

  #hold(name: string, written: Written): void {
    this.#remove(name);
    const bytes = written.sets.reduce((sum, set) => sum + heldBytesOf(set), 0);
    if (bytes > this.maxBytes || written.etag === '') return;
    for (const oldest of this.#held.keys()) {
      if (this.#bytes + bytes <= this.maxBytes) break;
      this.#remove(oldest);
    }
    this.#held.set(name, { ...written, bytes });
    this.#bytes += bytes;
  }

  #remove(name: string): Written | undefined {
    const written = this.#held.get(name);
    if (written === undefined) return undefined;
    this.#held.delete(name);
    this.#bytes -= written.bytes;
    return written;
  }
}

/** Two stores may have buckets of one name. */
function nameOf({ root, bucket }: JobAttempt, key: string): string {
  return `${root.storeName} ${bucket}/${key}`;
}
