/**
 * Several calls can roll back one job. If one of them finishes while a DELETE of another is in flight, that DELETE could
 * hit the file of a rerun. So a call announces its DELETEs in the store, and the rollback ends only after all of them.
 */
import type { QueueContext } from '../queue/context.js';
import { isOnLocalDisk } from '../queue/late-requests.js';
import { pause } from '../queue/poller.js';
import { reportingOneWait } from '../queue/waits.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { listAll } from '../support/list-all.js';
import { isRefusal } from '../support/refusals.js';
import { ignoring } from '../support/store-errors.js';

/** An announcement is an empty ledger segment whose name starts with this, so every release cleans it up. */
const namePrefix = 'rollback';
const firstPollMs = 100;

/** Runs `work`, which must await `announce` before the fence check of each DELETE. */
export async function announcingDeletes(
  ctx: QueueContext,
  deciding: JobAttempt,
  work: (announce: () => Promise<unknown>) => Promise<void>,
): Promise<void> {
  let announced: Promise<string | undefined> | undefined;
  const write = async (): Promise<string | undefined> => {
    if (isOnLocalDisk(ctx, deciding.root)) return undefined;
    const name = namePrefix + Buffer.from(ctx.random.bytes(8)).toString('hex');
    return deciding.writeLedgerSegment(name, 0, []).catch((error: unknown) => {
      // Half a job that stays visible is worse than the race.
      if (!isRefusal(error)) throw error;
      return undefined;
    });
  };
  const withdraw = async (): Promise<void> => {
    const key = await announced;
    if (key !== undefined)
      await deciding.root.store.delete({ bucket: deciding.bucket, key }, {}).catch(ignoring());
  };
  try {
    await work(() => (announced ??= write()));
  } catch (error) {
    // After any other error, a DELETE may still be in flight.
    if (isRefusal(error)) await withdraw();
    throw error;
  }
  await withdraw();
}

/**
 * Call this once the job's objects are gone. No further DELETE then passes its fence, so the wait is over when all
 * announcements are withdrawn, or after `requestBoundMs`.
 */
export async function outwaitDeletes(ctx: QueueContext, deciding: JobAttempt): Promise<void> {
  if (isOnLocalDisk(ctx, deciding.root)) return;
  await reportingOneWait(ctx, deciding, (reporting) => outwait(reporting, deciding));
}

async function outwait(ctx: QueueContext, deciding: JobAttempt): Promise<void> {
  const { clock } = ctx;
  const endMs = clock.monotonicMs() + ctx.options.requestBoundMs;
  for (let pollMs = firstPollMs; await mayBeAnnounced(deciding); pollMs *= 2) {
    const remainingMs = endMs - clock.monotonicMs();
    if (remainingMs <= 0) break;
    ctx.onWait?.({ job: deciding.token, reason: 'requests', remainingMs });
    await pause(ctx, Math.min(pollMs, remainingMs));
  }
}

async function mayBeAnnounced({ root, bucket, layout }: JobAttempt): Promise<boolean> {
  try {
    return (await listAll(root.store, bucket, layout.ledger + namePrefix).next()).done !== true;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return true;
  }
}
