import { createHash } from 'node:crypto';
import {
  accessSync,
  constants,
  lstatSync,
  mkdirSync,
  readlinkSync,
  realpathSync,
  renameSync,
  statSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { ConfigError } from '../config.js';
import type { Environment } from '../credentials.js';

export interface LocalRoot {
  /** The highest directory above the destination that is on its mount and that the user may write to. */
  readonly root: string;
  readonly staging: string;
}

/**
 * Returns the same pair for all destinations of a user in one directory tree, and creates the staging root's parent.
 *
 * Jobs on one table must share a staging root to see each other. It must be on the destination's mount, because a file is
 * published by a hard link. It should be outside every table, because some readers do not skip hidden files.
 *
 * The Python package makes the same choice in `_local.py`, so that its jobs share the commit queue. Change both together.
 *
 * @param destination a real path, which need not exist.
 */
export function localRootOf(destination: string, env: Environment): LocalRoot {
  const candidates = ancestry(destination);
  const top = candidates.at(-1);
  // The directory `/` is never a root, so a new top-level directory has to exist first.
  if (top !== undefined && mayWrite('/') && !isDirectory(top)) mkdirSync(top);
  const nearest = candidates.find(isDirectory) ?? '/';
  const root = ancestry(nearest).findLast((path) => mayWrite(path) && isSameMount(path, nearest));
  if (root === undefined)
    throw new ConfigError([
      `Cannot write to ${destination}: choose a directory for which you have write permission.`,
    ]);

  const state = stateDirectory(env);
  if (state !== undefined && mayWrite(state) && isSameMount(state, root))
    return { root, staging: join(state, createHash('sha256').update(root).digest('hex').slice(0, 16)) };

  const user = process.getuid?.() ?? 0;
  const hidden = join(root, `.commitbridge-${user}`);
  mkdirSync(hidden, { recursive: true, mode: 0o700 });
  // In a directory such as /tmp, another user could have created it to plant job records.
  const stats = lstatSync(hidden);
  if (stats.isSymbolicLink() || (stats.uid !== user && stats.uid !== statSync(root).uid))
    throw new ConfigError([`${hidden} belongs to another user: remove it.`]);
  return { root, staging: join(hidden, 'jobs') };
}

/** Resolves symbolic links in a path whose last parts need not exist. */
export function realPathOf(path: string): string {
  try {
    return realpathSync.native(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || dirname(path) === path) throw error;
  }
  const parent = realPathOf(dirname(path));
  const child = join(parent, basename(path));
  const isLink = lstatSync(child, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink ? realPathOf(resolve(parent, readlinkSync(child))) : child;
}

/** Returns `undefined` if the user has no usable home directory. */
function stateDirectory({ XDG_STATE_HOME: home = '' }: Environment): string | undefined {
  try {
    const state = realPathOf(join(home === '' ? join(homedir(), '.local/state') : home, 'commitbridge'));
    mkdirSync(dirname(state), { recursive: true });
    mkdirSync(state, { recursive: true, mode: 0o700 });
    return state;
  } catch {
    return undefined;
  }
}

/** The path and its parents, without `/`. */
function ancestry(path: string): string[] {
  return dirname(path) === path ? [] : [path, ...ancestry(dirname(path))];
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

function mayWrite(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Two bind mounts can share a device. Linux compares the mounts of a rename before it looks for the file. */
function isSameMount(a: string, b: string): boolean {
  const absent = `.commitbridge-absent-${process.pid}`;
  try {
    renameSync(join(a, absent), join(b, absent));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EXDEV') return false;
  }
  return statSync(a).dev === statSync(b).dev;
}
