import { isDataFile } from '../../core/destination/data-objects.js';
import { directoriesAbove } from '../../core/destination/directories.js';
import { harmOfOverwrite } from '../../core/destination/wide-overwrite.js';
import { CommitterError, msg } from '../../core/errors.js';
import { countRemovals, mergeRemovals, noRemovals, type Removals } from '../../core/job/removals.js';
import type { JobRecord, JobOptions } from '../../core/records/job-record.js';
import { isExclusive } from '../../core/queue/rules.js';
import { settings } from '../../core/text/advice.js';
import { quote } from '../../core/uri.js';
import { inTime } from '../context.js';
import type { JobRef } from '../records/job-directory.js';
import { Job } from '../records/job.js';
import type { Stored } from '../records/record-store.js';
import { refuseUsedToken } from '../records/refuse-used-token.js';
import { parseRelativePath } from '../requests/relative-path.js';
import { allDone } from '../support/map-limit.js';
import type { JobContext } from './context.js';
import { refuseUnwritable } from './refuse-unwritable.js';

export interface AddRemovalsInput {
  readonly job: JobRef;
  readonly removals: Removals;
}

/** Stores the removals in job.json. Every commit begins by rereading that record, so none misses them. */
export async function addRemovals(
  ctx: JobContext,
  input: AddRemovalsInput,
  principal: string,
): Promise<void> {
  const job = await ctx.jobs.find(input.job, principal);
  checkRemovals(ctx, job, input.removals);

  const stored = await readCurrentJob(job);
  const known = stored.value.removals ?? noRemovals;
  const removals = mergeRemovals(known, input.removals);
  if (countRemovals(removals) === countRemovals(known) && removals.filesMustExist === known.filesMustExist)
    return;

  refuseUsedToken(job.token, await job.decidedBy.readState());
  await refuseUnwritable(ctx, job.root, job.destination, { conflictMode: 'replace' });
  const record = { ...stored.value, removals };
  await replaceRecord(ctx, job, record, stored.etag);
  ctx.jobs.remember(ctx.jobs.address(input.job, principal), new Job(job.root, record));
  // An operator may have committed the job between the first check and the write, without these removals.
  refuseUsedToken(job.token, await job.decidedBy.readState());
}

/**
 * Gives an append an empty list of removals, so that its commit runs alone in its directories. Appends do not
 * wait for each other, so another one could otherwise replace a read file between the comparison and the
 * publication.
 */
export async function makeExclusive(ctx: JobContext, job: Job): Promise<Job> {
  if (isExclusive(job.record)) return job;
  const [stored, { state }] = await allDone(readCurrentJob(job), job.decidedBy.readState());
  if (isExclusive(stored.value) || state !== 'undecided') return new Job(job.root, stored.value);
  const record = { ...stored.value, removals: noRemovals };
  await replaceRecord(ctx, job, record, stored.etag);
  return new Job(job.root, record);
}

async function replaceRecord(ctx: JobContext, job: Job, record: JobRecord, etag: string): Promise<void> {
  if (await job.replaceJob(record, etag, inTime(ctx))) return;
  throw new CommitterError(
    'CONCURRENT_OPERATION',
    `could not record what job ${job.token} replaces, because another call changed the job at the same time. Retry the call`,
  );
}

function checkRemovals(ctx: JobContext, job: Job, { files, directories }: Removals): void {
  if (job.record.options.conflictMode === 'fail') {
    throw new CommitterError(
      'INVALID_FIELD',
      msg`a job in conflict mode fail cannot remove existing files: set ${settings.conflictMode} to append or replace`,
    );
  }
  const harm = directories.includes('') ? harmOfOverwrite(job.destination, ctx.options.homeKey) : undefined;
  if (harm !== undefined) {
    throw new CommitterError(
      'INVALID_FIELD',
      `the job cannot remove its whole destination, because an ${harm}. Check that the destination has the table's name. If that place is one table, remove its entries by name`,
    );
  }
  if (files.includes(''))
    throw new CommitterError('INVALID_FIELD', 'the list of files must not contain an empty path');
  for (const path of files) parseRelativePath(ctx.roots, job, path, 'files');
  for (const path of directories) parseRelativePath(ctx.roots, job, path, 'directories');
  refuseUnnamedRemovals(job, [...files, ...directories]);
}

/** A library that empties its destination would otherwise delete the partitions that the job should keep. */
function refuseUnnamedRemovals({ record }: Job, paths: readonly string[]): void {
  const names = new Set(record.options.replacePartitions);
  if (names.size === 0) return;
  const isNamed = (path: string): boolean =>
    [path, ...directoriesAbove(path)].some((each) => names.has(each));
  const outside = paths.find((path) => (path === '' || isDataFile('', path)) && !isNamed(path));
  if (outside === undefined) return;
  throw new CommitterError(
    'PATH_OUTSIDE_DESTINATION',
    msg`the job cannot remove ${quote(outside || '.')}, which is outside the partitions that it replaces. Leave out that removal, or add the directory to ${settings.replacePartitions}`,
  );
}

/** Tells a task what the commit of its job is going to delete. */
export async function describeDeletions(
  ctx: JobContext,
  ref: JobRef,
  principal: string,
): Promise<{ readonly options: JobOptions; readonly removals: Removals }> {
  const job = await ctx.jobs.find(ref, principal);
  // The driver may have added removals through another daemon since this one cached the job.
  const { value } = await readCurrentJob(job);
  return { options: value.options, removals: value.removals ?? noRemovals };
}

/**
 * Reads the job.json of a cached job again, for its latest removals.
 *
 * @throws CommitterError JOB_NOT_FOUND
 */
async function readCurrentJob(job: Job): Promise<Stored<JobRecord>> {
  const stored = await job.readStoredJob();
  // A different key means that gc deleted the cached job and its token was used again.
  if (stored?.value.hmacKey === job.record.hmacKey) return stored;
  throw new CommitterError('JOB_NOT_FOUND', `job ${job.token} has ended, and gc has deleted its state`);
}
