import { CommitterError } from '../../core/errors.js';
import { uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import { isStoreError, type ObjectHead, type StoreError } from '../../ports/object-store.js';

/** The FOREIGN_OBJECT errors. Each names one reason why an upload cannot produce its file, and how to recover. */

export interface FailingJob {
  readonly token: string;
  /** The plan overwrites existing objects, so `jobs abort` ends the job only with `--force`. */
  readonly overwrites: boolean;
}

export class ForeignObjectError extends CommitterError {
  /** @param problem the message without its advice, which no longer applies once the job is rolled back. */
  constructor(
    readonly problem: string,
    recovery: string,
    cause?: StoreError,
  ) {
    super('FOREIGN_OBJECT', `${problem}. Then ${recovery}`, { cause });
  }
}

/** The Complete succeeded, but the store kept the object of a newer upload. */
export function newerUploadWon(job: FailingJob, file: PendingFile): CommitterError {
  return foreignObject(
    `the upload of ${uriOf(file)} was completed, but the store kept another writer's object. That writer began its upload later, and S3 keeps the upload that began last. Make sure that only one job writes this key`,
    job,
  );
}

/** The store responded 409 to a Complete, and the upload no longer exists. */
export function discardedInConflict(job: FailingJob, file: PendingFile, cause: StoreError): CommitterError {
  return foreignObject(
    `the store discarded the upload ${file.uploadId} of ${uriOf(file)}, because another writer wrote that key at the same time: ${cause.message}. Make sure that only one job writes this key`,
    job,
    cause,
  );
}

/** The store rejects the upload's parts, or the upload no longer exists. `found` is the object at its key. */
export function unusableUpload(
  job: FailingJob,
  file: PendingFile,
  found: ObjectHead | undefined,
  cause?: StoreError,
): CommitterError {
  const upload = `the upload ${file.uploadId} of ${uriOf(file)}`;
  if (cause !== undefined && isStoreError(cause, 'invalid-parts')) {
    // `jobs abort --force` rejects a job whose uploads are all open, and `uploads abort` skips those of unfinished jobs.
    const abortFirst = job.overwrites
      ? ". Abort this upload with the store's own tool, such as `aws s3api abort-multipart-upload`"
      : '';
    return foreignObject(
      `the store refuses the parts of ${upload}: ${cause.message}. The task reported wrong part ETags or sizes, or a part was uploaded again after the task had committed${abortFirst}`,
      job,
      cause,
    );
  }
  const atKey =
    found === undefined
      ? 'there is no object there. Something else aborted the upload'
      : "the object there is another writer's. Either that writer replaced this job's file, or something else aborted the upload";
  return foreignObject(
    `${upload} is gone, and ${atKey}. Check for a lifecycle rule that aborts uploads too early, an S3A committer in the same directory (set fs.s3a.committer.abort.pending.uploads=false for it), fs.s3a.multipart.purge, and cleanup tools`,
    job,
    cause,
  );
}

export function foreignObject(problem: string, job: FailingJob, cause?: StoreError): CommitterError {
  const recovery = job.overwrites
    ? `end the job with \`commitbridge jobs abort ${job.token} --force\` and run it again. That command deletes the files that the job has published, and cannot restore the objects that they overwrote`
    : `roll the job back with \`commitbridge jobs abort ${job.token}\` and run it again`;
  return new ForeignObjectError(problem, recovery, cause);
}
