import type { JobOptions } from '../records/job-record.js';
import { formatUri, type StoreUri } from '../uri.js';

/** Describes likely mistakes in a job's settings. A refusal would break programs that mean what they say. */
export function setupWarnings(destination: StoreUri, { conflictMode, conflictScope }: JobOptions): string[] {
  if (destination.key !== '' || conflictMode !== 'replace' || conflictScope !== 'destination') return [];
  return [
    `This job replaces all of ${formatUri(destination)}, so its commit deletes every table there. If the table's name is missing from the destination, stop the job now.`,
  ];
}
