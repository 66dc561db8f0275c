import type { UploadIdentity } from '../../core/records/attempt-record.js';
import type { RecordsContext } from '../records/context.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { isRefusal } from '../support/refusals.js';
import { abortUploads } from './abort-uploads.js';

/** Records and ledger segments that can be deleted, because all their uploads are completed or aborted. */
export interface Processed {
  /** The root whose staging root holds the records. */
  readonly root: Root;
  readonly keys: Iterable<string>;
  /** The uploads in those records that were aborted. */
  readonly aborted: readonly UploadIdentity[];
}

/**
 * Deletes processed records in the background, to keep cleanup off the critical path (HADOOP-18568). Only the
 * given keys are deleted, so a record that was written since the listing is kept.
 */
export function removeProcessed(
  ctx: RecordsContext,
  { root, keys, aborted }: Processed,
  first: readonly string[] = [],
  onRefusal?: () => Promise<void>,
): void {
  if (!ctx.options.cleanup) return;
  if (aborted.length > 0) scheduleSecondCleanup(ctx, aborted);
  ctx.background.start('remove processed records', async () => {
    const deleting = new RecordStore(root).deleteAll(concat(first, keys), ctx.options.recordConcurrency);
    const failures = await deleting.catch((error: unknown) => {
      if (!isRefusal(error)) throw error;
      return [error.message];
    });
    if (failures.length > 0) {
      // A program with its own engine has learned of a missing permission from SetupJob.
      ctx.logger[ctx.host?.driver === undefined ? 'warn' : 'info'](
        'could not delete some processed records',
        {
          failed: failures.length,
          example: failures[0],
        },
      );
      await onRefusal?.();
    }
  });
}

function* concat(first: Iterable<string>, second: Iterable<string>): Generator<string> {
  yield* first;
  yield* second;
}

/**
 * The most uploads that a second cleanup aborts. The rest are left to `gc` with a prefix, or to a lifecycle
 * rule.
 */
export const maxSecondCleanupUploads = 100_000;

/**
 * Aborts uploads a second time, after a delay. A part that was in flight during the first abort may land
 * afterwards, and the store then keeps it and charges for it. The delay is long enough for all such requests
 * to finish. This is best effort: responses do not wait for it, and it is lost if the daemon stops.
 */
export function scheduleSecondCleanup(
  ctx: RecordsContext,
  uploads: readonly UploadIdentity[],
  first: () => Promise<unknown> = () => Promise.resolve(),
): void {
  if (!ctx.options.cleanup) return;
  const again = uploads.slice(0, maxSecondCleanupUploads);
  ctx.background.start('abort uploads again in case of late parts', async (closing) => {
    await ctx.clock.sleep(ctx.options.requestBoundMs, closing);
    await first();
    await abortUploads(ctx, again);
  });
}
