import { pushAll } from '../../core/collections/push-all.js';
import { deepestFirst, directoriesAbove } from '../../core/destination/directories.js';
import { isCommitterError } from '../../core/errors.js';
import {
  historyDirectory,
  metadataDirectory,
  changesDirectory,
  notesDirectory,
  queueDirectory,
} from '../../core/layout/staging-layout.js';
import { parseUri } from '../../core/uri.js';
import { isStoreError, type ListedObject } from '../../ports/object-store.js';
import { bucketHasRealDirectories } from '../directories/real-directories.js';
import type { PublicationContext } from '../publication/context.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { stagedJobs } from '../records/staged-jobs.js';
import { inEachStaging, mayHoldJobs, stagingRoots, type SkippedStaging } from '../records/staging-roots.js';
import { storeNowMs } from '../records/store-clock.js';
import { removeLeftoverEntries } from '../repair/repair-job.js';
import { listAll } from '../support/list-all.js';
import { deferFailure, eachLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';
import { listQueue } from '../turn/list-queue.js';
import { abortOpenUploads, type AbortedUploads } from '../uploads/open-uploads.js';
import { collectorOf, ExpiredRerunRecords } from './expire-rerun-records.js';
import type { GcOptions } from './gc-options.js';
import { abortProbeUploads, type ProbeUpload } from './probe-uploads.js';
import { StagingRun, type GcJob } from './staging-run.js';

export interface GcReport {
  readonly dryRun: boolean;
  /** The number of jobs found in the staging roots. */
  readonly seen: number;
  /** Only the jobs that needed work. */
  readonly jobs: readonly GcJob[];
  readonly probeUploads?: readonly ProbeUpload[];
  /** Set only if the run has a prefix. */
  readonly uploads?: AbortedUploads;
  /** Why the uploads under the prefix could not be checked. */
  readonly uploadsProblem?: string;
  readonly skipped?: readonly SkippedStaging[];
}

/** The number of jobs processed concurrently. Each may read many records. */
const jobConcurrency = 8;

/**
 * Runs one garbage collection:
 * - ends abandoned jobs;
 * - cleans up records that arrived after their job ended;
 * - deletes the state of jobs that ended long ago, old receipts, notes and history, the leftovers of
 *   probes and unneeded metadata;
 * - with a prefix, aborts old uploads under it.
 *
 * Runs can overlap with each other and with running jobs, because the write-once decision and outcome settle
 * every race.
 */
export async function collectGarbage(
  ctx: PublicationContext,
  options: GcOptions,
  onJob?: (job: GcJob) => void,
): Promise<GcReport> {
  const prefix = options.prefix === undefined ? undefined : parseUri(options.prefix, '--prefix');
  const scope = prefix ?? options.within;
  const { share } = options;
  const jobs: GcJob[] = [];
  const probeUploads: ProbeUpload[] = [];
  let seen = 0;
  let publishingSinceMs = Infinity;
  const all = stagingRoots(ctx.roots.all);
  const roots = options.only === undefined ? all : [options.only];
  const skipped = await inEachStaging(roots, async (root) => {
    const nowMs = await storeNowMs(ctx, root);
    // A job in a staging root that this run skips may have published files here, until it is abandoned.
    publishingSinceMs = Math.min(
      publishingSinceMs,
      roots.length < all.length ? nowMs - options.olderThanMs : nowMs,
    );
    // This comes first, so that no ticket outlives its job and passes to the next job with that token.
    const queue = await listQueue(root);
    const entries = queue.jobs.filter(
      ({ renewedMs }) => !share || renewedMs <= nowMs - Math.min(options.olderThanMs, options.ttlMs),
    );
    if (!options.dryRun) await removeLeftoverEntries(ctx, root, entries, nowMs);
    const run = new StagingRun({ ...ctx, actor: 'gc' }, root, nowMs, options, prefix);
    const abortProbes = (): Promise<ProbeUpload[]> =>
      abortProbeUploads(ctx, root, { ...options, nowMs, scope });
    // A short-lived program waits for this run, so the independent steps run concurrently.
    const early = share && deferFailure(abortProbes());
    const probes: ListedObject[] = [];
    const expired = new ExpiredRerunRecords(root, nowMs);
    await eachLimit(
      stagedJobs(root, (object, isProbe) => (isProbe ? probes.push(object) : expired.consider(object))),
      share?.jobsAtOnce ?? jobConcurrency,
      async (staged) => {
        options.stop?.throwIfAborted();
        seen++;
        if (staged.hasRecords) publishingSinceMs = Math.min(publishingSinceMs, staged.oldestMs);
        const job = await run.tend(staged, queue);
        if (job === undefined) return;
        jobs.push(job);
        onJob?.(job);
      },
    );
    await run.removeProbes(probes);
    await run.removeChanges();
    if (!options.dryRun) await expired.remove(ctx, collectorOf(ctx, options, scope), options.stop);
    if (!options.dryRun) await removeStateDirectories(ctx, root);
    const abortedProbes = (await early) ?? abortProbes;
    pushAll(probeUploads, await abortedProbes());
  });
  jobs.sort((a, b) => (a.token < b.token ? -1 : 1));
  const report = { dryRun: options.dryRun, seen, jobs, ...(probeUploads.length > 0 && { probeUploads }) };
  if (skipped.some((staging) => mayHoldJobs(staging, ctx.roots.all, scope))) return { ...report, skipped };
  // A job can write outside its destination, so a skipped staging root's jobs may need any metadata or
  // upload.
  if (!options.dryRun && skipped.length === 0) await forgetMetadata(ctx, roots, publishingSinceMs);
  try {
    return { ...report, ...(await abortOrphans(ctx, options)) };
  } catch (error) {
    // If there are old uploads, the search for their owners reads every staging root.
    if (!isStoreError(error) || skipped.length === 0) throw error;
    return { ...report, skipped };
  }
}

/** Runs after the jobs are processed, so that abandoned jobs' uploads no longer count as in use. */
async function abortOrphans(
  ctx: PublicationContext,
  { prefix, olderThanMs, dryRun }: GcOptions,
): Promise<Pick<GcReport, 'uploads' | 'uploadsProblem'>> {
  if (prefix === undefined) return {};
  try {
    return { uploads: await abortOpenUploads(ctx, { prefix, olderThanMs }, dryRun) };
  } catch (error) {
    if (!isCommitterError(error, 'UNSUPPORTED', 'RECORD_UNREADABLE', 'OUTSIDE_ROOTS')) throw error;
    return { uploadsProblem: error.message };
  }
}

/** A job may have its state on one store and files on another, whose clocks differ. */
const marginMs = 3_600_000;

/**
 * Deletes unneeded file metadata on stores that keep it in the staging root. The metadata proves that a file
 * belongs to a job, which matters only while that job has task records.
 *
 * @param sinceMs the start time of the oldest job, in any root, that still has task records.
 */
async function forgetMetadata(
  ctx: PublicationContext,
  stagings: readonly Root[],
  sinceMs: number,
): Promise<void> {
  for (const root of stagings) {
    const { store, staging } = root;
    if (!store.capabilities.metadataInStaging) continue;
    const prefix = `${staging.key}/${metadataDirectory}/`;
    const entries = listAll(store, staging.bucket, prefix);
    await eachLimit(entries, ctx.options.recordConcurrency, async ({ key, lastModifiedMs }) => {
      const isOwn = /^[0-9a-f]{32}$/.test(key.slice(prefix.length));
      if (isOwn && lastModifiedMs < sinceMs - marginMs) await new RecordStore(root).delete(key);
    });
  }
}

/**
 * Removes the empty real directories that a killed daemon or an earlier release has left in a staging root. A
 * running job is not disturbed, because each write creates its directories again.
 */
async function removeStateDirectories(ctx: PublicationContext, root: Root): Promise<void> {
  const { store, staging, stagingStoreName } = root;
  if (stagingStoreName !== undefined || !(await bucketHasRealDirectories(ctx, root, staging))) return;
  const { bucket } = staging;
  const prefix = `${staging.key}/`;
  const directories: { key: string; top: string }[] = [];
  const occupied = new Set<string>();
  // A staging root may also hold other data, so a directory must show that it belonged to a job.
  const own = new Set([queueDirectory, changesDirectory, notesDirectory, historyDirectory]);
  for await (const { key } of listAll(store, bucket, prefix, { directories: true })) {
    const path = key.slice(prefix.length);
    const [top = '', second = ''] = path.split('/');
    if (top === queueDirectory && second !== '') own.add(second);
    if (/^[^/]+\/\d+\/(?:tasks|opened|claims)\/$/.test(path)) own.add(top);
    if (key.endsWith('/')) directories.push({ key, top });
    else for (const above of directoriesAbove(key, staging.key)) occupied.add(`${above}/`);
  }
  for (const level of deepestFirst(
    directories.filter(({ key, top }) => own.has(top) && !occupied.has(key)),
  )) {
    await eachLimit(level, ctx.options.recordConcurrency, ({ key }) =>
      new RecordStore(root).delete(key).catch(ignoring('access-denied', 'precondition-failed')),
    );
  }
}
