import { ByDirectory } from '../collections/by-directory.js';
import { CommitterError } from '../errors.js';
import { sha256Hex } from '../records/canonical-json.js';
import type { JobOptions } from '../records/job-record.js';
import type { Receipt } from '../records/receipt.js';
import { parseUri, type StoreUri } from '../uri.js';
import { maxReceiptDirectories } from './key-use.js';
import { readMarginMs } from './stale-read.js';
import { actionIn, type Situation } from './used-key-rules.js';

/** What an application's own deletions mean for its idempotency keys (docs/decisions/0089). */

/** What a client reports about a directory that it has emptied. The jar of 0.2.0 reports none of this. */
interface DeletionFacts {
  /** The directory has a data file that the client has not written there since the deletion. */
  readonly hasOtherFiles?: boolean | undefined;
  /** The directory has rows that the client has written without a used key. */
  readonly hasUnkeyedRefill?: boolean | undefined;
  readonly byOtherSession?: boolean | undefined;
}

/** A directory that a client has emptied, with its subdirectories. */
export interface OwnDeletion extends DeletionFacts {
  readonly directory: string;
  readonly ageMillis: number;
  /** The age of the newest rows that the client has written there since, if they may be a copy. */
  readonly refillAgeMillis?: number | undefined;
  /** The date of the newest file from which the client has read such rows. */
  readonly refillModifiedMillis?: number | undefined;
}

/** The same deletion on the daemon's monotonic clock. */
export interface Deletion extends DeletionFacts {
  readonly directory: StoreUri;
  readonly atMs: number;
  readonly refill: Moment;
}

/** One time on two clocks. */
export interface Moment {
  readonly monotonicMs: number;
  readonly storeMs: number;
}

export const maxDeletions = 10_000;

/** @throws CommitterError INVALID_FIELD */
export function deletionsOf(given: readonly OwnDeletion[], monotonicMs: number): Deletion[] {
  const isInvalid = ({ ageMillis, refillAgeMillis = 0, refillModifiedMillis = 0 }: OwnDeletion): boolean =>
    Math.min(ageMillis, refillAgeMillis, refillModifiedMillis) < 0;
  if (given.length > maxDeletions || given.some(isInvalid)) {
    throw new CommitterError(
      'INVALID_FIELD',
      `own_deletions allows at most ${maxDeletions} entries, and no time that is negative or too large`,
    );
  }
  return given.map(
    ({ directory, ageMillis, refillAgeMillis = Infinity, refillModifiedMillis = 0, ...facts }) => ({
      ...facts,
      directory: parseUri(directory, 'own_deletions.directory'),
      atMs: monotonicMs - ageMillis,
      refill: { monotonicMs: monotonicMs - refillAgeMillis, storeMs: refillModifiedMillis || -Infinity },
    }),
  );
}

/**
 * Chooses between two ages of a receipt. The daemons' clocks are precise enough to order the statements of a
 * quick program, but only the store's clock is the same for every host.
 */
export function receiptAgeMs(byDaemonsMs: number, byStoreMs: number): number {
  return Math.abs(byDaemonsMs - byStoreMs) <= readMarginMs ? byDaemonsMs : byStoreMs;
}

/** The situation of one directory of a key's first run, and the deletion that has led to it. */
export interface Finding {
  readonly directory: StoreUri;
  readonly deletion: Deletion;
  readonly situation: Situation;
}

/**
 * Returns a function that finds the situation of a directory, or undefined if the client has not emptied that
 * directory since the publication. The function does not know whether the directory is still empty.
 */
export function deletionFinder(
  deletions: readonly Deletion[],
  published: Moment,
): (directory: StoreUri, firstRunFollowedDeletion: boolean | undefined) => Finding | undefined {
  const later = deletions.filter(({ atMs }) => atMs > published.monotonicMs);
  const byDirectory = new ByDirectory(later, ({ directory }) => directory);
  // Each deletion is judged once, however many directories are below it.
  const judged = new Map<readonly Deletion[], Map<boolean | undefined, Judged[]>>();
  const judge = (group: readonly Deletion[], followed: boolean | undefined): Judged[] => {
    const known = judged.get(group) ?? new Map<boolean | undefined, Judged[]>();
    const best =
      known.get(followed) ??
      decisive(
        group.map((deletion) => ({ deletion, situation: situationAfter(deletion, published, followed) })),
      );
    judged.set(group, known.set(followed, best));
    return best;
  };
  return (directory, followed) => {
    const [best] = decisive(byDirectory.atOrAbove(directory).flatMap((group) => judge(group, followed)));
    return best && { ...best, directory };
  };
}

type Judged = Omit<Finding, 'directory'>;

/** One deletion with evidence that the rows are gone is enough. Otherwise the latest deletion counts. */
function decisive(all: Judged[]): Judged[] {
  return all
    .sort((a, b) => Number(isRefused(a)) - Number(isRefused(b)) || b.deletion.atMs - a.deletion.atMs)
    .slice(0, 1);
}

export function isRefused({ situation }: Judged): boolean {
  return actionIn(situation) === 'refuse';
}

function situationAfter(deletion: Deletion, published: Moment, followed: boolean | undefined): Situation {
  if (deletion.hasOtherFiles === true) return 'otherFiles';
  if (mayBeUndone(deletion, published)) return 'possibleCopy';
  return deletion.hasUnkeyedRefill === true && followed === false ? 'backfill' : 'filledAgain';
}

/** Rows that are older than a publication cannot be a copy of it. A store may date files in whole seconds. */
function mayBeUndone({ refill }: Deletion, published: Moment): boolean {
  return (
    refill.monotonicMs > published.monotonicMs ||
    refill.storeMs >= published.storeMs - (published.storeMs % 1000)
  );
}

/** Returns all directories that have rows of a receipt's job, or undefined if the receipt may lack some. */
export function allDirectories({ result, directories }: Receipt): readonly string[] | undefined {
  const isComplete = result === 'published' && (directories?.length ?? Infinity) < maxReceiptDirectories;
  return isComplete ? directories : undefined;
}

/** Any other job would delete the directories that it skips, or conflict with them. */
export function canSkipDirectories({ conflictMode, conflictScope }: JobOptions): boolean {
  return conflictMode === 'append' || conflictScope === 'partitions';
}

/**
 * The key of a job that restores some directories of another. That job's receipt stays, for its other
 * directories.
 */
export function keyOfRestoration(key: string, token: string, directories: readonly string[]): string {
  return `restore-${sha256Hex(JSON.stringify([key, token, directories]))}`;
}
