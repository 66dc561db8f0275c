import { losers, UploadSet } from '../../core/abort-rule.js';
import type { CommitterError } from '../../core/errors.js';
import { PackedList } from '../../core/packed-list.js';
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
import { maxLookedAgain, removeProcessed, type Processed } from './processed-records.js';
import { stagedObjects, StagedStates, type StagedObject } from '../records/staged-objects.js';

/** A record has one file. */
const closedFilesAtOnce = 1_000;
/** Most are one task's, and few have megabytes. */
const claimsAtOnce = 16;

/**
 * Aborts every upload of the job attempts up to `upTo` that the decision does not publish. It looks anew, in
 * records and ledgers, since some came after the decision was made. Call it only once there is a decision, and for
 * a commit only once every winner is completed.
 *
 * @param winning uploads that are published; none where the job was aborted or rolled back.
 * @param known records that need not be read: all uploads that they name are winning.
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
  /** An open file may stand in the ledger and in a record of its own or of its task. */
  const seen = new UploadSet();
  const abort = async (records: Iterable<AttemptRecord>, others: Iterable<UploadIdentity>): Promise<void> => {
    const doomed = losers(records, others, winning).filter((upload) => !seen.has(upload));
    for (const upload of doomed) seen.add(upload);
    await abortUploads(ctx, doomed, limit);
    for (const upload of doomed) if (aborted.length < maxLookedAgain) aborted.push(identityOf(upload));
  };
  const others = new StagedStates();
  // One by one: a rollback beside a commit must not hold all of the job once more.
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
          ctx.written.takeUploads(job, key) ?? (await ctx.pace.run(await job.fetchLedgerSegment(key)));
        await ctx.pace.run(() => {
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

/** The records of the job attempts up to `upTo`; `others` is given what else they have. */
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
 * What a daemon that died right after the end of a job left behind. Every winner of an ended job is completed, and
 * aborting a completed upload does nothing.
 */
export function abortLeftovers(ctx: AppContext, job: JobAttempt): void {
  if (!ctx.options.cleanup) return;
  ctx.background.start('look for what an ended job left', async () => {
    removeProcessed(ctx, await abortLosers(leniently(ctx), job));
  });
}
