import { isCommitterError } from '../../core/errors.js';
import type { ObjectAttributes } from '../../core/records/object-attributes.js';
import { uriOf, type OutputFile, type PendingFile } from '../../core/records/attempt-record.js';
import type { Plan } from '../../core/records/plan.js';
import type { AppContext } from '../context.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { sameEtag } from '../records/record-set.js';
import type { WinnerSets } from '../records/winner-sets.js';
import { eachLimit } from '../support/map-limit.js';
import { completeFile, type Completion, type Rejection } from './complete-file.js';
import { foreignObject } from './foreign-object.js';
import { preventOverwrites } from './prevent-overwrites.js';
import { putInlineFiles } from './put-inline-files.js';

/** Why a file can never be published. */
export interface Failure {
  readonly reason: 'DESTINATION_EXISTS' | 'FOREIGN_OBJECT';
  readonly problem: string;
  readonly rejection?: Rejection;
}

export type Visibility =
  | { readonly result: 'visible' }
  /** A rollback has begun. */
  | { readonly result: 'stopped' }
  /** A file cannot be published. The job has overwritten nothing, so the caller must roll it back. */
  | ({ readonly result: 'failed' } & Failure);

interface Circumstances {
  /** True if the job forbids overwrites. It must then detect another writer even if conditional requests are expensive. */
  readonly mustFindNothing: boolean;
  /** Appends are not ordered. If two of them overwrite one object at the same time, the later file wins. */
  readonly isAppend: boolean;
  /** Another call may be publishing the same files, or may have published some of them. */
  readonly isRepeated: boolean;
  readonly attributes: ObjectAttributes | undefined;
}

/**
 * Makes every file of the plan visible. An overwritten object cannot be restored, so the uploads that may be outranked
 * come first: those to free keys, and then the plan's trial upload. Inline files and the other overwrites follow.
 *
 * @throws CommitterError FOREIGN_OBJECT if a file cannot be published, and an object may be overwritten already.
 */
export async function makeVisible(
  ctx: AppContext,
  deciding: JobAttempt,
  { plan, sets }: { readonly plan: Plan; readonly sets: WinnerSets },
  { mustFindNothing, isAppend, isRepeated, attributes }: Circumstances,
): Promise<Visibility> {
  const overwrites = new Set(plan.overwrites);
  const overwritesNothing = overwrites.size === 0;
  const replaces = (file: OutputFile): boolean => !overwritesNothing && overwrites.has(uriOf(file));
  const isNew = (file: OutputFile): boolean => !replaces(file);
  const isTrial = (file: OutputFile): boolean => uriOf(file) === plan.overwrites[0];

  const absence = mustFindNothing ? 'must' : 'cheaply';
  const how = { reusesNames: !overwritesNothing, isRepeated, attributes };
  const create: Complete = (file) => tryComplete(ctx, file, { absence, replaces: false, ...how });
  const overwrite: Complete = (file) => tryComplete(ctx, file, { absence: 'no', replaces: true, ...how });
  const trial = overwritesNothing ? undefined : await findUpload(sets, isTrial);

  const early = (await completeAll(ctx, sets, isNew, create)) ?? (trial && (await overwrite(trial)));
  if (early !== undefined) {
    if (overwritesNothing || (await preventOverwrites(ctx, deciding, plan, trial ?? early.file)))
      return { result: 'failed', ...early };
    throw foreignObject(early.problem);
  }

  const inline = await putInlineFiles(
    ctx,
    deciding,
    sets.inlineSources(),
    replaces,
    overwritesNothing,
    attributes,
  );
  if (inline.result === 'stopped') return { result: 'stopped' };
  if ('file' in inline) return { result: 'failed', ...failureOf(inline.file, inline.result) };
  if (overwritesNothing) return { result: 'visible' };

  const isLeft = (file: PendingFile): boolean => replaces(file) && !isTrial(file);
  const late = await completeAll(ctx, sets, isLeft, async (file) => {
    const failed = await overwrite(file);
    const mayYield = isAppend && failed?.reason === 'DESTINATION_EXISTS';
    return mayYield && (await isRewritten(ctx, plan, file)) ? undefined : failed;
  });
  if (late !== undefined) throw foreignObject(late.problem);
  return { result: 'visible' };
}

type FailedUpload = Failure & { readonly file: PendingFile };
type Complete = (file: PendingFile) => Promise<FailedUpload | undefined>;

async function tryComplete(
  ctx: AppContext,
  file: PendingFile,
  how: Completion,
): Promise<FailedUpload | undefined> {
  try {
    const result = await completeFile(ctx, file, how);
    return result === 'published' ? undefined : { file, ...failureOf(file, result) };
  } catch (error) {
    // AbortJob rolls back a job whose upload is lost, but only if the plan overwrites nothing.
    if (!isCommitterError(error, 'FOREIGN_OBJECT') || !how.reusesNames) throw error;
    return { file, reason: 'FOREIGN_OBJECT', problem: error.message };
  }
}

function failureOf(file: OutputFile, rejection: Rejection): Failure {
  const uri = uriOf(file);
  const problems: Record<Rejection, string> = {
    foreign: `another writer created ${uri} while the job was being published`,
    outranked: `another writer wrote or deleted ${uri} after this job had begun to upload it, and the store drops such an upload. Let that writer finish before you run the job again`,
    obstructed: `the store says that ${uri} exists, but has no such file. Check for a directory of that name, and delete it`,
  };
  return { reason: 'DESTINATION_EXISTS', problem: problems[rejection], rejection };
}

/** True if another writer has overwritten the object since the plan was made. */
async function isRewritten(ctx: AppContext, plan: Plan, file: PendingFile): Promise<boolean> {
  const planned = plan.overwrittenEtags.get(uriOf(file));
  const found = await ctx.roots.storeOf(file).head(file);
  return planned !== undefined && found !== undefined && !sameEtag(planned, found.etag);
}

async function findUpload(
  sets: WinnerSets,
  isMeant: (file: PendingFile) => boolean,
): Promise<PendingFile | undefined> {
  for await (const { files } of sets.withUploads()) {
    const found = files.find(isMeant);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Starts no more uploads after the first failure, and returns that failure. */
async function completeAll(
  ctx: AppContext,
  sets: WinnerSets,
  isMeant: (file: PendingFile) => boolean,
  complete: Complete,
): Promise<FailedUpload | undefined> {
  let first: FailedUpload | undefined;
  async function* meantFiles(): AsyncGenerator<PendingFile> {
    for await (const { files } of sets.withUploads()) {
      for (const file of files) {
        if (first !== undefined) return;
        if (isMeant(file)) yield file;
      }
    }
  }
  await eachLimit(ctx.throttle.paced(meantFiles()), ctx.options.completeConcurrency, async (file) => {
    const failed = await complete(file);
    first ??= failed;
  });
  return first;
}
