import { isDataFile } from '../../core/destination/data-objects.js';
import { harmOfOverwrite } from '../../core/destination/wide-overwrite.js';
import { CommitterError, msg } from '../../core/errors.js';
import { replacementOf } from '../../core/job/replacement.js';
import type { JobOptions } from '../../core/records/job-record.js';
import { settings } from '../../core/text/advice.js';
import {
  formatUri,
  isPathSegment,
  isWithin,
  joinKey,
  parseUri,
  quote,
  type StoreUri,
} from '../../core/uri.js';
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
  options: JobOptions,
  homeKey: string | undefined,
): void {
  const { action, extent } = replacementOf({ options });
  if (action !== 'delete' || extent !== 'destination') return;
  const harm = harmOfOverwrite(destination, homeKey);
  if (harm === undefined) return;
  throw new CommitterError(
    'INVALID_FIELD',
    `the job was refused, because an ${harm}. Check that the destination has the table's name. If that place is one table, replace its partitions, or use commitbridge publish --force`,
  );
}

/** Checks the directories that the job names, and that the caller may write to each. */
export function checkConflictScope(
  roots: Roots,
  destination: StoreUri,
  options: JobOptions,
  principal: string,
): void {
  checkConflictPaths(roots, destination, options, principal);
  checkNamedPartitions(roots, destination, options, principal);
}

export const maxNamedPartitions = 10_000;

function checkNamedPartitions(
  roots: Roots,
  destination: StoreUri,
  { conflictMode, conflictScope, replacePartitions: names = [], keepPartitionDirectories }: JobOptions,
  principal: string,
): void {
  const invalid = (problem: string): CommitterError =>
    new CommitterError('INVALID_FIELD', msg`${settings.replacePartitions} ${problem}`);
  if (conflictScope !== 'named') {
    if (names.length === 0 && keepPartitionDirectories !== true) return;
    throw invalid('and options.keep_partition_directories require CONFLICT_SCOPE_NAMED_PARTITIONS');
  }
  if (conflictMode !== 'replace') {
    throw new CommitterError(
      'INVALID_FIELD',
      msg`${settings.replacePartitions} needs an overwrite, but ${settings.conflictMode} is ${conflictMode}`,
    );
  }
  if (names.length === 0)
    throw invalid('is empty, so the job would replace nothing. Name at least one partition');
  if (names.length > maxNamedPartitions)
    throw invalid(
      `has ${names.length} names, and the limit is ${maxNamedPartitions}. Name their parent directories, or split the job`,
    );
  for (const name of names) {
    if (!name.split('/').every(isPathSegment) || !isDataFile('', `${name}/file`)) {
      throw invalid(
        `has ${quote(name)}, which is not a partition below the destination. Give a relative path such as day=1 or year=2026/month=3, without a hidden name and without a slash at either end`,
      );
    }
    const uri = formatUri({ ...destination, key: joinKey(destination.key, name) });
    roots.resolve(parseUri(uri, 'options.replace_partitions'), principal);
  }
}

export const maxConflictPaths = 1_000;

function checkConflictPaths(
  roots: Roots,
  destination: StoreUri,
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
