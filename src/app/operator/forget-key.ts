import { CommitterError } from '../../core/errors.js';
import { checkIdempotencyKey } from '../../core/job/idempotency-key.js';
import { isOpenCommit } from '../../core/job/job-state.js';
import { keyOfEmptyRuns } from '../../core/job/key-use.js';
import { receiptKey } from '../../core/layout/rerun-layout.js';
import { haveSameKey } from '../../core/queue/order.js';
import { ignoreUnreadable } from '../../core/records/codec.js';
import { decodeReceipt, type Receipt } from '../../core/records/receipt.js';
import { formatUri, quote, type StoreUri } from '../../core/uri.js';
import type { ObjectRef } from '../../ports/object-store.js';
import { inTime } from '../context.js';
import type { JobContext } from '../job/context.js';
import { listQueue, readTicket } from '../queue/list-queue.js';
import { JobAttempt } from '../records/job-attempt.js';
import { RecordStore } from '../records/record-store.js';
import { stagingName, type Root } from '../records/roots.js';
import { stagingRoots } from '../records/staging-roots.js';
import { keyHashesOf, receiptPlaces, type ReceiptPlace, type Target } from '../reruns/receipts.js';
import { eachLimit, mapLimit } from '../support/map-limit.js';
import { repairCommand } from '../support/repair-command.js';

export interface ForgottenKey {
  readonly idempotencyKey: string;
  readonly destination: string;
  /** The staging root. */
  readonly root: string;
  /** False if the key was not in use. */
  readonly forgotten: boolean;
  /** The job that had used the key. It is unknown if the receipt was unreadable. */
  readonly usedBy?: string | undefined;
}

/**
 * Frees an idempotency key, so that its next run publishes. It changes no table.
 *
 * A commit with the key may run at any moment. So this reads the receipts first, then checks that their job has ended,
 * and deletes only those versions. A receipt that is written after the read stays.
 *
 * @throws CommitterError CONCURRENT_OPERATION
 */
export async function forgetKey(ctx: JobContext, key: string, uri: StoreUri): Promise<ForgottenKey> {
  checkIdempotencyKey(key);
  const target = { root: ctx.roots.requireRoot(uri), destination: uri };
  const destination = formatUri(uri);
  const found = await findReceipts(ctx, target, [key, keyOfEmptyRuns(key)]);
  for (const root of stagingRoots([target.root])) await refuseOpenCommit(ctx, { ...target, root }, key);
  const usedBy = found[0]?.receipt?.token;
  // The line comes first, so that a crash cannot lose it.
  if (found.length > 0)
    ctx.logger.info('forgetting idempotency key', { job: usedBy, destination, idempotency_key: key });
  for (const { root, object, etag } of found) {
    if (await new RecordStore(root).deleteUnchanged(object.key, etag, inTime(ctx))) continue;
    throw new CommitterError(
      'CONCURRENT_OPERATION',
      `the idempotency key ${quote(key)} is still in use, because another job has just used it. Check ${destination} before you run this command again`,
    );
  }
  return {
    idempotencyKey: key,
    destination,
    root: stagingName(target.root),
    forgotten: found.length > 0,
    usedBy,
  };
}

interface FoundReceipt {
  readonly root: Root;
  readonly object: ObjectRef;
  readonly etag: string;
  /** Unset if it is unreadable. */
  readonly receipt?: Receipt;
}

/** An original from another mount point comes before its copy, without which a repeated command could not find it. */
async function findReceipts(
  ctx: JobContext,
  target: Target,
  keys: readonly string[],
): Promise<FoundReceipt[]> {
  const readAll = async (places: readonly ReceiptPlace[]): Promise<FoundReceipt[]> =>
    (await mapLimit(places, ctx.options.recordConcurrency, read)).filter((each) => each !== undefined);
  const places = keys.flatMap((key) => receiptPlaces(target, key));
  const found = await readAll(places);
  const originals = found
    .flatMap(({ root, receipt }) => (receipt?.copyOf === undefined ? [] : { root, hash: receipt.copyOf }))
    .filter((original) => !places.some(({ hash }) => hash === original.hash));
  return [...(await readAll(originals)), ...found];
}

async function read({ root, hash }: ReceiptPlace): Promise<FoundReceipt | undefined> {
  const object = { bucket: root.staging.bucket, key: receiptKey(root.staging.key, hash) };
  const stored = await root.store.get(object);
  if (stored === undefined) return undefined;
  const found = { root, object, etag: stored.etag };
  try {
    return { ...found, receipt: decodeReceipt(stored.body, object.key) };
  } catch (error) {
    ignoreUnreadable(error);
    return found;
  }
}

/** A job writes its receipt before it ends. If it lost that receipt now, a run that waits for it would publish too. */
async function refuseOpenCommit(ctx: JobContext, target: Target, key: string): Promise<void> {
  const { root } = target;
  const hashes = keyHashesOf(target, key);
  await eachLimit((await listQueue(root)).jobs, ctx.options.recordConcurrency, async (job) => {
    const { token, jobAttempt } = job;
    const ticket = await readTicket(ctx, root, job).catch(ignoreUnreadable);
    if (ticket === undefined || !haveSameKey(hashes, ticket)) return;
    if (!isOpenCommit(await new JobAttempt(root, token, jobAttempt).readState())) return;
    const repair = repairCommand(ctx, { token, destination: formatUri(target.destination) });
    throw new CommitterError(
      'CONCURRENT_OPERATION',
      `the idempotency key ${quote(key)} was not freed, because job ${token} is committing with it. Wait for that job, or end it with ${repair} if it is dead. Then check the table again`,
    );
  });
}
