import { partitionsAmong, type Partition } from '../../core/destination/partition-values.js';
import { isCommitterError } from '../../core/errors.js';
import { tableOf } from '../../core/history/layout.js';
import type { PastJob } from '../../core/history/record.js';
import { cannotUndo, refuseByRecord, refuseDifferences, undoneBy } from '../../core/history/undo-rules.js';
import { manifestFormats } from '../../core/records/manifest.js';
import { isSuccessMarker } from '../../core/records/success-marker.js';
import { formatUri, isPathSegment, joinKey, parseUri, quote, type StoreUri } from '../../core/uri.js';
import { isStoreError } from '../../ports/object-store.js';
import { findInHistory, notInHistory, type HistoryEntry } from '../history/read-history.js';
import type { JobContext } from '../job/context.js';
import { readReceipt } from '../reruns/receipts.js';
import { mapLimit } from '../support/map-limit.js';
import { findDifferences, readLaterJobs } from './find-differences.js';
import { findOldVersion, type OldVersion } from './old-versions.js';
import { surveyTable, type Survey, type Undone } from './survey-table.js';

interface PartitionChanges {
  readonly returningPartitions: readonly Partition[];
  readonly vanishingPartitions: readonly Partition[];
}

export interface Inspection extends Undone, PartitionChanges {
  readonly survey: Survey;
  /** Newest first. */
  readonly later: readonly PastJob[];
  /** The undo that has already undone the job. Nothing else is checked then. */
  readonly undoneBy?: string;
  /** False if the store keeps no versions of the files that the undo removes. */
  readonly isReversible: boolean;
}

export interface UndoPlan extends Inspection {
  /** Relative to the destination. */
  readonly removals: readonly string[];
  readonly restores: readonly OldVersion[];
}

/**
 * Checks that the table is as the job has left it. It changes nothing.
 *
 * @throws CommitterError UNSUPPORTED with the reason for a refusal.
 */
export async function inspect(ctx: JobContext, directory: StoreUri, token: string): Promise<Inspection> {
  const found = await findInHistory(ctx, directory, token);
  if (found === undefined) throw notInHistory(token, directory);
  const { job, writtenMs } = found;
  refuseByRecord(job);
  const destination = parseUri(job.destination, 'destination');
  const root = ctx.roots.resolve(destination, job.principal);
  const table = ctx.roots.rootOf(tableOf(destination)) === root ? tableOf(destination) : destination;
  const files = new Map(Array.from(found.files(), (file) => [joinKey(destination.key, file.path), file]));
  const undone = { job, writtenMs, destination, table, files };
  const survey = await surveyTable(ctx, undone);
  // The undo's commit writes new manifests, so it must not restore or remove the old ones.
  for (const { name } of survey.hasManifest ? manifestFormats : [])
    files.delete(joinKey(destination.key, name));
  // After the survey, so that the history has every ended job whose files the survey has seen.
  const entries: HistoryEntry[] = [];
  await findInHistory(ctx, table, token, entries);
  const later = await readLaterJobs(undone, entries, survey).catch((error: unknown) => {
    if (!isCommitterError(error, 'RECORD_UNREADABLE')) throw error;
    throw cannotUndo(
      job,
      `a later job's changes are unknown: ${error.message}. Restore or delete that record`,
    );
  });
  const undo = undoneBy(job, later.jobs);
  const known = {
    ...undone,
    ...partitionChanges(undone, survey, undo === undefined),
    survey,
    later: later.jobs,
  };
  if (undo !== undefined) return { ...known, undoneBy: undo.token, isReversible: true };
  const { differences, isReversible } = await findDifferences(ctx, undone, survey, later);
  refuseDifferences(job, differences, later.jobs);
  return { ...known, isReversible };
}

/** Like {@link inspect}, and also finds the old versions. */
export async function planUndo(ctx: JobContext, directory: StoreUri, token: string): Promise<UndoPlan> {
  const inspection = await inspect(ctx, directory, token);
  const { destination, survey } = inspection;
  const isDue = inspection.undoneBy === undefined;
  if (isDue) await refuseUsedKey(ctx, inspection);
  const files = isDue ? [...inspection.files] : [];
  const restores = await mapLimit(files, ctx.options.recordConcurrency, async ([key, file]) =>
    file.change === 'added' || (file.change === 'deleted' && survey.present.has(key))
      ? []
      : requireOldVersion(ctx, inspection, { ...destination, key }, file),
  );
  return {
    ...inspection,
    removals: files.flatMap(([, { change, path }]) => (change === 'added' ? path : [])),
    restores: restores.flat(),
  };
}

/**
 * Returns the partitions that the undo fills or empties.
 *
 * @param isDue false if the job is undone already. That command may have died before it printed them.
 */
function partitionChanges({ job, destination }: Undone, survey: Survey, isDue: boolean): PartitionChanges {
  const among = (directories: PastJob['directories']): Partition[] =>
    partitionsAmong(
      destination,
      directories.map(({ path }) => path),
    );
  const keyOf = ({ directory }: Partition): string => joinKey(destination.key, directory);
  const written = among(job.directories.filter(({ added, replaced }) => added + replaced > 0));
  const [before, after] = isDue
    ? [survey.filledNow, survey.filledAfter]
    : [new Set(written.map(keyOf)), survey.filledNow];
  const changed = among(job.directories).filter((each) => before.has(keyOf(each)) !== after.has(keyOf(each)));
  return {
    returningPartitions: changed.filter((each) => after.has(keyOf(each))),
    vanishingPartitions: changed.filter((each) => before.has(keyOf(each))),
  };
}

async function requireOldVersion(
  ctx: JobContext,
  { job, survey }: Inspection,
  uri: StoreUri,
  file: Parameters<typeof findOldVersion>[3],
): Promise<OldVersion> {
  const name = formatUri(uri);
  if (!uri.key.split('/').every(isPathSegment))
    throw cannotUndo(
      job,
      `no job can write the name ${quote(name)}, which another program has used. Copy the old versions back with the store's own tools`,
    );
  const needs = "That needs a bucket with S3's API that was versioned when the job ran";
  const found = await findOldVersion(ctx, job, uri, file).catch((error: unknown) => {
    if (!isStoreError(error, 'unsupported')) throw error;
    throw cannotUndo(job, `${name} would have to be restored. ${needs}, but ${error.message}`);
  });
  if (found === undefined)
    throw cannotUndo(job, `the old version of ${name} is missing. ${needs}, and that has kept the version`);
  if (file.change === 'replaced' && survey.hasManifest && !isSuccessMarker(uri.key))
    throw cannotUndo(
      job,
      `readers of the table's manifest would see ${name} change. Overwrite the table instead`,
    );
  return found;
}

/** The undo of an undo brings a keyed job's rows back, and another run may have loaded them again since. */
async function refuseUsedKey(ctx: JobContext, { job, destination }: Inspection): Promise<void> {
  const key = job.undo?.freesKey;
  if (key === undefined) return;
  const receipt = await readReceipt(ctx, { root: ctx.roots.requireRoot(destination), destination }, key);
  if (receipt === undefined || receipt.token === job.undo?.of) return;
  throw cannotUndo(
    job,
    `job ${receipt.token} has used the idempotency key ${quote(key)}, so its rows could appear twice. Undo that job first`,
  );
}
