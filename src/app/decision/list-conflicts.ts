import { settings } from '../../core/text/advice.js';
import { isDataObject } from '../../core/destination/data-objects.js';
import { PackedList } from '../../core/collections/packed-list.js';
import { directoriesAbove, misleadsWhenEmpty } from '../../core/destination/directories.js';
import { CommitterError, msg } from '../../core/errors.js';
import { replacementOf, type ReplacedDirectory } from '../../core/job/replacement.js';
import { uriOf } from '../../core/records/attempt-record.js';
import { DeletionList, type Deletion } from '../../core/records/plan.js';
import { isSuccessMarker } from '../../core/records/success-marker.js';
import { formatUri, isWithin, parentKey, type StoreUri } from '../../core/uri.js';
import { compareUtf8 } from '../../core/text/utf8.js';
import { isWorkInProgress } from '../../core/destination/work-in-progress.js';
import type { ListedObject, ListPageOptions } from '../../ports/object-store.js';
import { hasRealDirectories } from '../directories/real-directories.js';
import type { Job } from '../records/job.js';
import { headFile } from '../support/heads.js';
import { listAll } from '../support/list-all.js';
import { allDone, deferFailure, mapAhead } from '../support/map-limit.js';
import type { DecisionContext } from './context.js';
import { mayAffectReaders } from '../../core/destination/kept-files.js';
import { markerAndManifestsOf } from './marker-and-manifests.js';
import type { OutputDirectories } from './output-keys.js';

/** An existing object that the job would delete. */
export interface Conflict extends Deletion {
  readonly sizeBytes: number;
  /** The job removes it by name, so nothing is known of the other files in its directory. */
  readonly isSingle?: boolean;
}

export function conflictOf(
  { scheme, bucket, key }: StoreUri,
  { etag, lastModifiedMs, sizeBytes }: Omit<ListedObject, 'key'>,
): Conflict {
  return { scheme, bucket, key, etag, lastModifiedMs, sizeBytes };
}

interface Emptying {
  readonly withHidden: boolean;
  readonly needed: OutputDirectories;
  /** Receives the hidden files that are not deleted, in listing order. */
  readonly spared?: DeletionList | undefined;
}

/** A page of a listing can take most of a megabyte, so fewer listings than Completes are in flight. */
export const maxListings = 128;

/**
 * Lists the directories concurrently, and yields what emptying them deletes: data files, the success markers
 * that vouch for those files, and the markers of emptied directories. The files come in listing order.
 *
 * @throws CommitterError DESTINATION_EXISTS in mode `fail` if there are data objects.
 */
export async function* listConflicts(
  ctx: DecisionContext,
  job: Job,
  directories: readonly ReplacedDirectory[],
  { withHidden, needed, spared }: Emptying,
): AsyncGenerator<Conflict> {
  const limit = Math.min(maxListings, ctx.options.completeConcurrency);
  const list = async (
    directory: ReplacedDirectory,
  ): Promise<readonly [Iterable<Conflict>, Iterable<Deletion>]> => {
    const how = {
      withHidden: withHidden && !directory.isShallow,
      needed,
      spared: spared && new DeletionList(),
    };
    return [await conflictsIn(ctx, job, directory, how), how.spared ?? []];
  };
  for await (const [found, hidden] of mapAhead(outermost(directories), limit, list)) {
    for (const file of hidden) spared?.add(file);
    yield* found;
  }
}

/** Drops the directories that are inside another one, and sorts the rest in listing order. */
function outermost(directories: readonly ReplacedDirectory[]): ReplacedDirectory[] {
  const nameOf = ({ uri }: ReplacedDirectory): string => `${formatUri(uri)}/`;
  const kept: ReplacedDirectory[] = [];
  let last: ReplacedDirectory | undefined;
  for (const directory of directories.toSorted((a, b) => compareUtf8(nameOf(a), nameOf(b)))) {
    if (last !== undefined && isWithin(last.uri, directory.uri)) continue;
    kept.push(directory);
    if (!directory.isShallow) last = directory;
  }
  return kept;
}

async function conflictsIn(
  ctx: DecisionContext,
  job: Job,
  { uri, isShallow, mayBeFile }: ReplacedDirectory,
  { withHidden, needed, spared }: Emptying,
): Promise<Iterable<Conflict>> {
  const { scheme, bucket, key: directory } = uri;
  const store = ctx.roots.storeOf(uri);
  const { action } = replacementOf(job.record);
  const mustBeEmpty = action === 'forbid';
  const found = new PackedList<Conflict>();
  const add = (object: Conflict): void => {
    if (mustBeEmpty) throw holdsData(uri, object);
    found.add(object);
  };
  const emptiesRealDirectory = action === 'delete' && (await hasRealDirectories(ctx, uri));
  const how: ListPageOptions = {
    ...(isShallow && { delimiter: '/' }),
    ...((withHidden || (!mustBeEmpty && !isShallow)) && { directories: true }),
  };
  const listing = listAll(store, bucket, directory && `${directory}/`, how);
  const [file, first] = await allDone(
    (mayBeFile ?? emptiesRealDirectory) ? headFile(store, uri) : undefined,
    deferFailure(listing.next()),
  );
  if (file !== undefined) add(conflictOf(uri, file));

  const rewritten = new Set(markerAndManifestsOf(job).map(formatUri));
  const isVisible = (key: string): boolean => key === directory || isDataObject(directory, key);
  const isConflict = (object: Deletion): boolean => {
    const { key } = object;
    if (isDataObject(directory, key)) return true;
    if (mustBeEmpty || rewritten.has(formatUri(object))) return false;
    return withHidden ? !isWorkInProgress(directory, key) : isSuccessMarker(key) && isVisible(parentKey(key));
  };
  const directoryMarkers: Conflict[] = [];
  const occupied = new Set<string>();
  for (let next = await first(); next.done !== true; next = await listing.next()) {
    const { key } = next.value;
    const object = conflictOf({ scheme, bucket, key }, next.value);
    // A destination may contain the staging root or the roots of other principals. Skip their objects.
    const mayUse = ctx.roots.mayUse(object, job.record.principal);
    if (mayUse && isConflict(object)) add(object);
    else if (mayUse && key.endsWith('/') && isVisible(parentKey(key))) directoryMarkers.push(object);
    else {
      for (let above = parentKey(key); above !== ''; above = parentKey(above)) occupied.add(above);
      if (mayUse && mayAffectReaders(directory, key) && !rewritten.has(formatUri(object)))
        spared?.add(object);
    }
  }
  if (mustBeEmpty || isShallow) return found;
  // A user may have created any other real directory, with permissions of its own.
  const goesWithPartition = async (marker: Deletion): Promise<boolean> => {
    const key = [...directoriesAbove(marker.key, parentKey(directory))].find(misleadsWhenEmpty);
    return key !== undefined && !occupied.has(key) && !(await needed.has({ scheme, bucket, key }));
  };
  // Some readers take the marker of an empty directory for a file, and then cannot read the table.
  for (const marker of directoryMarkers) {
    if (emptiesRealDirectory ? await goesWithPartition(marker) : !occupied.has(parentKey(marker.key)))
      found.add(marker);
  }
  return found;
}

function holdsData(directory: StoreUri, object: Deletion): CommitterError {
  return new CommitterError(
    'DESTINATION_EXISTS',
    msg`${formatUri(directory)} holds data already, such as ${uriOf(object)}. Choose an empty destination, or set ${settings.conflictMode} to append or replace`,
  );
}
