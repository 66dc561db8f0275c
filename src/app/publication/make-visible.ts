import {
  uriOf,
  type OutputFile,
  type PendingFile,
  type PendingSet,
} from '../../core/records/attempt-record.js';
import type { Plan } from '../../core/records/plan.js';
import type { AppContext } from '../context.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { WinnerSets } from '../records/winner-sets.js';
import { eachLimit } from '../support/map-limit.js';
import { completeFile, type Completion } from './complete-file.js';
import { putInlineFiles } from './put-inline-files.js';

export type Visibility =
  | { readonly result: 'visible' }
  /** A rollback was there first. */
  | { readonly result: 'stopped' }
  /** Another writer made an object at a key that was free when the plan was made. */
  | { readonly result: 'foreign'; readonly uri: string };

interface Circumstances {
  /** In conflict mode `fail`, which has to notice every other writer. */
  readonly mustFindNothing: boolean;
  /** Another call may be publishing the same, or have done so in part. */
  readonly isRepeated: boolean;
}

/** Makes every file of the plan visible; those that replace an object come last. */
export async function makeVisible(
  ctx: AppContext,
  deciding: JobAttempt,
  { plan, sets }: { readonly plan: Plan; readonly sets: WinnerSets },
  { mustFindNothing, isRepeated }: Circumstances,
): Promise<Visibility> {
  const overwrites = new Set(plan.overwrites);
  const overwritesNothing = overwrites.size === 0;
  const replaces = (file: OutputFile): boolean => !overwritesNothing && overwrites.has(uriOf(file));
  const isNew = (file: OutputFile): boolean => !replaces(file);

  const absence = !overwritesNothing ? 'no' : mustFindNothing ? 'must' : 'cheaply';
  const first = await completeAll(ctx, sets, isNew, { absence, replaces: false, isRepeated });
  if (first !== undefined) return { result: 'foreign', uri: uriOf(first) };

  const inline = await putInlineFiles(ctx, deciding, sets.inlineSources(), replaces, overwritesNothing);
  if (inline.result === 'stopped') return { result: 'stopped' };
  if (inline.result === 'foreign') return { result: 'foreign', uri: uriOf(inline.file) };

  if (!overwritesNothing)
    await completeAll(ctx, sets, replaces, { absence: 'no', replaces: true, isRepeated });
  return { result: 'visible' };
}

/** @returns a file at whose key a conditional Complete met another writer's object. */
async function completeAll(
  ctx: AppContext,
  sets: WinnerSets,
  isMeant: (file: PendingFile) => boolean,
  how: Completion,
): Promise<PendingFile | undefined> {
  let foreign: PendingFile | undefined;
  const files = filesWhere(sets.withUploads(), isMeant, () => foreign !== undefined);
  const complete = async (file: PendingFile): Promise<void> => {
    if ((await completeFile(ctx, file, how)) === 'foreign') foreign = file;
  };
  await eachLimit(files, ctx.options.completeConcurrency, complete, ctx.pace);
  return foreign;
}

/** Of sets that are at hand at once, or of those that are read meanwhile. */
function filesWhere(
  sets: Iterable<PendingSet> | AsyncIterable<PendingSet>,
  isMeant: (file: PendingFile) => boolean,
  isOver: () => boolean,
): Iterable<PendingFile> | AsyncIterable<PendingFile> {
  function* meant({ files }: PendingSet): Generator<PendingFile> {
    for (const file of files) if (!isOver() && isMeant(file)) yield file;
  }
  function* ofHeld(held: Iterable<PendingSet>): Generator<PendingFile> {
    for (const set of held) yield* meant(set);
  }
  async function* ofRead(read: AsyncIterable<PendingSet>): AsyncGenerator<PendingFile> {
    for await (const set of read) {
      if (isOver()) return;
      yield* meant(set);
    }
  }
  return Symbol.asyncIterator in sets ? ofRead(sets) : ofHeld(sets);
}
