import { isPrivateStaging } from '../layout/staging-layout.js';
import type { JobOptions, JobRecord } from '../records/job-record.js';
import { formatUri, type StoreUri } from '../uri.js';

/** Describes likely mistakes in a job's settings. A refusal would break programs that mean what they say. */
export function setupWarnings(destination: StoreUri, { conflictMode, conflictScope }: JobOptions): string[] {
  if (destination.key !== '' || conflictMode !== 'replace' || conflictScope !== 'destination') return [];
  return [
    `This job replaces all of ${formatUri(destination)}, so its commit deletes every table there. If the table's name is missing from the destination, stop the job now.`,
  ];
}

/** A rerun that uses another staging root cannot find the key's receipt. */
export function keyWarnings(staging: string, { options, committedBy }: JobRecord): string[] {
  if (options.idempotencyKey === undefined || committedBy !== undefined || !isPrivateStaging(staging))
    return [];
  return [
    `The idempotency key is stored in this user's private staging root, ${staging}. A rerun as another user, on another host or in a new container may miss the key and publish again. Give every run the same staging root, with --staging or the job's option staging. The keys that are used until then stay in the private one, where only this user's runs find them.`,
  ];
}
