import { isExclusive } from '../../core/records/job-record.js';
import type { AppContext } from '../context.js';
import type { Job } from '../records/job.js';
import type { Winners } from './find-winners.js';

/** Uploads passed the job's gates when they were opened. Inline files pass them here, unless the queue orders the job anyway. */
export async function passGates(ctx: AppContext, job: Job, { keys, sets }: Winners): Promise<void> {
  for (const gate of isExclusive(job.record) ? [] : ctx.gates.of(job)) {
    const [inline] = sets.inlineSources();
    if (inline === undefined) break;
    for await (const { keys: block, scheme, bucket } of keys.blocks())
      await gate.beforeWriting(block.map((key) => ({ scheme, bucket, key })));
  }
  ctx.gates.set(job, []);
}
