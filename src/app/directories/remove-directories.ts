import { deepestFirst } from '../../core/destination/directories.js';
import { formatUri, type StoreUri } from '../../core/uri.js';
import { isStoreError } from '../../ports/object-store.js';
import type { AppContext } from '../context.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { eachLimit } from '../support/map-limit.js';
import { isRefusal, throwUnlessOverruled } from '../support/refusals.js';
import { withoutNamesInUse } from './names-in-use.js';
import { readNewDirectories } from './new-directories.js';
import { distinct, parentsOf, partsCreateDirectories, withSlash } from './real-directories.js';

/** Removes those of the directories that are empty. The store itself refuses to remove any other. */
export async function removeIfEmpty(ctx: AppContext, directories: readonly StoreUri[]): Promise<void> {
  const served = directories.filter((directory) => ctx.roots.rootOf(directory) !== undefined);
  for (const level of deepestFirst(await withoutNamesInUse(ctx, served.map(withSlash)))) {
    await eachLimit(level, ctx.options.recordConcurrency, (directory) =>
      unlessRefused(ctx, directory, ctx.roots.storeOf(directory).delete(directory, {})),
    );
  }
}

/** Removes the parts that keep directories from being empty after their uploads were aborted. Returns those directories. */
export async function discardParts(ctx: AppContext, aborted: readonly StoreUri[]): Promise<StoreUri[]> {
  const files = distinct(await thatCreateDirectories(ctx, aborted));
  await eachLimit(await withoutNamesInUse(ctx, files), ctx.options.recordConcurrency, (file) =>
    unlessRefused(ctx, file, ctx.roots.storeOf(file).discardParts?.(file)),
  );
  return distinct(files.flatMap((file) => parentsOf(ctx, file)));
}

/**
 * Removes the directories that aborted uploads have created. Call it after the job's decision, because until then a
 * retry of the task may be writing the same names.
 */
export async function removeDirectoriesOfUploads(
  ctx: AppContext,
  job: JobAttempt,
  aborted: readonly StoreUri[],
): Promise<void> {
  const remove = async (): Promise<void> => {
    const parents = new Set((await discardParts(ctx, aborted)).map(formatUri));
    if (parents.size > 0)
      await removeNewDirectories(ctx, job, (directory) => parents.has(formatUri(directory)));
  };
  await unlessRefused(ctx, job.root.uri, remove());
}

/** Removes the directories that the job has created, if they are empty. */
export async function removeNewDirectories(
  ctx: AppContext,
  job: JobAttempt,
  isMeant: (directory: StoreUri) => boolean = () => true,
): Promise<void> {
  const removal = readNewDirectories(ctx, job).then((created) => removeIfEmpty(ctx, created.filter(isMeant)));
  await unlessRefused(ctx, job.root.uri, removal);
}

export async function thatCreateDirectories<T extends StoreUri>(
  ctx: AppContext,
  uploads: readonly T[],
): Promise<T[]> {
  const found: T[] = [];
  for (const upload of uploads) if (await partsCreateDirectories(ctx, upload)) found.push(upload);
  return found;
}

/** A retry would be refused too, and an empty directory must not keep a job from ending. */
async function unlessRefused(
  { logger, overrule }: AppContext,
  uri: StoreUri,
  removal: Promise<unknown> | undefined,
): Promise<void> {
  try {
    await removal;
  } catch (error) {
    if (!isRefusal(error) && !isStoreError(error, 'precondition-failed'))
      throwUnlessOverruled(overrule, error);
    logger.warn('could not clean up a directory that the job created', {
      path: formatUri(uri),
      error: error.message,
    });
  }
}
