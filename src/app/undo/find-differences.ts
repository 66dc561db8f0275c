import { uriIn } from '../../core/history/changes.js';
import type { ChangedFile, PastJob } from '../../core/history/record.js';
import { idOf, predates, type Difference } from '../../core/history/undo-rules.js';
import { isSuccessMarker } from '../../core/records/success-marker.js';
import { formatUri, parentKey, type StoreUri } from '../../core/uri.js';
import type { ListedObject, ObjectHead } from '../../ports/object-store.js';
import { readHistory, type HistoryEntry } from '../history/read-history.js';
import type { RecordsContext } from '../records/context.js';
import { eachLimit, mapAhead } from '../support/map-limit.js';
import { findOldVersion } from './old-versions.js';
import type { Survey, Undone } from './survey-table.js';

/** What the jobs after the undone one did to one file name, oldest first. */
type Touches = readonly { readonly job: PastJob; readonly file: ChangedFile }[];

export interface LaterJobs {
  /** Newest first. */
  readonly jobs: readonly PastJob[];
  /** By URI, for the survey's bystanders. */
  readonly touches: ReadonlyMap<string, Touches>;
}

export async function readLaterJobs(
  { table }: Undone,
  entries: readonly HistoryEntry[],
  { bystanders }: Pick<Survey, 'bystanders'>,
): Promise<LaterJobs> {
  const touches = new Map(bystanders.map(({ key }) => [formatUri({ ...table, key }), [] as Touches[0][]]));
  const jobs: PastJob[] = [];
  for await (const record of mapAhead(entries.toReversed(), 10, (entry) => readHistory(entry, table))) {
    if (record === undefined) continue;
    const { job } = record;
    jobs.push(job);
    for (const file of touches.size === 0 || job.result === 'rolled-back' ? [] : record.files())
      touches.get(uriIn(job, file.path))?.push({ job, file });
  }
  return { jobs: jobs.reverse(), touches };
}

export interface Comparison {
  readonly differences: readonly Difference[];
  /** False if the store keeps no version of a file that the undo removes. */
  readonly isReversible: boolean;
}

/** Compares the table with what the job has left. Every job rewrites success markers, so none counts. */
export async function findDifferences(
  ctx: RecordsContext,
  undone: Undone,
  { present, bystanders }: Survey,
  later: LaterJobs,
): Promise<Comparison> {
  const { table, files, job } = undone;
  const differences: Difference[] = [];
  let isReversible = true;
  await eachLimit(files, ctx.options.recordConcurrency, async ([key, file]) => {
    const uri = { ...table, key };
    const differs = (problem: string): unknown => differences.push({ uri: formatUri(uri), problem });
    if (isSuccessMarker(key)) return;
    if (file.change === 'deleted') {
      if (present.has(key)) differs('has been written again since the job deleted it');
      return;
    }
    const found = present.has(key) ? await ctx.roots.storeOf(uri).head(uri) : undefined;
    isReversible &&= found?.isVersioned === true;
    if (found === undefined) differs('is gone');
    else if (found.sizeBytes !== file.size || !isFileOfJob(ctx, undone, uri, found, file.id))
      differs('has changed since the job wrote it');
  });
  const lostIn = new Set(
    [...files].flatMap(([key, { change }]) => (change === 'added' ? [] : parentKey(key))),
  );
  await eachLimit(bystanders, ctx.options.recordConcurrency, async (object) => {
    const uri = { ...table, key: object.key };
    const wasEmptied = job.emptiesDirectories === true && lostIn.has(parentKey(uri.key));
    if (wasEmptied || !(await isOlder(ctx, undone, object, later.touches.get(formatUri(uri)) ?? [])))
      differences.push({ uri: formatUri(uri), problem: 'has arrived where the old files would come back' });
  });
  return { differences: differences.sort((a, b) => (a.uri < b.uri ? -1 : 1)), isReversible };
}

/** A file system's clock may lag behind the process's by a tick, or keep only whole seconds. */
const diskMarginMs = 2_000;

/** A disk forgets a file's ID soon after its job. The file must then date from the time that the job ran. */
function isFileOfJob(
  { roots }: RecordsContext,
  { job, writtenMs }: Undone,
  uri: StoreUri,
  found: ObjectHead,
  id: string,
): boolean {
  if (idOf(found) !== undefined || !roots.storeOf(uri).capabilities.metadataInStaging)
    return idOf(found) === id;
  return (
    found.lastModifiedMs >= Date.parse(job.createdAt) - diskMarginMs && found.lastModifiedMs <= writtenMs
  );
}

/**
 * Whether the file, or the one that it is a restored copy of, was in the table before the job. Dates alone
 * cannot tell, because S3 dates a file by the start of its upload, which can precede an earlier job's commit.
 */
async function isOlder(
  ctx: RecordsContext,
  { job, writtenMs, table }: Undone,
  object: ListedObject,
  touches: Touches,
): Promise<boolean> {
  const [first] = touches;
  if (first === undefined && predates(object.lastModifiedMs, job, writtenMs)) return true;
  const uri = { ...table, key: object.key };
  const head = await ctx.roots.storeOf(uri).head(uri);
  const id = head && idOf(head);
  if (id === undefined) return false;
  if (first === undefined) return object.lastModifiedMs <= writtenMs;
  const writers = touches.filter(({ file }) => 'id' in file && file.id === id);
  const isRestored = writers.length > 0 && writers.every((writer) => writer.job.undo !== undefined);
  if (first.file.change === 'added' || !isRestored) return false;
  const original = await findOldVersion(ctx, first.job, uri, first.file);
  if (original?.id === undefined)
    return original !== undefined && predates(original.lastModifiedMs, job, writtenMs);
  return original.id === id && original.lastModifiedMs <= writtenMs;
}
