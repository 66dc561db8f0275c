import { parseHistoryKey } from '../../core/history/layout.js';
import { mayExpire, type Collector } from '../../core/job/key-retention.js';
import { isReceiptKey, parseNoteKey, rerunRecordLifeMs } from '../../core/layout/rerun-layout.js';
import { ignoreUnreadable } from '../../core/records/codec.js';
import { decodeReceipt, type KeyRetention } from '../../core/records/receipt.js';
import { isWithin, parseUri, type StoreUri } from '../../core/uri.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { ListedObject, ObjectBody } from '../../ports/object-store.js';
import type { PublicationContext } from '../publication/context.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { eachLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';
import type { GcOptions } from './gc-options.js';

/** Receipts that must be kept pile up, and each costs a GET. An automatic run reads at most this many. */
const maxKeptReceipts = 1_000;

/** Picks the old receipts, notes and history from gc's listing of a staging root, and deletes the expired. */
export class ExpiredRerunRecords {
  readonly #old: Pick<ListedObject, 'key' | 'lastModifiedMs'>[] = [];
  readonly #oldHistory: string[] = [];
  readonly #notAfterMs: number;

  /** @param nowMs the store's time */
  constructor(
    private readonly root: Root,
    nowMs: number,
  ) {
    this.#notAfterMs = nowMs - rerunRecordLifeMs;
  }

  consider({ key, lastModifiedMs }: ListedObject): void {
    if (lastModifiedMs > this.#notAfterMs) return;
    const { staging } = this.root;
    if (parseHistoryKey(staging.key, key) !== undefined) this.#oldHistory.push(key);
    if (isReceiptKey(staging.key, key) || parseNoteKey(staging.key, key) !== undefined)
      this.#old.push({ key, lastModifiedMs });
  }

  async remove(ctx: PublicationContext, collector: Collector, stop: CallSignal | undefined): Promise<void> {
    // No later job can have the key of a record in the history, so these deletes need no condition.
    await new RecordStore(this.root).deleteAll(this.#oldHistory, ctx.options.recordConcurrency);
    // Newest first, because earlier runs have already read the older ones.
    this.#old.sort((a, b) => b.lastModifiedMs - a.lastModifiedMs);
    let kept = 0;
    await eachLimit(this.#old, ctx.options.recordConcurrency, async ({ key }) => {
      stop?.throwIfAborted();
      if (kept >= maxKeptReceipts && collector.kind !== 'command') return;
      if (!(await this.#removeIfExpired(key, collector))) kept++;
    });
  }

  async #removeIfExpired(key: string, collector: Collector): Promise<boolean> {
    const { store, staging } = this.root;
    // Another team's record may be encrypted with that team's key.
    const found = await store.get({ bucket: staging.bucket, key }).catch(ignoring('access-denied'));
    // Another gc may have deleted the receipt since the listing, and a new job may have used the key.
    if (found === undefined || found.lastModifiedMs > this.#notAfterMs) return false;
    if (isReceiptKey(staging.key, key) && !mayExpire(retentionIn(found, key), collector)) return false;
    return new RecordStore(this.root).deleteUnchanged(key, found.etag);
  }
}

/** @param scope the directory that the run is limited to */
export function collectorOf(
  { roots, options }: PublicationContext,
  { isAutomatic }: GcOptions,
  scope: StoreUri | undefined,
): Collector {
  const ownKind = options.isPrivate === true ? 'program' : 'daemon';
  return {
    kind: isAutomatic === true ? ownKind : 'command',
    automaticGc: options.retention?.automaticGc ?? true,
    covers(destination) {
      const uri = parseUri(destination, 'destination');
      return roots.rootOf(uri) !== undefined && (scope === undefined || isWithin(scope, uri));
    },
  };
}

function retentionIn({ body }: ObjectBody, key: string): KeyRetention | undefined {
  try {
    return decodeReceipt(body, key).retention;
  } catch (error) {
    ignoreUnreadable(error);
    return undefined;
  }
}
