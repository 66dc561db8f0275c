import type { Intent } from '../../core/queue/layout.js';
import { areasOverlap } from '../../core/queue/order.js';
import { mayBeOneBucket } from '../../core/queue/spellings.js';
import { attemptOf } from '../records/job-attempt.js';
import { Job } from '../records/job.js';
import type { Root } from '../records/roots.js';
import { isUnreadable } from '../support/refusals.js';
import { fallback } from '../support/store-errors.js';
import type { QueuedJob } from './list-queue.js';

/**
 * True if a job writes the same path in another bucket, which shares the staging root. The names in the queue cannot
 * tell that from the alias of an access point. Such a job must neither hold up these areas nor be repaired for them.
 */
export async function isNamesake(root: Root, areas: readonly Intent[], job: QueuedJob): Promise<boolean> {
  const announced = job.intents.filter(({ isGuess }) => isGuess !== true);
  if (areasOverlap(areas, announced)) return false;
  const found = await Job.read(attemptOf(root, job)).catch(fallback(isUnreadable, undefined));
  return found !== undefined && !mayBeOneBucket(root.uri, found.destination);
}
