import { CommitterError } from '../../core/errors.js';
import type { ObjectAttributes } from '../../core/records/object-attributes.js';
import { commitbridgeIdName, uriOf, type InlineFile } from '../../core/records/attempt-record.js';
import { isStoreError, type ObjectHead, type PutOptions } from '../../ports/object-store.js';
import type { AppContext } from '../context.js';
import { isMadeBy } from '../records/is-made-by.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { isTooLate, signPut, type SendPut } from '../support/fenced-requests.js';
import type { InlineSource } from '../records/winner-sets.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';

export type InlinePublication =
  | { readonly result: 'published' | 'stopped' }
  | { readonly result: 'foreign' | 'obstructed'; readonly file: InlineFile };

interface Pending {
  readonly file: InlineFile;
  readonly condition: Pick<PutOptions, 'ifNoneMatch' | 'ifMatch'>;
  /** How often the store has rejected the PUT's signature as expired. */
  readonly late: number;
  /** The store said that the key is taken, but a HEAD found nothing there. */
  readonly isObstructed?: boolean;
}

/** Files per outcome check. A batch must be small enough to send before its signatures expire. */
const batchSize = 128;
/** The number of batches in flight. */
const batchConcurrency = 4;
const maxRounds = 6;

/**
 * Writes inline files to their final keys, in batches that may span several winners.
 *
 * Another daemon may roll the job back at any time, so each batch is signed first, then the outcome is read, then the
 * batch is sent. A daemon that stalls before the read sees the rollback. If it stalls after the read, its signatures
 * expire.
 *
 * @param replaces true for a file whose key held an object when the plan was made.
 */
export async function putInlineFiles(
  ctx: AppContext,
  deciding: JobAttempt,
  sources: Iterable<InlineSource>,
  replaces: (file: InlineFile) => boolean,
  overwritesNothing: boolean,
  attributes?: ObjectAttributes,
): Promise<InlinePublication> {
  let ended: InlinePublication | undefined;
  const batches = batchesOf(sources, ctx.options.recordConcurrency, () => ended !== undefined);
  await eachLimit(batches, batchConcurrency, async (files) => {
    const batch = new InlineBatch(ctx, deciding, overwritesNothing, attributes);
    const published = await batch.publish(files, replaces);
    if (published.result !== 'published') ended = published;
  });
  return ended ?? { result: 'published' };
}

/** Reads one group of pendingsets at a time and keeps only their inline files. */
async function* batchesOf(
  sources: Iterable<InlineSource>,
  readConcurrency: number,
  isOver: () => boolean,
): AsyncGenerator<readonly InlineFile[]> {
  for (const group of groupsOf(sources)) {
    const read = await mapLimit(group, readConcurrency, async (source) => (await source.read()).inline);
    const files = read.flat();
    for (let start = 0; start < files.length; start += batchSize) {
      if (isOver()) return;
      yield files.slice(start, start + batchSize);
    }
  }
}

/** Groups winners so that their inline files fit in one batch. A winner with more files forms its own group. */
function* groupsOf(sources: Iterable<InlineSource>): Generator<readonly InlineSource[]> {
  let group: InlineSource[] = [];
  let files = 0;
  for (const source of sources) {
    if (files + source.files > batchSize && group.length > 0) {
      yield group;
      group = [];
      files = 0;
    }
    group.push(source);
    files += source.files;
  }
  if (group.length > 0) yield group;
}

class InlineBatch {
  constructor(
    private readonly ctx: AppContext,
    private readonly deciding: JobAttempt,
    private readonly overwritesNothing: boolean,
    private readonly attributes: ObjectAttributes | undefined,
  ) {}

  async publish(
    files: readonly InlineFile[],
    replaces: (file: InlineFile) => boolean,
  ): Promise<InlinePublication> {
    const { ctx } = this;
    let pending = await mapLimit(
      files,
      ctx.options.recordConcurrency,
      async (file): Promise<Pending | undefined> => {
        const entry: Pending = { file, condition: { ifNoneMatch: '*' }, late: 0 };
        return replaces(file) ? this.#next(entry, await ctx.roots.storeOf(file).head(file)) : entry;
      },
    );
    for (let round = 0; round < maxRounds; round++) {
      const todo = pending.filter((entry) => entry !== undefined);
      if (todo.length === 0) return { result: 'published' };
      // Sign before reading the outcome. If the read is slow, the signatures expire and the next round signs again.
      const prepared = await mapLimit(todo, ctx.options.completeConcurrency, (entry) => this.#prepare(entry));
      const outcome = await this.deciding.readOutcome();
      if (outcome?.value.outcome === 'rollback' || outcome?.value.outcome === 'rolled-back')
        return { result: 'stopped' };
      // A faster call has already published all files.
      if (outcome !== undefined) return { result: 'published' };
      let foreign: InlineFile | undefined;
      const send = async (entry: Pending, index: number): Promise<Pending | undefined> => {
        const put = prepared[index];
        if (put === undefined || foreign !== undefined) return entry;
        const left = await this.#send(entry, put);
        if (left === 'foreign') foreign = entry.file;
        return left === 'foreign' ? entry : left;
      };
      pending = await mapLimit(ctx.throttle.paced(todo), ctx.options.completeConcurrency, send);
      if (foreign !== undefined) return { result: 'foreign', file: foreign };
      if (round > 0) await ctx.clock.sleep(100 * 2 ** round * ctx.random.fraction());
    }
    const [stuck] = pending.filter((entry) => entry !== undefined);
    if (stuck === undefined) return { result: 'published' };
    if (stuck.isObstructed === true && this.overwritesNothing)
      return { result: 'obstructed', file: stuck.file };
    throw new CommitterError(
      'CONCURRENT_OPERATION',
      `could not write ${uriOf(stuck.file)} in ${maxRounds} attempts, because another writer keeps changing it. Stop that writer, then commit the job again`,
    );
  }

  #prepare({ file, condition }: Pending): Promise<SendPut> {
    const store = this.ctx.roots.storeOf(file);
    const { conditionalPut, conditionalOverwrite } = store.capabilities;
    const isPossible = condition.ifMatch === undefined ? conditionalPut : conditionalOverwrite;
    const options = {
      ...(isPossible ? condition : {}),
      isOutput: true as const,
      ...(file.contentType === '' ? {} : { contentType: file.contentType }),
      attributes: this.attributes,
      metadata: { [commitbridgeIdName]: file.commitbridgeId },
    };
    return signPut(store, { bucket: file.bucket, key: file.key }, file.content ?? new Uint8Array(), options);
  }

  /** Returns `undefined` if the file is published, `foreign` on a conflict, and otherwise the PUT to try next. */
  async #send(entry: Pending, put: SendPut): Promise<Pending | 'foreign' | undefined> {
    const { ctx } = this;
    const { file } = entry;
    const store = ctx.roots.storeOf(file);
    try {
      await put();
      return undefined;
    } catch (error) {
      if (isTooLate(error, entry.late + 1)) return { ...entry, late: entry.late + 1 };
      if (!isStoreError(error, 'precondition-failed', 'conflict', 'not-found', 'immutable')) throw error;
      const found = await store.head(file);
      // A retention policy protects an object that this job did not write, so no retry can succeed.
      if (isStoreError(error, 'immutable') && !isMadeBy(found, file)) throw error;
      const isForeign = found !== undefined && !isMadeBy(found, file);
      const isObstructed = found === undefined && isStoreError(error, 'precondition-failed');
      return isForeign && this.overwritesNothing ? 'foreign' : this.#next({ ...entry, isObstructed }, found);
    }
  }

  /** Prepares a PUT that overwrites `found`. In a job that overwrites objects, the last writer of each key wins. */
  #next(entry: Pending, found: ObjectHead | undefined): Pending | undefined {
    if (found === undefined) return { ...entry, condition: { ifNoneMatch: '*' } };
    if (isMadeBy(found, entry.file)) return undefined;
    return { ...entry, condition: { ifMatch: found.etag } };
  }
}
