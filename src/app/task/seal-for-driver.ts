import { sealDriverRecord } from '../../core/handle.js';
import type { TaskName } from '../../core/ids.js';
import { encodeAttemptRecord, pendingSetDigest, type PendingSet } from '../../core/records/attempt-record.js';
import { encodeClaimedPendingset } from '../../core/records/claimed-pendingset.js';
import type { AppContext } from '../context.js';
import type { Job } from '../records/job.js';
import { refuseUsedToken } from '../records/refuse-used-token.js';

/** A pendingset must fit in one message, and gRPC clients in all languages accept 4 MiB by default. */
const maxPendingsetBytes = 3 * 1024 * 1024;
/**
 * A pendingset up to this size is always returned to the driver. It is about the size of Spark's own task
 * result.
 */
const alwaysReturnedBytes = 2 * 1024;
const sharedBytes = 8 * 1024 * 1024;

/**
 * Builds what CommitTask returns for the driver to submit at job commit. That is the pendingset itself or, if
 * it is too large, a reference to a claim that stores it. The same files give the same bytes on every daemon.
 */
export async function sealForDriver(ctx: AppContext, job: Job, set: PendingSet): Promise<Uint8Array> {
  if (ctx.ledger.hasEnded(job)) refuseUsedToken(job.token, await job.readState());
  const { token, attempt, files } = set;
  const record = encodeAttemptRecord(set);
  const fitsInResponse =
    record.length <= Math.min(maxReturnedBytes(attempt.task), ctx.options.maxMessageBytes >> 1);
  if (fitsInResponse && job.record.options.recordGroups === true) {
    await ctx.groups.write(job, set, record);
    ctx.ledger.remove(job, files);
    return sealDriverRecord(job.hmacKey, 'pendingset', record);
  }
  const digest = pendingSetDigest(set);
  const claim = fitsInResponse ? undefined : await job.writeClaim([record]);
  // The ledger keeps tracking the uploads, so that they can be aborted if the driver dies.
  ctx.ledger.markDriverHeld(job, files, digest);
  if (claim !== undefined)
    return sealDriverRecord(
      job.hmacKey,
      'claimed-pendingset',
      encodeClaimedPendingset({ token, attempt, claim, digest }),
    );
  if (files.length === 0) await ctx.ledger.writeHeartbeat(job);
  return sealDriverRecord(job.hmacKey, 'pendingset', record);
}

/**
 * The largest pendingset that a task may return to the driver. The number of tasks is unknown, but a high
 * task number implies a large job, so the nth task gets 1/n of {@link sharedBytes}. A driver then holds at
 * most 70 MB for the first 4,096 tasks, and 2 KiB for each further task.
 */
function maxReturnedBytes(task: TaskName): number {
  const nth = Number(task.slice(2)) + 1;
  return Math.min(maxPendingsetBytes, Math.max(alwaysReturnedBytes, sharedBytes / nth));
}
