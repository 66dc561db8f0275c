// Keeps a job whose directory was absent from joining another job's output
// (docs/design/hadoop.md#overlapping-runs).
import { pushAll } from '../../core/collections/push-all.js';
import { isDataFile } from '../../core/destination/data-objects.js';
import { CommitterError } from '../../core/errors.js';
import { showsOutput } from '../../core/job/overlapping-runs.js';
import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import { isSuccessMarker } from '../../core/records/success-marker.js';
import { formatUri, prefixOf } from '../../core/uri.js';
import { isStoreError } from '../../ports/object-store.js';
import type { Job } from '../records/job.js';
import { listPages } from '../support/list-all.js';
import { fallback } from '../support/store-errors.js';
import type { OutputDirectories } from './output-keys.js';

/** @throws CommitterError DESTINATION_EXISTS if an absent destination has got another job's output. */
export async function refuseRivalOutput(job: Job, own: OutputDirectories): Promise<void> {
  if (job.record.destinationWasAbsent !== true) return;
  // A writer may be allowed to write a directory that it may not list.
  const key = await findRivalOutput(job, own, prefixOf(job.destination)).catch(
    fallback((error) => isStoreError(error, 'access-denied'), undefined),
  );
  if (key === undefined) return;
  throw new CommitterError(
    'DESTINATION_EXISTS',
    `another job has written ${formatUri({ ...job.destination, key })} since this job found its output directory absent. The job was probably submitted twice. This run has published nothing, and the other job's files are unchanged. To replace them, delete the directory and run the job again`,
  );
}

/**
 * Returns the key of the destination's success marker, or of a data file that a daemon has published. The
 * job's own tasks may have written other files there without the committer. A subdirectory may be the
 * separate output of another job, so it counts only if it has no marker, and if it is a partition or this
 * job writes to it too.
 */
async function findRivalOutput(
  job: Job,
  own: OutputDirectories,
  prefix: string,
): Promise<string | undefined> {
  const { root, destination } = job;
  const { bucket } = destination;
  const files: string[] = [];
  const subdirectories: string[] = [];
  for await (const { objects, prefixes } of listPages(root.store, bucket, prefix, { delimiter: '/' })) {
    const keys = objects.map(({ key }) => key);
    const marker = keys.find(isSuccessMarker);
    if (marker !== undefined) return prefix === prefixOf(destination) ? marker : undefined;
    pushAll(
      files,
      keys.filter((key) => isDataFile(destination.key, key)),
    );
    pushAll(
      subdirectories,
      prefixes.filter((entry) => showsOutput(destination.key, entry)),
    );
  }
  for (const key of files)
    if ((await root.store.head({ bucket, key }))?.metadata[commitbridgeIdName] !== undefined) return key;
  for (const subdirectory of subdirectories) {
    const isPartition = subdirectory.includes('=', prefix.length);
    if (!isPartition && !(await own.has({ ...destination, key: subdirectory.slice(0, -1) }))) continue;
    const key = await findRivalOutput(job, own, subdirectory);
    if (key !== undefined) return key;
  }
  return undefined;
}
