import {
  allDirectories,
  canSkipDirectories,
  deletionFinder,
  isRefused,
  keyOfRestoration,
  receiptAgeMs,
  type Deletion,
  type Finding,
  type Moment,
} from '../../core/job/own-deletions.js';
import type { JobOptions } from '../../core/records/job-record.js';
import type { Receipt } from '../../core/records/receipt.js';
import { formatUri, isWithin, type StoreUri } from '../../core/uri.js';
import { storeNowMs } from '../records/store-clock.js';
import { allDone } from '../support/map-limit.js';
import type { TurnContext } from '../turn/context.js';
import { refusalAfterDeletion, risksOfPublishing } from './deletion-messages.js';
import { deleteReceipts, findReceipts, type FoundReceipt } from './free-key.js';
import { findPublishedMs } from './notes.js';
import type { Target } from './receipts.js';
import { findEmptied, hasAnyDataFile, locate } from './remaining-data.js';

/** The fields of SetupJob's response that depend on the deletions. */
export interface DeletionAnswer {
  /** The directories that still have the first run's rows. The job must add no file to them. */
  readonly keptDirectories: string[];
  readonly keyWasUsed: boolean;
}

interface KeyUse {
  /** The key with which the job commits. */
  readonly key: string | undefined;
  readonly answer: DeletionAnswer;
  /** The warnings for a job that publishes again. */
  readonly risks: readonly string[];
}

/**
 * Lets a job publish again what its own application has deleted. If that is all of the first run's data, this
 * frees the key. The usual check must follow, because an overlapping run may use the key again at any moment.
 *
 * @throws CommitterError KEY_IN_DOUBT if the application may have written the deleted rows back.
 */
export async function applyDeletions(
  ctx: TurnContext,
  target: Target,
  options: JobOptions,
  deletions: readonly Deletion[],
): Promise<KeyUse> {
  const key = options.idempotencyKey;
  const unused = { key, answer: { keptDirectories: [], keyWasUsed: false }, risks: [] };
  if (key === undefined || deletions.length === 0) return unused;
  const found = await findReceipts(ctx, target, [key]);
  const [first] = found;
  if (first?.receipt === undefined) return unused;

  const { receipt } = first;
  const { destination } = target;
  const find = deletionFinder(deletions, await findPublication(ctx, target, first, receipt));
  const findings = await examine(ctx, destination, receipt, find);
  const refused = findings.find(isRefused);
  if (refused !== undefined) throw refusalAfterDeletion(ctx, { destination, key, receipt }, refused);
  const risks = risksOfPublishing({ destination, key, receipt }, findings);

  const unchanged = { key, answer: { keptDirectories: [], keyWasUsed: true }, risks: [] };
  const place = (name: string): StoreUri => locate(ctx, destination, name);
  const isDeleted = (directory: StoreUri): boolean => find(directory, undefined) !== undefined;
  const directories = allDirectories(receipt) ?? [];
  const deleted = directories.filter((name) => isDeleted(place(name)));
  const kept = directories.filter((name) => !isDeleted(place(name)));
  // Dropping a table also deletes its partitions in other locations.
  if (isDeleted(destination) || (deleted.length > 0 && kept.length === 0)) {
    await deleteReceipts(ctx, target, key, found);
    return { ...unchanged, risks };
  }
  if (deleted.length === 0 || !canSkipDirectories(options)) return unchanged;
  // Someone else has removed data too, and the usual check reports that.
  if ((await findEmptied(ctx, destination, kept)).length > 0) return unchanged;

  // The application may also have deleted what an earlier restoration has published.
  const idempotencyKey = keyOfRestoration(key, receipt.token, deleted);
  const restoration = await applyDeletions(ctx, target, { ...options, idempotencyKey }, deletions);
  const keptDirectories = [...kept.map(place).map(formatUri), ...restoration.answer.keptDirectories];
  return { key: restoration.key, answer: { keptDirectories, keyWasUsed: true }, risks };
}

/** Returns the situation of each directory of a receipt that the application has emptied. */
async function examine(
  ctx: TurnContext,
  destination: StoreUri,
  receipt: Receipt,
  find: ReturnType<typeof deletionFinder>,
): Promise<Finding[]> {
  const names = receipt.directories ?? [];
  const afterDeletion = receipt.afterDeletion && new Set(receipt.afterDeletion);
  const parts = names.flatMap((name) => {
    const finding = find(locate(ctx, destination, name), afterDeletion?.has(name));
    return finding === undefined ? [] : { ...finding, name };
  });
  const hasAllParts = parts.length > 0 && parts.length === allDirectories(receipt)?.length;
  const whole = find(destination, afterDeletion && names.every((name) => afterDeletion.has(name)));
  // A copy of the whole table may have other partitions than the first run had.
  const isFilled = whole !== undefined && (await hasAnyDataFile(ctx, destination, 1));
  if (whole !== undefined && (!hasAllParts || parts.some(isRefused)))
    return [isFilled ? whole : { ...whole, situation: 'stillEmpty' }];

  const mayBeEmpty = parts
    .filter(({ deletion }) => !isFilled || !isWithin(deletion.directory, destination))
    .map(({ name }) => name);
  const emptied = new Set((await findEmptied(ctx, destination, mayBeEmpty)).map(formatUri));
  return parts.map((part) =>
    emptied.has(formatUri(part.directory)) ? { ...part, situation: 'stillEmpty' } : part,
  );
}

/** Returns the time at which a receipt's job was published. */
async function findPublication(
  ctx: TurnContext,
  { destination }: Target,
  { root, writtenMs }: FoundReceipt,
  { token, at }: Receipt,
): Promise<Moment> {
  // A repair may write the receipt long after the job was published, and after the deletion of its files.
  const [storeMs, publishedMs] = await allDone(
    storeNowMs(ctx, root),
    findPublishedMs(root, destination, token),
  );
  const ageMs =
    publishedMs === undefined
      ? receiptAgeMs(ctx.clock.nowMs() - Date.parse(at), storeMs - writtenMs)
      : storeMs - publishedMs;
  return { monotonicMs: ctx.clock.monotonicMs() - ageMs, storeMs: publishedMs ?? writtenMs };
}
