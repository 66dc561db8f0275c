import { mkdirSync, rmdirSync } from 'node:fs';
import { formerRoots, type Root } from '../app/records/roots.js';
import { keyPlacesOf, mayExist, noteKeyPlace } from '../config/destination/key-places.js';
import { directoriesOnMount } from '../config/destination/local-root.js';
import { mayWrite } from '../config/destination/local-paths.js';
import { isPublic, stagingIn } from '../config/destination/shared-staging.js';
import { CommitterError, msg } from '../core/errors.js';
import { hashOfKeyOnVolume, receiptKey } from '../core/layout/rerun-layout.js';
import { isPrivateStaging } from '../core/layout/staging-layout.js';
import { settings } from '../core/text/advice.js';
import type { StoreUri } from '../core/uri.js';

/**
 * Lets later runs find the keys in a private staging root on a disk, and refuses a job that could miss its
 * key in another one.
 *
 * @throws CommitterError UNSUPPORTED
 */
export function claimPrivateKeys(root: Root, destination: StoreUri, key: string): void {
  const [table, own] = [`/${destination.key}`, `/${root.staging.key}`];
  if (destination.scheme !== 'file' || !isPrivateStaging(own)) return;
  const used = [root, ...formerRoots(root)].map(({ staging }) => `/${staging.key}`);
  const directories = directoriesOnMount(table);
  const mayHoldKey = (staging: string): boolean =>
    mayExist(receiptKey(staging, hashOfKeyOnVolume(destination, key, staging.slice(1))));
  const refuseOthers = (): void => {
    const shared = directories.filter((directory) => !isPublic(directory)).map(stagingIn);
    const others = [...keyPlacesOf(table).map(({ staging }) => staging), ...shared.filter(mayHoldKey)];
    const other = others.find((staging) => !used.includes(staging));
    if (other === undefined) return;
    throw new CommitterError(
      'UNSUPPORTED',
      msg`the idempotency keys of ${table} are also kept in ${other}, which this job cannot use, so it could publish rows a second time. Run the job as the owner of that directory, or set ${settings.staging} to a directory that all of the table's writers share. The keys that are already used do not move there`,
    );
  };
  refuseOthers();
  const pointer = note(table, directories.findLast(mayWrite), own);
  try {
    // Two first runs may both have passed the check above. At least one now sees the pointer of the other.
    refuseOthers();
  } catch (error) {
    if (pointer !== undefined) rmdirSync(pointer);
    throw error;
  }
}

function note(table: string, top: string | undefined, staging: string): string | undefined {
  try {
    // Other runs ignore a pointer to a missing directory.
    mkdirSync(staging, { recursive: true });
    return top === undefined ? undefined : noteKeyPlace(table, top, staging);
  } catch (cause) {
    throw new CommitterError(
      'UNSUPPORTED',
      msg`cannot record where the idempotency keys of ${table} are kept, so a rerun could miss them: ${(cause as Error).message}. Correct that, or set ${settings.staging}`,
      { cause },
    );
  }
}
