// A private staging root depends on the user and on HOME. So a job with an idempotency key leaves a pointer
// to its own, where every writer of the table looks (docs/design/queue.md#finding-the-staging-root).
import { createHash } from 'node:crypto';
import { chmodSync, lstatSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { unescape } from 'node:querystring';
import { isPrivateStaging } from '../../core/layout/staging-layout.js';
import { ancestry, mayWrite } from './local-paths.js';
import { tableOf } from './shared-staging.js';

const prefix = '.commitbridge-keys-';

export interface KeyPlace {
  /** An empty directory, because some readers take any file for data. Its name is the staging root's path. */
  readonly pointer: string;
  readonly staging: string;
}

/** Returns the private staging roots, of any user, that may hold idempotency keys of the table. */
export function keyPlacesOf(destination: string): KeyPlace[] {
  const places = ancestry(destination).flatMap((directory) =>
    namesIn(directory)
      .filter((name) => name.startsWith(prefix))
      .flatMap((name) => placesIn(directory, name, destination)),
  );
  return places.filter(({ staging }) => mayExist(staging));
}

/** Returns only this user's staging roots, because another user's root could hold forged jobs. */
export function ownKeyPlacesOf(destination: string, top: string): string[] {
  const places = isOwn(join(top, ownName())) ? placesIn(top, ownName(), destination) : [];
  return places.map(({ staging }) => staging).filter((staging) => isOwn(staging));
}

/** Returns the pointer if this call has created it. Relative paths hold at every mount point of a volume. */
export function noteKeyPlace(destination: string, top: string, staging: string): string | undefined {
  const all = join(top, ownName());
  const ofTable = join(all, tableName(top, destination));
  for (const directory of [all, ofTable]) {
    // Other users must find the pointer under any umask.
    if (mkdirSync(directory, { recursive: true }) !== undefined) chmodSync(directory, 0o755);
    if (!isOwn(directory)) throw new Error(`${directory} belongs to another user`);
  }
  return mkdirSync(join(ofTable, encodeURIComponent(relative(top, staging))), { recursive: true });
}

/** A path that the user may not search counts as existing. */
export function mayExist(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

function placesIn(top: string, name: string, destination: string): KeyPlace[] {
  const ofTable = join(top, name, tableName(top, destination));
  return namesIn(ofTable)
    .map((entry) => ({ pointer: join(ofTable, entry), staging: resolve(top, unescape(entry)) }))
    .filter(({ staging }) => isPrivateStaging(staging));
}

function tableName(top: string, destination: string): string {
  return createHash('sha256')
    .update(relative(top, tableOf(destination)))
    .digest('hex')
    .slice(0, 32);
}

function ownName(): string {
  return `${prefix}${process.getuid?.() ?? 0}`;
}

function isOwn(path: string): boolean {
  const stats = mayWrite(path) ? lstatSync(path) : undefined;
  return stats?.isDirectory() === true && stats.uid === process.getuid?.();
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}
