import { CommitterError } from '../../core/errors.js';
import { uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import type { CompleteError } from '../../core/uploads/complete-verdict.js';
import { StoreError } from '../../ports/object-store.js';

/**
 * Puts a verdict into words.
 *
 * @param cause is `undefined` only if the store responded 200 for an upload that is gone.
 */
export function completeError(
  verdict: CompleteError,
  file: PendingFile,
  isKeyTaken: boolean,
  cause?: StoreError,
): Error {
  const upload = `the upload ${file.uploadId} of ${uriOf(file)}`;
  const lost = (text: string): Error => new CommitterError('FOREIGN_OBJECT', text, { cause });
  if (verdict === 'gone' || cause === undefined) {
    const atKey = isKeyTaken
      ? "the object there is another writer's. Either that writer replaced this job's file, or something else aborted the upload"
      : 'there is no object there. Something else aborted the upload';
    return lost(
      `${upload} is gone, and ${atKey}. Check for a lifecycle rule that aborts uploads too early, an S3A committer in the same directory (set fs.s3a.committer.abort.pending.uploads=false for it), fs.s3a.multipart.purge, and cleanup tools`,
    );
  }
  switch (verdict) {
    case 'discarded':
      return lost(
        `the store discarded ${upload}, because another writer wrote that key at the same time: ${cause.message}. Make sure that only one job writes this key`,
      );
    case 'bad parts':
      return lost(
        `the store refuses the parts of ${upload}: ${cause.message}. The task reported wrong part ETags or sizes, or a part was uploaded again after the task had committed`,
      );
    case 'refused': {
      const likely =
        " (check the bucket's encryption key, its policy, and any retention policy on the existing object)";
      const text = `the store refuses to complete ${uriOf(file)}: ${cause.message}. The upload still exists, so no data is lost. Fix the cause${cause.details.hasAdvice === true ? '' : likely}, then commit the job again`;
      return new CommitterError('STORE_ACCESS_DENIED', text, { cause });
    }
    case 'unavailable':
      return new StoreError('unavailable', cause.message, cause.details);
    case 'rethrow':
      return cause;
  }
}
