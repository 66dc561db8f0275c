import { losers, UploadSet } from '../../core/abort-rule.js';
import type { CommitterError } from '../../core/errors.js';
import { PackedList } from '../../core/collections/packed-list.js';
import type { AttemptRecord, UploadIdentity } from '../../core/records/attempt-record.js';
import { abortUploads } from './abort-uploads.js';
import { readClaims } from '../records/claims.js';
import { readClosedFiles } from '../records/closed-files.js';
import { leaveOutUnreadable, leniently, type AppContext } from '../context.js';
import { identityOf } from '../records/files-of.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { Limit } from '../support/limit.js';
import { loadRecord } from '../records/load-records.js';
import { eachLimit } from '../support/map-limit.js';
import { RecordSet } from '../records/record-set.js';
import { maxSecondCleanupUploads, removeProcessed, type Processed } from './processed-records.js';
import { stagedObjects, StagedStates, type StagedObject } from '../records/staged-objects.js';

/** Each closed-file record describes only one file, so a large batch is still small in memory. */
const closedFilesAtOnce = 1_000;
/** Most claims hold one task's pendingset, but a few are several megabytes. */
const claimsAtOnce = 16;

/**
 * Aborts every upload of the job attempts up to `upTo` that the decision does not publish. It lists the
 * records and ledger segments again, because some may have been written after the decision. Call it only
 * after the decision, and for a commit only after every winner's upload is completed.
 *
 * @param winning the published uploads. Empty if the job was aborted or rolled back.
 * @param known records that can be skipped, because all their uploads are published.
 */
export async function abortLosers(
  ctx: AppContext,
  upTo: JobAttempt,
  winning: Pick<UploadSet, 'has'> = new UploadSet(),
  known: Pick<RecordSet, 'has'> = new RecordSet(),
): Promise<Processed> {
  const keys = new PackedList<string>();
  const aborted: UploadIdentity[] = [];
  const limit = new Limit(ctx.options.recordConcurrency);
  /** An upload can be listed in both the ledger and a record. This set avoids aborting it twice. */
  const seen = new UploadSet();
  const abort = async (records: Iterable<AttemptRecord>, others: Iterable<UploadIdentity>): Promise<void> => {
    const toAbort = losers(records, others, winning).filter((upload) => !seen.has(upload));
    for (const upload of toAbort) seen.add(upload);
    await abortUploads(ctx, toAbort, limit);
    for (const upload of toAbort)
      if (aborted.length < maxSecondCleanupUploads) aborted.push(identityOf(upload));
  };
  const others = new StagedStates();
  // Stream the records. A rollback may run while a commit holds the whole job in memory, and must not load a
  // second copy.
  const records = recordsIn(ctx, upTo, others);
  await eachLimit(records, ctx.options.recordConcurrency, async (listed) => {
    const job = upTo.at(listed.jobAttempt);
    if (!known.has(listed)) {
      const loaded = await limit.run(() => loadRecord(ctx, job, listed));
      if (loaded === undefined) return;
      await abort([loaded.record], []);
    }
    keys.add(job.layout.record(listed.task, listed.attemptNumber));
  });
  for (const staged of others.all()) {
    const job = upTo.at(staged.jobAttempt);
    const ledger: UploadIdentity[] = [];
    await eachLimit(staged.ledgerSegments, ctx.options.recordConcurrency, async (key) => {
      try {
        const uploads =
          ctx.written.takeUploads(job, key) ?? (await ctx.throttle.run(await job.fetchLedgerSegment(key)));
        await ctx.throttle.run(() => {
          for (const upload of uploads) if (!winning.has(upload)) ledger.push(upload);
        });
        keys.add(key);
      } catch (error) {
        leaveOutUnreadable(ctx, error);
      }
    });
    await abort([], ledger);
    for (let start = 0; start < staged.closedFiles.length; start += closedFilesAtOnce) {
      const some = staged.closedFiles.slice(start, start + closedFilesAtOnce);
      const closed = await readClosedFiles(ctx, job, some);
      const files = closed.map(({ file }) => file);
      await abort([], files);
      for (const record of closed) keys.add(job.closedFileKey(record));
    }
    await eachLimit(staged.claims, claimsAtOnce, async (key) => {
      if (known.has({ key })) {
        keys.add(key);
        return;
      }
      const claims = await readClaims(ctx, job, [key]);
      await abort(claims.sets, []);
      for (const name of claims.keys) keys.add(name);
    });
  }
  return { root: upTo.root, keys, aborted };
}

/** Yields the task records of the job attempts up to `upTo`, and collects their other objects in `others`. */
async function* recordsIn(
  ctx: AppContext,
  upTo: JobAttempt,
  others: StagedStates,
): AsyncGenerator<StagedObject & { kind: 'record' }> {
  const onBadName = (error: CommitterError): void => {
    leaveOutUnreadable(ctx, error);
  };
  for await (const object of stagedObjects(upTo, onBadName)) {
    if (object.jobAttempt > upTo.number) continue;
    if (object.kind === 'record') yield object;
    else others.add(object);
  }
}

/**
 * Cleans up in the background, in case a daemon died right after it ended the job. It is safe to abort every
 * listed upload: all winners of an ended job are completed, and aborting a completed upload has no effect.
 */
export function abortLeftovers(ctx: AppContext, job: JobAttempt): void {
  if (!ctx.options.cleanup) return;
  ctx.background.start('clean up after an ended job', async () => {
    removeProcessed(ctx, await abortLosers(leniently(ctx), job));
  });
}
