import { isPrivateStaging } from '../layout/staging-layout.js';
import type { JobRecord } from '../records/job-record.js';

/** A rerun that uses another staging root cannot find the key's receipt. */
export function keyWarnings(staging: string, { options, committedBy }: JobRecord): string[] {
  if (options.idempotencyKey === undefined || committedBy !== undefined || !isPrivateStaging(staging))
    return [];
  return [
    `The idempotency key is stored in this user's private staging root, ${staging}. A rerun that cannot see that directory, as on another host or in a new container, may miss the key and publish again. Give every run the same staging root, with --staging or the job's option staging. The keys that are used until then stay in the private one, where only this user's runs find them.`,
  ];
}
