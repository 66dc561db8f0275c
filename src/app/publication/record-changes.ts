import { PackedList } from '../../core/collections/packed-list.js';
import { areaOf, changeKey, changeLifeMs } from '../../core/layout/change-layout.js';
import { everywhere } from '../../core/queue/layout.js';
import { isStagedInBucket } from '../../core/queue/spellings.js';
import { encodeChanges, type Change } from '../../core/records/change-record.js';
import { formatUri, isWithin, parseUri } from '../../core/uri.js';
import { isStoreError } from '../../ports/object-store.js';
import { patiently } from '../context.js';
import type { Turn } from '../turn/call-turn.js';
import { idOf, type QueuedJob } from '../../core/queue/listing.js';
import { listChanges } from '../records/change-records.js';
import { attemptOf } from '../records/job-attempt.js';
import { stagedName, stagingName, type Root } from '../records/roots.js';
import { allDone, mapLimit } from '../support/map-limit.js';
import type { Commit } from './commit.js';
import type { PublicationContext } from './context.js';

/** How often the commits of one process check for expired records. */
const expiryIntervalMs = 5 * 60_000;
const outcomesAtOnce = 64;

/**
 * Tells readers which files the job changes (docs/design/reads.md#change-records). Call this before the first
 * of those changes.
 *
 * @returns the keys of expired records, which the caller deletes with its own task records. Many users never
 * run `gc`.
 */
export async function recordChanges({ ctx, turn, decision, plan, sets }: Commit): Promise<string[]> {
  const { root, destination, records } = turn.job;
  let isInside = sets.isWithin(destination);
  const removed = new PackedList<Change>();
  for (const uri of plan.overwrites) removed.add({ remove: formatUri(parseUri(uri, 'uri')) });
  for (const deletion of plan.deletions) {
    removed.add({ remove: formatUri(deletion) });
    isInside &&= isWithin(destination, deletion);
  }
  const area = isInside ? areaOf(destination) : everywhere;
  const key = changeKey(root.staging.key, { ...turn.name, area, plan: decision.plan });
  const record = encodeChanges([sets.added, removed], isStagedInBucket(destination, root));
  const same = (body: Uint8Array): Uint8Array => body;
  // A resumed commit keeps the record, because some stores do not list an object during an overwrite.
  const written = records.createOnce(key, record, same, same, patiently(ctx));
  const [, expired] = await allDone(written, findExpired(ctx, turn));
  return expired;
}

async function findExpired(ctx: PublicationContext, turn: Turn): Promise<string[]> {
  const { root } = turn.job;
  const name = stagedName(root, root.staging.key);
  const nowMs = ctx.clock.monotonicMs();
  if (!ctx.options.cleanup || nowMs < (ctx.nextExpiryMs.get(name) ?? nowMs)) return [];
  ctx.nextExpiryMs.set(name, nowMs + expiryIntervalMs);
  try {
    const { own, others } = await turn.neighbours();
    return await expiredChanges(root, [own, ...others], own.renewedMs - changeLifeMs);
  } catch (error) {
    if (!isStoreError(error)) throw error;
    ctx.logger.warn('could not list expired change records', { staging: stagingName(root), error });
    return [];
  }
}

/**
 * Returns the keys of the records whose jobs ended long ago. A job with a record stays in the queue until
 * it has ended.
 *
 * @param queued must come from a listing that began after `notAfterMs` on the store's clock.
 */
export async function expiredChanges(
  root: Root,
  queued: readonly QueuedJob[],
  notAfterMs: number,
): Promise<string[]> {
  const open = new Set(queued.map(idOf));
  const old = (await listChanges(root)).filter(
    (change) => change.writtenMs <= notAfterMs && !open.has(idOf(change)),
  );
  // A reader that checks its own listing afterwards must still find a long commit that has just ended.
  const endsMs = await mapLimit(old, outcomesAtOnce, (change) => attemptOf(root, change).outcomeMs());
  return old.filter((_, index) => (endsMs[index] ?? 0) <= notAfterMs).map(({ key }) => key);
}
