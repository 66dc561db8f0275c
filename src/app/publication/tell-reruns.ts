import { evidenceOf, usesKey } from '../../core/job/key-use.js';
import { isoNow } from '../context.js';
import { keyHashesOf, writeReceipt } from '../reruns/receipts.js';
import { recordRepair } from '../reruns/record-repair.js';
import type { Commit } from './commit.js';

/** Writes the receipt of a job that uses an idempotency key, and a note unless the job's own driver is finishing it. */
export async function tellReruns(commit: Commit): Promise<void> {
  const { ctx, job, deciding, record, decision, plan, sets } = commit;
  if (record?.options.idempotencyKey !== undefined && usesKey(record, decision, plan)) {
    await writeReceipt(ctx, job.root, keyHashesOf(job, record.options.idempotencyKey), {
      token: deciding.token,
      result: decision.byHand === true ? 'committed-manually' : 'published',
      ...evidenceOf(record, decision.hasNoRows === true ? [] : sets.added),
      writeName: record.writeName,
      at: isoNow(ctx.clock),
    });
  }
  if (!commit.isForDriver) await recordRepair(ctx, deciding, decision, 'finished');
}
