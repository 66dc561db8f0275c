import { createHash } from 'node:crypto';
import { chmodSync, lstatSync, mkdirSync, statSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ConfigError } from '../config.js';
import type { Environment } from '../credentials.js';
import { ownKeyPlacesOf } from './key-places.js';
import { ancestry, isDirectory, isSameMount, mayWrite, realPathOf } from './local-paths.js';
import {
  createStagingIn,
  hasReadableStaging,
  hasUsableStaging,
  isInTable,
  stagingIn,
  teamDirectoryOf,
} from './shared-staging.js';

export interface LocalRoot {
  readonly root: string;
  readonly staging: string;
  /** Existing staging roots that writers of the destination used before `staging` appeared. */
  readonly former: readonly string[];
}

/**
 * Chooses the nearest usable staging root at or above the destination, or else the user's private one for
 * that tree.
 *
 * Jobs on one table must share a staging root to see each other. It must be on the destination's mount,
 * because a file is published by a hard link. It should be outside every table, because some readers do not
 * skip hidden files.
 *
 * @param destination a real path, which need not exist.
 * @param isWritten whether a job is about to write a table there.
 */
export function localRootOf(destination: string, env: Environment, isWritten: boolean): LocalRoot {
  const top = highestWritable(destination);
  const directories = directoriesOnMount(destination);
  if (isWritten && !directories.some(hasUsableStaging)) {
    const team = teamDirectoryOf(destination, directories.filter(mayWrite));
    if (team !== undefined) createStagingIn(team);
  }
  const inHome = stagingInHome(top, env, { creates: true });
  const hidden = hiddenIn(top);
  const own = inHome ?? join(hidden, 'jobs');
  const [nearest, ...higher] = directories.filter(hasUsableStaging);
  const wasUsed = isDirectory(own) && (inHome !== undefined || !isPlanted(hidden));
  // The table's keys may be in the private staging root of another HOME.
  const withKeys = ownKeyPlacesOf(destination, top);
  const privates = [...new Set([...withKeys, ...(wasUsed ? [own] : [])])];
  if (nearest !== undefined)
    return { root: nearest, staging: stagingIn(nearest), former: [...higher.map(stagingIn), ...privates] };
  const [joined = own] = withKeys;
  if (joined !== own) return { root: top, staging: joined, former: privates.slice(1) };
  if (inHome === undefined) createHidden(hidden, isWritten && isInTable(top, destination));
  return { root: top, staging: own, former: [] };
}

/**
 * Finds every staging root that writers of the directory may use and that this user can read. It creates
 * none.
 */
export function readersRootOf(directory: string, env: Environment): LocalRoot {
  const directories = directoriesOnMount(directory);
  const [root = directory] = directories;
  const top = directories.findLast(mayWrite) ?? root;
  const [staging = stagingIn(root), ...former] = [
    ...directories.filter(hasReadableStaging).map(stagingIn),
    ...privateStagings(directory, top, env),
  ];
  return { root, staging, former };
}

/**
 * Earlier runs without the chosen staging root may have left their keys and dead jobs in the user's private
 * one.
 */
export function chosenRootOf(destination: string, staging: string, env: Environment): LocalRoot {
  const root = highestWritable(destination);
  const former = privateStagings(destination, root, env).filter((path) => path !== staging && mayWrite(path));
  return { root, staging, former };
}

function privateStagings(destination: string, top: string, env: Environment): string[] {
  const hidden = hiddenIn(top);
  const found = [
    ...ownKeyPlacesOf(destination, top),
    stagingInHome(top, env, { creates: false }),
    isDirectory(hidden) && !isPlanted(hidden) ? join(hidden, 'jobs') : undefined,
  ];
  return [...new Set(found)].filter((path) => path !== undefined);
}

function hiddenIn(directory: string): string {
  return join(directory, `.commitbridge-${process.getuid?.() ?? 0}`);
}

/** The highest directory at or above the destination that is on its mount and that the user may write to. */
function highestWritable(destination: string): string {
  const top = ancestry(destination).at(-1);
  // The directory `/` is never a root, so a new top-level directory has to exist first.
  if (top !== undefined && mayWrite('/') && !isDirectory(top)) mkdirSync(top);
  const highest = directoriesOnMount(destination).findLast(mayWrite);
  if (highest !== undefined) return highest;
  throw new UnwritableError([
    `Cannot write to ${destination}: choose a directory for which you have write permission.`,
  ]);
}

export class UnwritableError extends ConfigError {}

/** The existing directories at and above the destination that are on its mount, nearest first. */
export function directoriesOnMount(destination: string): string[] {
  const nearest = ancestry(destination).find(isDirectory) ?? '/';
  return ancestry(nearest).filter((path) => isSameMount(path, nearest));
}

function createHidden(hidden: string, isInsideTable: boolean): void {
  mkdirSync(hidden, { recursive: true, mode: 0o700 });
  if (isPlanted(hidden)) throw new UnwritableError([`${hidden} belongs to another user: remove it.`]);
  // PyArrow lists hidden directories before it skips them, and fails if it may not.
  const table = dirname(hidden);
  const { uid, mode } = statSync(hidden);
  // A temporary directory also holds the private tables of this user, whose uploads must stay unreadable.
  if (
    isInsideTable &&
    ![tmpdir(), '/tmp', '/var/tmp', '/dev/shm'].includes(table) &&
    uid === process.getuid?.()
  )
    chmodSync(hidden, mode | (statSync(table).mode & 0o055));
}

/** In a directory such as /tmp, another user could have created it to plant job records. */
function isPlanted(hidden: string): boolean {
  const stats = lstatSync(hidden);
  const owners = [process.getuid?.() ?? 0, statSync(dirname(hidden)).uid];
  return stats.isSymbolicLink() || !owners.includes(stats.uid);
}

/** Returns `undefined` if the user has no usable home directory on the root's mount. */
function stagingInHome(
  root: string,
  { XDG_STATE_HOME: home = '' }: Environment,
  { creates }: { readonly creates: boolean },
): string | undefined {
  try {
    const state = realPathOf(join(home === '' ? join(homedir(), '.local/state') : home, 'commitbridge'));
    if (creates) {
      mkdirSync(dirname(state), { recursive: true });
      mkdirSync(state, { recursive: true, mode: 0o700 });
    }
    if (!mayWrite(state) || !isSameMount(state, root)) return undefined;
    return join(state, createHash('sha256').update(root).digest('hex').slice(0, 16));
  } catch {
    return undefined;
  }
}
