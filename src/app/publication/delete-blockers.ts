import { uriOf } from '../../core/records/attempt-record.js';
import type { Plan } from '../../core/records/plan.js';
import { parentKey } from '../../core/uri.js';
import type { AppContext } from '../context.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { sameEtag } from '../records/record-set.js';
import { signDelete, signCheckSend } from '../support/fenced-requests.js';
import { eachLimit } from '../support/map-limit.js';

/**
 * Deletes the replaced files that have the name of a directory that the job needs on a disk. Safe to repeat: once the
 * directory exists, there is no file of that name.
 */
export async function deleteBlockers(ctx: AppContext, deciding: JobAttempt, plan: Plan): Promise<void> {
  if (plan.overwrites.length === 0) return;
  await eachLimit(plan.deletions, ctx.options.recordConcurrency, async (file) => {
    if (!plan.overwrittenEtags.has(uriOf(file))) return;
    const store = ctx.roots.storeOf(file);
    await signCheckSend(
      () => signDelete(store, file, { keepDirectory: parentKey(file.key) }),
      // An operator may have aborted the job by force since the decision, or another writer may have replaced the file.
      async () =>
        (await deciding.readState()).state === 'publishing' &&
        sameEtag((await store.head(file))?.etag, file.etag),
      (send) => send(),
    );
  });
}
