import { CommitterError } from '../../core/errors.js';
import { uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import { isStoreError, type ObjectHead, type StoreError } from '../../ports/object-store.js';

/** The FOREIGN_OBJECT errors. Each names one reason why an upload cannot produce its file. */

/** The store responded 409 to a Complete, and the upload no longer exists. */
export function discardedInConflict(file: PendingFile, cause: StoreError): CommitterError {
  return foreignObject(
    `the store discarded the upload ${file.uploadId} of ${uriOf(file)}, because another writer wrote that key at the same time: ${cause.message}. Make sure that only one job writes this key`,
    cause,
  );
}

/** The store rejects the upload's parts, or the upload no longer exists. `found` is the object at its key. */
export function unusableUpload(
  file: PendingFile,
  found: ObjectHead | undefined,
  cause?: StoreError,
): CommitterError {
  const upload = `the upload ${file.uploadId} of ${uriOf(file)}`;
  if (cause !== undefined && isStoreError(cause, 'invalid-parts')) {
    return foreignObject(
      `the store refuses the parts of ${upload}: ${cause.message}. The task reported wrong part ETags or sizes, or a part was uploaded again after the task had committed`,
      cause,
    );
  }
  const atKey =
    found === undefined
      ? 'there is no object there. Something else aborted the upload'
      : "the object there is another writer's. Either that writer replaced this job's file, or something else aborted the upload";
  return foreignObject(
    `${upload} is gone, and ${atKey}. Check for a lifecycle rule that aborts uploads too early, an S3A committer in the same directory (set fs.s3a.committer.abort.pending.uploads=false for it), fs.s3a.multipart.purge, and cleanup tools`,
    cause,
  );
}

export function foreignObject(problem: string, cause?: StoreError): CommitterError {
  return new CommitterError('FOREIGN_OBJECT', problem, { cause });
}
