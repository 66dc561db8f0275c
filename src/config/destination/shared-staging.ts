import { lstatSync, mkdirSync, rmdirSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { threadId } from 'node:worker_threads';
import { defaultStagingKey, probePrefix } from '../../core/layout/staging-layout.js';
import { ancestry, isDirectory, mayRead, mayWrite } from './local-paths.js';

/**
 * Staging roots on a disk that every writer below them can find
 * (docs/design/queue.md#finding-the-staging-root).
 */

const setgid = 0o2000;
const sticky = 0o1000;
const groupAccess = 0o070;

export function stagingIn(directory: string): string {
  return join(directory, defaultStagingKey);
}

export function createStagingIn(directory: string): void {
  const parent = dirname(stagingIn(directory));
  // Another user's daemon may have created the parent for itself alone.
  if (!isDirectory(parent) || mayWrite(parent)) mkdirSync(stagingIn(directory), { recursive: true });
}

/** Whether the directory has a staging root that this process can use without locking its other users out. */
export function hasUsableStaging(directory: string): boolean {
  const staging = stagingIn(directory);
  if (!isDirectory(staging) || !mayWrite(staging)) return false;
  const levels = [dirname(staging), staging].map((path) => lstatSync(path));
  if (levels.some((stats) => stats.isSymbolicLink())) return false;
  const isOwn = levels.every(({ uid }) => uid === process.getuid?.());
  if (!isTeamDirectory(staging)) return isOwn;
  // In a directory such as /tmp, any user could have created it to plant job records.
  return (isOwn || !isPublic(directory)) && sharesWithGroup(staging);
}

/** In a directory such as /tmp, any user could plant records that add files to a list or hide them. */
export function hasReadableStaging(directory: string): boolean {
  const staging = stagingIn(directory);
  const isOwn = (path: string): boolean => lstatSync(path).uid === process.getuid?.();
  return mayRead(staging) && (!isPublic(directory) || [dirname(staging), staging].every(isOwn));
}

/** Whether the directory has a staging root that a reader cannot use. */
export function hasIgnoredStaging(directory: string): boolean {
  const staging = stagingIn(directory);
  if (isDirectory(staging)) return !hasReadableStaging(directory);
  return isDirectory(dirname(staging)) && !mayRead(dirname(staging));
}

/**
 * Chooses the directory in which the users of a group get a common staging root.
 *
 * @param directories the writable directories at and above the destination, nearest first.
 */
export function teamDirectoryOf(destination: string, directories: readonly string[]): string | undefined {
  const team = directories.findLast((path) => isTeamDirectory(path) && !isPublic(path));
  return team !== undefined && !isInTable(team, destination) && sharesWithGroup(team) ? team : undefined;
}

/** Whether a directory at or above a destination belongs to its table. The destination may be a partition. */
export function isInTable(directory: string, destination: string): boolean {
  return directory.length >= tableOf(destination).length;
}

export function tableOf(destination: string): string {
  return ancestry(destination).find((path) => !basename(path).includes('=')) ?? destination;
}

export function isPublic(directory: string): boolean {
  return (statSync(directory).mode & (sticky | 0o002)) !== 0;
}

function isTeamDirectory(directory: string): boolean {
  return (statSync(directory).mode & (setgid | groupAccess)) === (setgid | groupAccess);
}

/** Creates a directory to find out, because a default ACL takes precedence over the umask. */
function sharesWithGroup(directory: string): boolean {
  const probe = join(directory, `${probePrefix}${hostname()}-${process.pid}-${threadId}`);
  try {
    mkdirSync(probe, { recursive: true });
  } catch {
    // On a full disk, the commands that free space must still find the staging root.
    return true;
  }
  const { mode } = statSync(probe);
  rmdirSync(probe);
  return (mode & groupAccess) === groupAccess;
}
