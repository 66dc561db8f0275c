import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  readlinkSync,
  realpathSync,
  renameSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';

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

/** The path and its parents, without `/`. */
export function ancestry(path: string): string[] {
  return dirname(path) === path ? [] : [path, ...ancestry(dirname(path))];
}

/** A path that the user may not search counts as missing. */
export function isDirectory(path: string): boolean {
  return existsSync(`${path}/`);
}

export function mayWrite(directory: string): boolean {
  return mayEnter(directory, constants.W_OK);
}

export function mayRead(directory: string): boolean {
  return mayEnter(directory, constants.R_OK);
}

function mayEnter(directory: string, mode: number): boolean {
  try {
    accessSync(directory, mode | constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** Two bind mounts can share a device. Linux compares the mounts of a rename before it looks for the file. */
export function isSameMount(a: string, b: string): boolean {
  const absent = `.commitbridge-absent-${process.pid}`;
  try {
    renameSync(join(a, absent), join(b, absent));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EXDEV') return false;
  }
  return statSync(a).dev === statSync(b).dev;
}
