import { HalfPublished } from '../../core/job/half-published.js';
import type { OpenCommit } from '../../core/job/job-state.js';
import { describeProgress } from '../../core/job/progress.js';
import { sameEtag } from '../../core/records/etag.js';
import { uriOf, type OutputFile } from '../../core/records/file-entry.js';
import type { Plan } from '../../core/records/plan.js';
import { formatUri, parentKey, prefixOf, type StoreUri } from '../../core/uri.js';
import type { JobContext } from '../job/context.js';
import { outputsOf } from '../records/files-of.js';
import { isMadeBy } from '../records/is-made-by.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { eachWinner } from '../records/load-records.js';
import { Limit } from '../support/limit.js';
import { listAll } from '../support/list-all.js';
import { eachLimit } from '../support/map-limit.js';
import { isUnreadable, strict } from '../support/refusals.js';
import { isStoreError } from '../../ports/object-store.js';

export interface StoredProgress {
  /** How far a decided commit is, such as `publishing files, 36 of 60`. */
  readonly progress: string;
  /** The directories in which a plain listing shows a part of the job. It is unset if they are unknown. */
  readonly halfPublished?: readonly string[];
  /** The directories in which it shows all of the job's changes, and those in which it shows none. */
  readonly fullyPublished?: readonly string[];
  readonly unpublished?: readonly string[];
}

/** A HEAD proves whose file it is, but costs a request. A larger step is judged from listings. */
const maxHeads = 10_000;
/** Those listings are held in memory, so a larger step is described without counts. */
const maxCountedFiles = 500_000;

/**
 * Describes the progress of a decided commit from the store alone, in the words of the daemon that runs it.
 * It omits the counts if it cannot get them, because the job's state matters more.
 */
export async function storedProgress(
  ctx: JobContext,
  deciding: JobAttempt,
  { state, decision }: OpenCommit,
): Promise<StoredProgress> {
  const step = state === 'published' ? 'deleting' : state;
  const total = step === 'deleting' ? decision.deletions : decision.files;
  if (step === 'deleting' && total === 0)
    return { progress: describeProgress('finishing'), halfPublished: [] };
  try {
    const plan = total <= maxCountedFiles ? await deciding.readPlan(decision.plan) : undefined;
    const found = plan && (await checkFiles(ctx, plan, deciding, step === 'deleting', total > maxHeads));
    if (found === undefined) return { progress: describeProgress(step) };
    const { done, changes } = found;
    return {
      progress: describeProgress(step, done, step === 'rolling-back' ? 0 : total),
      halfPublished: changes.directories,
      fullyPublished: changes.unmixed(true),
      unpublished: changes.unmixed(false),
    };
  } catch (error) {
    if (!isStoreError(error) && !isUnreadable(error)) throw error;
    return { progress: describeProgress(step) };
  }
}

/**
 * Checks the old files of a published job, and otherwise the new ones. Returns `undefined` if the job has
 * ended meanwhile, so that its records are gone.
 */
async function checkFiles(
  ctx: JobContext,
  { winners, deletions, overwrittenEtags }: Plan,
  deciding: JobAttempt,
  isPublished: boolean,
  isListed: boolean,
): Promise<{ readonly done: number; readonly changes: HalfPublished } | undefined> {
  const { recordConcurrency } = ctx.options;
  const limit = new Limit(recordConcurrency);
  const changes = new HalfPublished();
  let done = 0;
  const listings = new Map<string, Promise<Map<string, string>>>();
  const listedEtag = async (file: StoreUri): Promise<string | undefined> => {
    const directory = { ...file, key: parentKey(file.key) };
    const listing = listings.get(formatUri(directory)) ?? limit.run(() => etagsIn(ctx, directory));
    listings.set(formatUri(directory), listing);
    return (await listing).get(file.key);
  };
  const isThere = async (file: OutputFile): Promise<boolean> => {
    if (!isListed) return isMadeBy(await limit.run(() => ctx.roots.storeOf(file).head(file)), file);
    const etag = await listedEtag(file);
    return etag !== undefined && !sameEtag(overwrittenEtags.get(uriOf(file)), etag);
  };
  const isWhole = await eachWinner(ctx, deciding, winners, strict, (set) =>
    eachLimit(outputsOf([set]), recordConcurrency, async (file) => {
      const isVisible = isPublished || (await isThere(file));
      if (isVisible && !isPublished) done++;
      changes.note(formatUri(file), isVisible);
    }),
  );
  await eachLimit(deletions, recordConcurrency, async (old) => {
    const isDeleted =
      isPublished && (await (isListed ? listedEtag(old) : ctx.roots.storeOf(old).head(old))) === undefined;
    if (isDeleted) done++;
    changes.note(formatUri(old), isDeleted);
  });
  return isWhole ? { done, changes } : undefined;
}

async function etagsIn({ roots }: JobContext, directory: StoreUri): Promise<Map<string, string>> {
  const etags = new Map<string, string>();
  const objects = listAll(roots.storeOf(directory), directory.bucket, prefixOf(directory), {
    delimiter: '/',
  });
  for await (const { key, etag } of objects) etags.set(key, etag);
  return etags;
}
