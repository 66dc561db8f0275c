import { harmOfOverwrite } from '../../core/destination/wide-overwrite.js';
import { CommitterError } from '../../core/errors.js';
import type { JobOptions } from '../../core/records/job-record.js';
import { isWithin, parseUri, quote } from '../../core/uri.js';
import type { JobAddress } from '../records/job-directory.js';
import type { Roots } from '../records/roots.js';

export function checkReplaceHidden({ replaceHidden, conflictMode }: JobOptions): void {
  if (replaceHidden !== true || conflictMode === 'replace') return;
  throw new CommitterError(
    'INVALID_FIELD',
    `options.replace_hidden requires CONFLICT_MODE_REPLACE, but the conflict mode is ${conflictMode}`,
  );
}

export function refuseWideOverwrite(
  { destination }: JobAddress,
  { conflictMode, conflictScope }: JobOptions,
  homeKey: string | undefined,
): void {
  if (conflictMode !== 'replace' || conflictScope !== 'destination') return;
  const harm = harmOfOverwrite(destination, homeKey);
  if (harm === undefined) return;
  throw new CommitterError(
    'INVALID_FIELD',
    `the job was refused, because an ${harm}. Check that the destination has the table's name. If that place is one table, replace its partitions, or use commitbridge publish --force`,
  );
}

export const maxConflictPaths = 1_000;

/** Checks that the caller may write to each directory that `replace` would empty. */
export function checkConflictPaths(
  roots: Roots,
  { destination }: JobAddress,
  { conflictScope, conflictPaths, allowOtherLocations }: JobOptions,
  principal: string,
): void {
  if (conflictPaths.length > maxConflictPaths || (conflictScope !== 'paths' && conflictPaths.length > 0)) {
    throw new CommitterError(
      'INVALID_FIELD',
      `options.conflict_paths requires CONFLICT_SCOPE_PATHS and allows at most ${maxConflictPaths} entries; got ${conflictPaths.length}`,
    );
  }
  for (const path of conflictPaths) {
    const uri = parseUri(path, 'options.conflict_paths');
    roots.resolve(uri, principal);
    if (!allowOtherLocations && !isWithin(destination, uri)) {
      throw new CommitterError(
        'PATH_OUTSIDE_DESTINATION',
        `${quote(path)} is not below the job's destination`,
      );
    }
  }
}
