import { hashOfKey, hashOfKeyOnVolume, receiptKey } from '../../core/layout/rerun-layout.js';
import { decodeReceipt, encodeReceipt, type Receipt } from '../../core/records/receipt.js';
import type { KeyHashes } from '../../core/records/ticket.js';
import type { StoreUri } from '../../core/uri.js';
import { patiently } from '../context.js';
import type { QueueContext } from '../queue/context.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { stagingRoots } from '../records/staging-roots.js';
import { allDone, mapLimit } from '../support/map-limit.js';

/** Where a job writes. */
export interface Target {
  readonly root: Root;
  readonly destination: StoreUri;
}

export function keyHashesOf({ root: { staging }, destination }: Target, key: string | undefined): KeyHashes {
  if (key === undefined) return {};
  return {
    keyHash: hashOfKey(destination, key, staging.scheme),
    volumeKeyHash:
      destination.scheme === 'file' ? hashOfKeyOnVolume(destination, key, staging.key) : undefined,
  };
}

/**
 * On a disk, this writes a copy for other mount points, and the original for older releases. An existing receipt stays.
 * It is not decoded, so that a damaged one cannot keep a job from ending.
 */
export async function writeReceipt(
  ctx: QueueContext,
  root: Root,
  { keyHash, volumeKeyHash }: KeyHashes,
  receipt: Receipt,
): Promise<void> {
  const records = new RecordStore(root);
  const create = async (hash: string | undefined, value: Receipt): Promise<void> => {
    if (hash !== undefined)
      await records.createOnce(
        receiptKey(root.staging.key, hash),
        value,
        encodeReceipt,
        () => value,
        patiently(ctx),
      );
  };
  await allDone(create(keyHash, receipt), create(volumeKeyHash, { ...receipt, copyOf: keyHash }));
}

export interface ReceiptPlace {
  readonly root: Root;
  readonly hash: string;
}

/** Where the receipt of a key may be, with the current staging root first. */
export function receiptPlaces({ root: current, destination }: Target, key: string): ReceiptPlace[] {
  return stagingRoots([current]).flatMap((root) => {
    const { keyHash, volumeKeyHash } = keyHashesOf({ root, destination }, key);
    return [keyHash, volumeKeyHash].flatMap((hash) => (hash === undefined ? [] : { root, hash }));
  });
}

export async function readReceipt(
  ctx: QueueContext,
  target: Target,
  key: string,
): Promise<Receipt | undefined> {
  const found = await mapLimit(receiptPlaces(target, key), ctx.options.recordConcurrency, ({ root, hash }) =>
    new RecordStore(root).read(receiptKey(root.staging.key, hash), decodeReceipt),
  );
  return found.find((each) => each !== undefined)?.value;
}
