import type { AttemptRecord, UploadIdentity } from './records/attempt-record.js';
import { uploadsIn } from './records/attempt-record.js';
import { TextSet } from './collections/text-set.js';

/**
 * Returns the uploads that can be aborted before the job is decided. The attempt's tombstone must have been
 * written before any pendingset, and no earlier job attempt may have a pendingset for it. A tombstone that
 * overwrote a pendingset is not enough, because a job commit may have read that pendingset just before and
 * may still publish it.
 */
export function abortableBeforeDecision(
  record: AttemptRecord | undefined,
  lowerPendingSetExists: boolean,
): readonly UploadIdentity[] {
  if (record?.kind !== 'tombstone' || record.replaced !== undefined || lowerPendingSetExists) return [];
  return record.named;
}

/**
 * Returns the uploads to abort after the decision: all uploads in the records and the ledger that are not
 * published.
 */
export function losers(
  records: Iterable<AttemptRecord>,
  ledger: Iterable<UploadIdentity>,
  winning: Pick<UploadSet, 'has'>,
): UploadIdentity[] {
  const found = new Map<string, UploadIdentity>();
  const add = (upload: UploadIdentity): void => {
    if (!winning.has(upload)) found.set(uploadName(upload), upload);
  };
  for (const record of records) uploadsIn(record).forEach(add);
  for (const upload of ledger) add(upload);
  return [...found.values()];
}

/**
 * A compact set of uploads, such as those that a decision publishes. {@link TextSet} allows very rare false
 * positives. A false positive only leaves a losing upload open.
 */
export class UploadSet {
  readonly #names = new TextSet();

  add(upload: UploadIdentity): void {
    this.#names.add(uploadName(upload));
  }

  has(upload: UploadIdentity): boolean {
    return this.#names.has(uploadName(upload));
  }
}

/**
 * A unique name for an upload. It includes the key, because stores guarantee unique upload IDs only per key.
 */
export function uploadName(upload: UploadIdentity): string {
  return `${upload.scheme}://${upload.bucket}/${upload.key}?${upload.uploadId}`;
}
