import { CommitterError, isCommitterError } from '../../core/errors.js';
import { pushAll } from '../../core/push-all.js';
import {
  uriOf,
  type OutputFile,
  type PendingFile,
  type PendingSet,
} from '../../core/records/attempt-record.js';
import { unreadable } from '../../core/records/codec.js';
import type { Plan } from '../../core/records/plan.js';
import type { AppContext } from '../context.js';
import { abortUpTo } from '../job/abort-job.js';
import { isReplacedSince, readReplacing, type Replacing } from '../publication/replaced-since.js';
import { beginRollback, finishRollback, type KeyFate } from '../publication/rollback.js';
import { outputsOf } from '../records/files-of.js';
import { isMadeBy } from '../records/is-made-by.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { listAttempts } from '../records/job-directory.js';
import { eachWinner } from '../records/load-records.js';
import { Limit } from '../support/limit.js';
import { eachLimit } from '../support/map-limit.js';
import { isOpen } from '../uploads/is-open.js';

/** A final key of a job that was ended by force. */
export interface ForcedKey {
  readonly uri: string;
  readonly fate: KeyFate;
  /** An object existed at this key when the job was decided. If the fate is `foreign`, it may still exist. */
  readonly overwrote: boolean;
}

export interface ForcedEnd {
  readonly published: boolean;
  readonly keys: readonly ForcedKey[];
  /** The error of each unreadable task record or ledger segment. The uploads that these list were not aborted. */
  readonly unreadable: readonly string[];
}

/**
 * Implements `jobs abort --force`. It works like AbortJob, with two differences:
 *
 * 1. It skips unreadable records. Uploads and objects that only those records list are kept, because they are not
 *    provably the job's.
 * 2. It ends an overwriting job that cannot be finished, because an upload is lost or another writer has changed a key.
 *    The overwritten data cannot be restored. The job's uploads are aborted, its own objects are deleted, and every key
 *    is reported. The outcome is `rolled-back`.
 *
 * @throws CommitterError OVERWROTE_OBJECTS if the job can still be finished, because finishing it loses no data.
 */
export async function abortByForce(strict: AppContext, last: JobAttempt, reason: string): Promise<ForcedEnd> {
  const keys: ForcedKey[] = [];
  const unreadable = new Set<string>();
  const ctx = { ...strict, leaveOut: ({ message }: CommitterError) => void unreadable.add(message) };
  for (;;) {
    try {
      const published = await abortUpTo(ctx, last, reason);
      return { published, keys, unreadable: [...unreadable].sort() };
    } catch (error) {
      if (!isCommitterError(error, 'OVERWROTE_OBJECTS')) throw error;
    }
    for (const number of await listAttempts(last))
      if (number <= last.number) pushAll(keys, await forceBack(ctx, last.at(number), reason));
  }
}

async function forceBack(ctx: AppContext, deciding: JobAttempt, reason: string): Promise<ForcedKey[]> {
  const state = await deciding.readState();
  if (state.state !== 'publishing' || state.decision.overwrites === 0) return [];
  const plan = await deciding.readPlan(state.decision.plan);
  let lost: OutputFile | undefined;
  let read = 0;
  const limit = new Limit(ctx.options.recordConcurrency);
  const replacing = await readReplacing(deciding, plan);
  const findLost = async (set: PendingSet): Promise<void> => {
    read++;
    const found = await findLostIn(ctx, set, replacing, limit);
    // Await first. `lost ??= await …` would test `lost` before the wait and could overwrite a concurrent result.
    lost ??= found;
  };
  if (plan === undefined || !(await eachWinner(ctx, deciding, plan.winners, findLost, limit))) {
    throw unreadable(
      deciding.layout.plan(state.decision.plan),
      'this commit plan, or a record that it lists, is gone',
    );
  }
  const hasUnreadable = read < plan.winners.length;
  if (lost === undefined && !hasUnreadable) {
    throw new CommitterError(
      'OVERWROTE_OBJECTS',
      `job ${deciding.token} overwrites ${plan.overwrites.length} objects and can still be finished. Run \`commitbridge jobs commit ${deciding.token}\`. Use --force only for a job that cannot be finished`,
    );
  }
  const what = lost === undefined ? 'a task whose record cannot be read' : uriOf(lost);
  const why = `${reason}, by force: ${what} cannot be published any more`;
  if (!(await beginRollback(ctx, deciding, why))) return [];
  return rollBack(ctx, deciding, plan);
}

async function rollBack(ctx: AppContext, deciding: JobAttempt, plan: Plan): Promise<ForcedKey[]> {
  const overwrites = new Set(plan.overwrites);
  const keys: ForcedKey[] = [];
  const state = await deciding.readState();
  if (state.state !== 'rolling-back') return keys;
  await finishRollback(ctx, deciding, state.decision, (file, fate) => {
    const uri = uriOf(file);
    keys.push({ uri, fate, overwrote: overwrites.has(uri) });
  });
  return keys.sort((a, b) => (a.uri < b.uri ? -1 : 1));
}

/**
 * Finds a file that can no longer be published. Either both its upload and its object are gone, or another writer has
 * changed or deleted its key since the decision.
 */
async function findLostIn(
  ctx: AppContext,
  set: PendingSet,
  replacing: Replacing,
  limit: Limit,
): Promise<OutputFile | undefined> {
  let lost: OutputFile | undefined;
  const isLost = async (file: OutputFile): Promise<boolean> =>
    (await isReplacedSince(ctx, replacing, file)) ||
    ('uploadId' in file && !(await canBePublished(ctx, file as PendingFile)));
  await eachLimit(outputsOf([set]), ctx.options.recordConcurrency, async (file) => {
    if (lost === undefined && (await limit.run(() => isLost(file)))) lost = file;
  });
  return lost;
}

async function canBePublished(ctx: AppContext, file: PendingFile): Promise<boolean> {
  const store = ctx.roots.storeOf(file);
  const isPublished = async (): Promise<boolean> => isMadeBy(await store.head(file), file);
  // Check the object again, because another daemon may complete the upload between the first two checks.
  return (await isPublished()) || (await isOpen(store, file)) || (await isPublished());
}
