import { isExclusive } from '../../core/records/job-record.js';
import type { Job } from '../records/job.js';
import type { DecisionContext } from './context.js';
import type { Winners } from './find-winners.js';

/** The queue does not order appends, so an append waits here for a commit whose rerun it may be. */
export async function passGates(
  ctx: DecisionContext,
  job: Job,
  { files, keys, sets }: Winners,
): Promise<void> {
  for (const gate of isExclusive(job.record) ? [] : ctx.gates.of(job)) {
    await gate.beforeAppending(files);
    // Uploads passed the gate when they were opened.
    const [inline] = sets.inlineSources();
    if (inline === undefined) continue;
    for await (const { keys: block, scheme, bucket } of keys.blocks())
      await gate.beforeWriting(block.map((key) => ({ scheme, bucket, key })));
  }
  ctx.gates.set(job, []);
}
