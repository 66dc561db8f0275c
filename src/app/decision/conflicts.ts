import { CommitterError } from '../../core/errors.js';
import { isDataObject } from '../../core/data-objects.js';
import { uriOf } from '../../core/records/attempt-record.js';
import { DeletionList, type Deletion } from '../../core/records/plan.js';
import { formatUri, isWithin, parentKey, parseUri, type StoreUri } from '../../core/uri.js';
import { compareUtf8 } from '../../core/utf8.js';
import type { AppContext } from '../context.js';
import type { Job } from '../records/job.js';
import { headFile } from '../requests/head-file.js';
import { listAll } from '../support/list-all.js';
import type { OutputKeys } from './output-keys.js';
import { OwnKeys } from './own-keys.js';

interface Directory {
  readonly uri: StoreUri;
  /** Only what lies directly in it. */
  readonly isShallow: boolean;
  /** Somebody may have written a file where the job writes a directory: readers would find that one alone. */
  readonly mayBeFile?: boolean;
}

/**
 * What the conflict mode says of the data objects that are there when the plan is made. Objects at the job's own
 * final keys are no deletions: the publication replaces them.
 *
 * @returns the deletions of `replace`, as they are seen now.
 * @throws CommitterError DESTINATION_EXISTS in mode `fail` where there are any.
 */
export async function judgeConflicts(ctx: AppContext, job: Job, keys: OutputKeys): Promise<DeletionList> {
  const { conflictMode } = job.record.options;
  const deletions = new DeletionList();
  if (conflictMode === 'append') return deletions;
  const own = new OwnKeys(keys);
  for (const directory of outermost(await directoriesOf(job, keys))) {
    for await (const object of dataObjectsIn(ctx, directory, job.record.principal)) {
      if (conflictMode === 'fail') {
        throw new CommitterError(
          'DESTINATION_EXISTS',
          `${formatUri(directory.uri)} holds data already, as ${uriOf(object)}: choose an empty destination, or another options.conflict_mode than fail (in Hadoop commitbridge.conflict-mode)`,
        );
      }
      if (!(await own.has(object))) deletions.add(object);
    }
  }
  return deletions;
}

/** In the order of a listing, without those that lie in another one. */
function outermost(directories: readonly Directory[]): Directory[] {
  const nameOf = ({ uri }: Directory): string => `${formatUri(uri)}/`;
  const kept: Directory[] = [];
  let last: Directory | undefined;
  for (const directory of directories.toSorted((a, b) => compareUtf8(nameOf(a), nameOf(b)))) {
    if (last !== undefined && isWithin(last.uri, directory.uri)) continue;
    kept.push(directory);
    if (!directory.isShallow) last = directory;
  }
  return kept;
}

async function directoriesOf(job: Job, outputs: OutputKeys): Promise<Directory[]> {
  const { conflictScope, conflictPaths } = job.record.options;
  switch (conflictScope) {
    case 'destination':
      return [{ uri: job.destination, isShallow: false, mayBeFile: true }];
    case 'paths':
      return conflictPaths.map((path) => ({
        uri: parseUri(path, 'options.conflict_paths'),
        isShallow: false,
        mayBeFile: true,
      }));
    case 'partitions': {
      const partitions = new Map<string, Directory>();
      for await (const { keys, ...place } of outputs.blocks()) {
        for (const key of keys) {
          const uri = { key: parentKey(key), ...place };
          const name = formatUri(uri);
          if (!partitions.has(name))
            partitions.set(name, { uri, isShallow: name === formatUri(job.destination) });
        }
      }
      return [...partitions.values()];
    }
  }
}

async function* dataObjectsIn(
  ctx: AppContext,
  { uri, isShallow, mayBeFile }: Directory,
  principal: string,
): AsyncGenerator<Deletion> {
  const { scheme, bucket, key: directory } = uri;
  if (mayBeFile === true) {
    const file = await headFile(ctx.roots.storeOf(uri), uri);
    if (file !== undefined)
      yield { scheme, bucket, key: directory, etag: file.etag, lastModifiedMs: file.lastModifiedMs };
  }
  const prefix = directory === '' ? '' : `${directory}/`;
  for await (const { key, etag, lastModifiedMs } of listAll(
    ctx.roots.storeOf(uri),
    bucket,
    prefix,
    isShallow,
  )) {
    // A destination may hold the staging root, and roots of others.
    const isTheirs = !ctx.roots.mayUse({ scheme, bucket, key }, principal);
    if (isDataObject(directory, key) && !isTheirs) {
      yield { scheme, bucket, key, etag, lastModifiedMs };
    }
  }
}
