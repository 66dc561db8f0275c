import { sameEtag } from '../../core/records/etag.js';
import {
  isStoreError,
  type CallOptions,
  type ListedObject,
  type ObjectHead,
  type ObjectRef,
  type StoreError,
} from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';
import { listAll } from './list-all.js';
import { isImpasse } from './refusals.js';
import { ignoring } from './store-errors.js';

export interface Sighting extends ObjectHead {
  /**
   * Set if the HEAD was denied or its response was unusable. The metadata is then unknown, and so is the job
   * that wrote the object.
   */
  readonly denial?: StoreError;
}

/** A HEAD that falls back to a listing. A writer may be allowed to replace an object that it may not read. */
export async function headOrList(
  store: FencedStore,
  object: ObjectRef,
  call?: CallOptions,
): Promise<Sighting | undefined> {
  try {
    return await store.head(object, call);
  } catch (denial) {
    if (!isStoreError(denial) || !isImpasse(denial)) throw denial;
    const listed = await findListed(store, object, call);
    return listed && { ...listed, lastModifiedMs: wholeSeconds(listed.lastModifiedMs), metadata: {}, denial };
  }
}

/**
 * Whether the object that a HEAD has just found has an ETag that may come from a listing. Some servers give
 * one object different ETags in a listing and in a HEAD (minio/minio#13497), so a new listing settles a
 * mismatch.
 */
export async function hasListedEtag(
  store: FencedStore,
  object: ObjectRef,
  found: Sighting | undefined,
  etag: string | undefined,
): Promise<boolean> {
  if (found === undefined || etag === undefined) return false;
  if (sameEtag(found.etag, etag)) return true;
  // This sighting is from a listing already.
  if (found.denial !== undefined) return false;
  const listed = await findListed(store, object).catch(ignoring('access-denied'));
  // A listing that lags behind the HEAD would show the planned ETag for another writer's file.
  const isCurrent = listed !== undefined && found.lastModifiedMs < listed.lastModifiedMs + 1_000;
  return isCurrent && sameEtag(listed.etag, etag);
}

export async function findListed(
  store: FencedStore,
  object: ObjectRef,
  call?: CallOptions,
): Promise<ListedObject | undefined> {
  for await (const listed of listAll(store, object.bucket, object.key, { delimiter: '/' }, call))
    if (listed.key === object.key) return listed;
  return undefined;
}

/** Compares two dates of an object. One of them may lack the fractions of a second. */
export function isSameDate(aMs: number, bMs: number): boolean {
  return aMs === bMs || wholeSeconds(aMs) === bMs || aMs === wholeSeconds(bMs);
}

/** A listing may have fractions that a HEAD lacks, which would make the object look newer. */
function wholeSeconds(ms: number): number {
  return ms - (ms % 1_000);
}

/**
 * Checks for a file with the same key as a directory, which would hide the directory's content from Hadoop
 * readers. Access denied counts as no file: a policy may cover only the keys below a root, and then no writer
 * with that policy can have created the file.
 */
export async function headFile(store: FencedStore, directory: ObjectRef): Promise<ObjectHead | undefined> {
  return directory.key === '' ? undefined : store.head(directory).catch(ignoring('access-denied'));
}
