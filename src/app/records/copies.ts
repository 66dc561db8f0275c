import { CommitterError } from '../../core/errors.js';
import { formatUri, isWithin } from '../../core/uri.js';
import type { Job } from './job.js';
import type { Root, Roots } from './roots.js';
import { stagingRoots } from './staging-roots.js';

/**
 * True if the job was found in a staging root that the roots of its destination do not use, now or formerly. A backup of a
 * bucket holds such state. It still names the original files, so acting on it would change the original table.
 */
export function isCopy(roots: Roots, { root, destination }: Pick<Job, 'root' | 'destination'>): boolean {
  const owners = stagingRoots(roots.all.filter(({ uri }) => isWithin(uri, destination)));
  return owners.length > 0 && !owners.map(stagingUri).includes(stagingUri(root));
}

export function copyRefusal({ root, token, record }: Job): CommitterError {
  const staging = stagingUri(root);
  return new CommitterError(
    'UNSUPPORTED',
    `job ${token} in ${staging} counts as a copy and was not changed, because jobs for ${record.destination} use another staging root. If it is a copy, delete ${staging}/.queue/${token}/ and ${staging}/${token}/. If the staging root has moved, add the old one to roots[].formerStaging`,
  );
}

function stagingUri({ uri, staging }: Root): string {
  return formatUri({ scheme: uri.scheme, ...staging });
}
