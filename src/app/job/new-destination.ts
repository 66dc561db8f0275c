// What SetupJob finds at the destination, which the commit later compares with what it finds.
import { mayGuardOverlap, showsOutput, type OverlapGuard } from '../../core/job/overlapping-runs.js';
import { replacementOf } from '../../core/job/replacement.js';
import type { JobOptions, JobRecord } from '../../core/records/job-record.js';
import { prefixOf, type StoreUri } from '../../core/uri.js';
import { isStoreError } from '../../ports/object-store.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { Root } from '../records/roots.js';
import { headFile } from '../support/heads.js';
import { listPages } from '../support/list-all.js';
import { isImpasse } from '../support/refusals.js';
import { fallback } from '../support/store-errors.js';

/** Whether the job asks to be guarded against an overlapping run, and its destination is new. */
export async function isNewDestination(
  attempt: JobAttempt,
  destination: StoreUri,
  options: JobOptions,
  guard: OverlapGuard | undefined,
): Promise<boolean> {
  if (guard === undefined || !mayGuardOverlap(options, guard)) return false;
  if (guard.destinationWasAbsent) return true;
  // An overlapping run may have committed since the first job attempt, so that attempt's answer counts.
  const earlier = await previousRecord(attempt);
  if (earlier !== undefined) return earlier.destinationWasNew === true;
  // A writer may be allowed to write a directory that it may not list.
  return isNew(attempt.root, destination).catch(
    fallback((error) => isStoreError(error, 'access-denied'), false),
  );
}

/**
 * Only an append is refused for a file at the destination. At commit, `replace` deletes such a file and
 * `fail` rejects it, if their scope is the destination.
 */
export async function appendsToFile(
  { store }: Root,
  uri: StoreUri,
  { conflictMode }: JobOptions,
): Promise<boolean> {
  return conflictMode === 'append' && (await headFile(store, uri)) !== undefined;
}

/** Returns the value of {@link JobRecord.destinationWasNoFile}. */
export async function wasNoFile(
  attempt: JobAttempt,
  destination: StoreUri,
  options: JobOptions,
): Promise<boolean> {
  const { extent } = replacementOf({ options });
  if (extent === 'nothing' || extent === 'destination') return false;
  const isAbsent = await headFile(attempt.root.store, destination).then(
    (head) => head === undefined,
    fallback(isImpasse, false),
  );
  // A task of an earlier job attempt may have created the file.
  return isAbsent || (await previousRecord(attempt))?.destinationWasNoFile === true;
}

async function previousRecord(attempt: JobAttempt): Promise<JobRecord | undefined> {
  for (let number = attempt.number - 1; number >= 0; number--) {
    const earlier = await attempt.at(number).readJob();
    if (earlier !== undefined) return earlier;
  }
  return undefined;
}

async function isNew({ store }: Root, destination: StoreUri): Promise<boolean> {
  for await (const page of listPages(store, destination.bucket, prefixOf(destination), { delimiter: '/' })) {
    const entries = [...page.prefixes, ...page.objects.map(({ key }) => key)];
    if (entries.some((entry) => showsOutput(destination.key, entry))) return false;
  }
  return true;
}
