import { inHadoop, settings } from '../../core/text/advice.js';
import { isDataFile } from '../../core/destination/data-objects.js';
import { CommitterError, msg } from '../../core/errors.js';
import { commitbridgeIdName, uriOf, type PendingFile } from '../../core/records/attempt-record.js';
import type { Change } from '../../core/records/change-record.js';
import { forbidsOverwrites } from '../../core/records/job-record.js';
import { latestStart, startOfObject, startOfUpload } from '../../core/uploads/upload-order.js';
import { joinKey, parseUri } from '../../core/uri.js';
import type { Job } from '../records/job.js';
import type { WinnerSets } from '../records/winner-sets.js';
import { eachLimit } from '../support/map-limit.js';
import type { DecisionContext, Writer } from './context.js';
import { existingKeys, type Existing } from './existing-keys.js';
import type { OutputKeys } from './output-keys.js';

/** The objects at the job's final keys, by URI. */
export type Overwritten = ReadonlyMap<string, Existing>;

export async function findOverwrites(ctx: DecisionContext, outputs: OutputKeys): Promise<Overwritten> {
  const overwritten = new Map<string, Existing>();
  await eachLimit(outputs.buckets, ctx.options.recordConcurrency, async ({ store, scheme, bucket, keys }) => {
    for (const [key, object] of await existingKeys(store, bucket, keys, ctx.options))
      overwritten.set(uriOf({ scheme, bucket, key }), object);
  });
  return overwritten;
}

/**
 * Rejects a job whose destination was new if it would overwrite a data file. An empty file may replace an
 * empty one, because jobs that write through MultipleOutputs each leave an empty `part-r-00000`.
 */
export function refuseOverlappingRun(
  { record, destination }: Job,
  overwritten: Overwritten,
  added: Iterable<Change>,
): void {
  const isGuarded = record.destinationWasNew === true && overwritten.size > 0;
  for (const change of isGuarded ? added : []) {
    if (!('add' in change)) continue;
    const file = parseUri(change.add, 'uri');
    const existing = overwritten.get(uriOf(file));
    if (existing === undefined || !isDataFile(destination.key, file.key)) continue;
    if (existing.sizeBytes === 0 && change.size === 0) continue;
    throw new CommitterError(
      'DESTINATION_EXISTS',
      `another job has written ${uriOf(file)} since this job found its output directory new. The job was probably submitted twice. This run has published nothing, and the other job's files are unchanged. To replace them, delete the directory and run the job again. If both jobs are meant to write to this directory, give their files different names, or use LazyOutputFormat if this file has no rows`,
    );
  }
}

/** Rejects a job that would overwrite a file although it has found that file's name free. */
export function refuseTakenNames(
  { destination }: Job,
  overwritten: Overwritten,
  freePaths: readonly string[],
): void {
  for (const path of overwritten.size === 0 ? [] : freePaths) {
    const uri = uriOf({ ...destination, key: joinKey(destination.key, path) });
    if (!overwritten.has(uri)) continue;
    throw new CommitterError(
      'DESTINATION_EXISTS',
      `another writer has created ${uri} since this job found that name free, so the commit would replace its rows. Nothing was published. Run the job again, or give each job's files their own names`,
    );
  }
}

/** Rejects forbidden overwrites, including those outside the conflict scope and those of hidden files. */
export function refuseOverwrites({ record, destination }: Writer, overwrites: readonly string[]): void {
  const isNamed = (uri: string): boolean => isDataFile(destination.key, parseUri(uri, 'uri').key);
  const named = record.options.publishManifest === true ? overwrites.find(isNamed) : undefined;
  if (named !== undefined) {
    throw new CommitterError(
      'DESTINATION_EXISTS',
      msg`${named} already exists, and overwriting it would show new rows to readers of the old manifest. With ${settings.publishManifest} every job must use unique file names${inHadoop.uniqueNames}`,
    );
  }
  const [first] = overwrites;
  if (first === undefined || !forbidsOverwrites(record.options)) return;
  if (record.options.conflictMode === 'append') {
    throw new CommitterError(
      'DESTINATION_EXISTS',
      msg`${first} already exists, and appending a file with that name would replace its data. Choose another name${inHadoop.fileName}, delete the file, or overwrite the whole directory`,
    );
  }
  throw new CommitterError(
    'DESTINATION_EXISTS',
    msg`${first} already exists, and the job would overwrite it. Delete it, or set ${settings.conflictMode} to append or replace`,
  );
}

/** How long after the object that it overwrites an upload began. */
interface Lead {
  readonly uri: string;
  readonly ms: number;
  readonly isOutranked: boolean;
}

/**
 * Returns the URI of the overwriting upload that is most likely to be outranked, which the publication tries
 * first. A wrong clock can hide from this check that uploads are outranked, but it does not change which one
 * has the smallest lead.
 *
 * @throws CommitterError DESTINATION_EXISTS if the dates show that the store would drop an upload.
 */
export async function chooseTrialUpload(
  ctx: DecisionContext,
  job: Job,
  storeNowMs: number,
  sets: WinnerSets,
  overwritten: Overwritten,
): Promise<string | undefined> {
  if (overwritten.size === 0) return undefined;
  // Without this correction, a daemon whose clock is behind would take every recent object for a newer one.
  const behindMs = Math.max(0, storeNowMs - ctx.clock.nowMs());
  async function* overwriting(): AsyncGenerator<readonly [PendingFile, Existing]> {
    for await (const { files } of sets.withUploads()) {
      for (const file of files) {
        const object = overwritten.get(uriOf(file));
        if (object !== undefined) yield [file, object];
      }
    }
  }
  let least: Lead | undefined;
  await eachLimit(overwriting(), ctx.options.completeConcurrency, async ([file, object]) => {
    const lead = await leadOf(ctx, job, file, object, behindMs);
    if (lead.isOutranked) {
      throw new CommitterError(
        'DESTINATION_EXISTS',
        `cannot overwrite ${lead.uri}, because another writer wrote it after this job had begun to upload its own file, and the store keeps the write that began last. No file of the job was published. Run the job again`,
      );
    }
    if (least === undefined || lead.ms < least.ms || (lead.ms === least.ms && lead.uri < least.uri))
      least = lead;
  });
  return least?.uri;
}

async function leadOf(
  ctx: DecisionContext,
  job: Job,
  file: PendingFile,
  { lastModifiedMs }: Existing,
  behindMs: number,
): Promise<Lead> {
  const uri = uriOf(file);
  const store = ctx.roots.storeOf(file);
  const knownMs = startOfUpload(file.commitbridgeId);
  const startMs = knownMs ?? Date.parse(job.record.createdAt);
  const isJudged = knownMs !== undefined && store.capabilities.ranksUploadsByStart;
  // Only an object that may be newer than the upload is worth a request for its exact start.
  const head = isJudged && startMs < latestStart(lastModifiedMs) ? await store.head(file) : undefined;
  const ms = startMs - startOfObject(lastModifiedMs, head?.metadata[commitbridgeIdName]);
  return { uri, ms, isOutranked: isJudged && ms + behindMs < 0 };
}
