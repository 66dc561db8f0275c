import { probeIn } from '../adapters/probe/probe-key.js';
import { allEnded, otherEtag, Trial } from '../adapters/probe/trial.js';
import { isRefusal } from '../app/support/refusals.js';
import type { RootConfig } from '../config/config.js';
import { defaultStagingIn, isProbeKey, stagingMarkerName } from '../core/layout/staging-layout.js';
import { joinKey, parentKey, type StoreUri } from '../core/uri.js';
import type { Random } from '../ports/clock.js';
import { isStoreError, type CallOptions, type ObjectStore } from '../ports/object-store.js';
import { recognizeStaging } from './recognize.js';

export interface Search {
  readonly store: ObjectStore;
  readonly random: Pick<Random, 'bytes'>;
  /** A search that may not write takes the permission to read for the permission to write. */
  readonly isReadOnly: boolean;
  readonly call: CallOptions;
}

export type Found = Pick<RootConfig, 'staging' | 'formerStagings'> & {
  /** The directory that holds the staging root. */
  readonly directory: StoreUri;
  /** The search has created the staging root below the top of the bucket. */
  readonly splitsQueue?: boolean;
  /** The staging roots that did not exist. */
  readonly absent: readonly StoreUri[];
  /** The directories with a staging root that the writer can list, but not use. */
  readonly unusable: readonly StoreUri[];
};

type State = 'marked' | 'unmarked' | 'absent' | 'unusable' | 'unlisted';

/**
 * Finds the staging root for a location in a bucket: the nearest usable one at or above it, or else a new one
 * as high up as the credentials allow. So writers with the same permissions agree even if they start at the
 * same moment.
 *
 * @returns `undefined` if the store refuses every candidate.
 * @throws StoreError if the store does not answer, or does not accept the credentials. A guess could put the
 * job into another queue than its rivals, and hide the receipt of its key.
 */
export async function searchStaging(search: Search, location: StoreUri): Promise<Found | undefined> {
  const directories = ancestorsOf(location);
  const states = await allEnded(directories.map((directory) => inspect(search, directory)));
  const that = (...wanted: State[]): StoreUri[] =>
    directories.filter((_, index) => wanted.some((state) => state === states[index]));
  const others = { absent: that('absent').map(defaultStagingIn), unusable: that('unusable') };
  const usable = that('marked', 'unmarked');
  // Azure's adapter looks for an upload in one staging root only, so it could not end the jobs of a former
  // one.
  const [nearest, ...higher] = location.scheme === 'abfss' ? usable.slice(-1) : usable;
  if (nearest !== undefined) {
    // A daemon for the whole bucket looks only for the marker.
    if (states[directories.indexOf(nearest)] === 'unmarked') await mark(search, nearest);
    const formerStagings = higher.map(defaultStagingIn);
    return { directory: nearest, staging: defaultStagingIn(nearest), formerStagings, ...others };
  }
  const directory = await chooseNew(search, that('absent').reverse());
  if (directory === undefined || !(await isAllowed(mark(search, directory)))) return undefined;
  const splitsQueue = directory.key !== '' && !search.isReadOnly;
  return { directory, staging: defaultStagingIn(directory), splitsQueue, ...others };
}

/**
 * Returns the first directory in which the writer can also delete its state, or else the first that it can
 * write to.
 */
async function chooseNew(search: Search, directories: readonly StoreUri[]): Promise<StoreUri | undefined> {
  let writable: StoreUri | undefined;
  for (const directory of directories) {
    const mayDelete = probe(search, defaultStagingIn(directory));
    if (!(await isAllowed(mayDelete))) continue;
    if (await mayDelete) return directory;
    writable ??= directory;
  }
  return writable;
}

/** The location and its parents up to the top of the bucket, nearest first. */
export function ancestorsOf(location: StoreUri): StoreUri[] {
  return location.key === ''
    ? [location]
    : [location, ...ancestorsOf({ ...location, key: parentKey(location.key) })];
}

const sampledKeys = 100;

/**
 * Probes do not count, because a writer that may not delete leaves one in a staging root that it then passes
 * over.
 */
export async function holdsObjects(
  store: ObjectStore,
  { bucket, key }: StoreUri,
  call?: CallOptions,
): Promise<boolean> {
  const { objects, next } = await store.list(
    bucket,
    `${key}/`,
    { maxKeys: sampledKeys, etagsOptional: true },
    call,
  );
  // On a versioned bucket, delete markers can use up a page.
  return objects.some((object) => !isProbeKey(object.key)) || next !== undefined;
}

async function inspect(search: Search, directory: StoreUri): Promise<State> {
  const { store, call } = search;
  const staging = defaultStagingIn(directory);
  const found =
    directory.key === ''
      ? holdsObjects(store, staging, call).then((exists) => (exists ? 'marked' : 'absent'))
      : recognizeStaging(store, directory, call);
  // Most writers use the top of the bucket, so that test does not wait for the listing.
  const early = directory.key === '' ? mayWrite(search, staging) : undefined;
  const [isListed] = await allEnded([isAllowed(found), early]);
  if (!isListed) return 'unlisted';
  if ((await found) === 'absent' || (await (early ?? mayWrite(search, staging)))) return found;
  return (await isAllowed(probe(search, staging))) ? found : 'unusable';
}

/**
 * S3 checks permissions before conditions, so a PUT whose condition fails proves the right to write, and
 * needs no cleanup.
 *
 * @returns false if that proof has failed for any reason.
 */
async function mayWrite({ store, isReadOnly, call }: Search, staging: StoreUri): Promise<boolean> {
  if (isReadOnly || staging.scheme !== 's3') return false;
  // The name is fixed, so that objects cannot pile up if the server ignores the condition and denies the
  // DELETE.
  const object = probeIn(staging, { bytes: (count) => new Uint8Array(count) });
  try {
    await store.put(object, new Uint8Array(), { ifMatch: otherEtag }, { ...call, isExpected: () => true });
    // The server has ignored the condition.
    await store.delete(object, {}, call);
    return true;
  } catch (error) {
    return isStoreError(error, 'precondition-failed');
  }
}

/**
 * Many policies allow listing or reading a whole bucket, but writing or deleting only below one prefix.
 *
 * @returns false if the store accepts a write, but refuses to delete it.
 */
async function probe({ store, random, isReadOnly, call }: Search, staging: StoreUri): Promise<boolean> {
  const object = probeIn(staging, random);
  if (isReadOnly) {
    await new Trial(store, object, call).head();
    return true;
  }
  await store.put(object, new Uint8Array(), {}, call).catch(async (error: unknown) => {
    // The PUT may have taken effect, and gc visits only the staging roots that are in use.
    if (isStoreError(error) && error.isTransient)
      await store.delete(object, {}, { ...call, isExpected: () => true }).catch(() => undefined);
    throw error;
  });
  // gc removes a probe that stays.
  return store.delete(object, {}, call).then(
    () => true,
    (error: unknown) => {
      if (!isStoreError(error) || !error.isAnswer) throw error;
      return !isRefusal(error);
    },
  );
}

/** The top of a bucket needs no marker, because it is the first choice of every writer that finds nothing. */
async function mark({ store, isReadOnly, call }: Search, directory: StoreUri): Promise<void> {
  if (!isReadOnly && directory.key !== '') await writeStagingMarker(store, defaultStagingIn(directory), call);
}

export async function writeStagingMarker(
  store: ObjectStore,
  { bucket, key }: StoreUri,
  call?: CallOptions,
): Promise<void> {
  await store.put({ bucket, key: joinKey(key, stagingMarkerName) }, new Uint8Array(), {}, call);
}

async function isAllowed(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    // A server that keeps objects as files rejects a prefix that leads through a file as invalid.
    if (isStoreError(error, 'access-denied', 'key-too-long', 'invalid') && error.isAnswer) return false;
    throw error;
  }
}
