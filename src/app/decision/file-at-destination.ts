// A file with the name of the destination hides the whole directory from Hadoop's readers.
import { CommitterError } from '../../core/errors.js';
import { uriOf } from '../../core/records/attempt-record.js';
import type { DeletionList } from '../../core/records/plan.js';
import type { Job } from '../records/job.js';
import { findListed, headFile } from '../support/heads.js';
import { isImpasse } from '../support/refusals.js';
import { fallback } from '../support/store-errors.js';
import type { Overwritten } from './overwrites.js';

/** Whether a file has taken the destination's name since the job's setup. */
export async function hasNewFileAtDestination({ root, destination, record }: Job): Promise<boolean> {
  // SetupJob refuses an append to a file, so an append needs no note of what SetupJob found.
  if (record.options.conflictMode !== 'append' && record.destinationWasNoFile !== true) return false;
  const head = await headFile(root.store, destination).catch(fallback(isImpasse, undefined));
  if (head === undefined) return false;
  // A server with real directories may respond to this HEAD for a directory that an upload has created.
  return (await findListed(root.store, destination).catch(fallback(isImpasse, head))) !== undefined;
}

/**
 * Call this if {@link hasNewFileAtDestination} is true.
 *
 * @throws CommitterError DESTINATION_EXISTS unless the job deletes or overwrites that file anyway.
 */
export function refuseFileAtDestination(job: Job, deletions: DeletionList, overwritten: Overwritten): void {
  const uri = uriOf(job.destination);
  if (overwritten.has(uri)) return;
  for (const deletion of deletions) if (uriOf(deletion) === uri) return;
  throw new CommitterError(
    'DESTINATION_EXISTS',
    `cannot commit to ${uri}, because a file of that name has appeared since the job's setup and would hide the job's files from readers. A task has probably copied a file to the output directory, which does not exist before the commit. Nothing was published. Delete the file, and let the task copy to its work path or to a full file name`,
  );
}
