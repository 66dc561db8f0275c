import { posix } from 'node:path';
import { isToken } from '../ids.js';
import type { QueueName } from '../queue/layout.js';
import { sha256Hex } from '../records/canonical-json.js';
import { joinKey, type StoreUri } from '../uri.js';
import { notesDirectory, receiptsDirectory } from './staging-layout.js';

/**
 * The records that tell a rerun about earlier jobs. No token begins with a dot, so no job's directory
 * has their prefix.
 *
 *     .used-keys/<hash of destination and idempotency key>
 *     .repairs/in-<area>/<token>.<jobAttempt>.<commit>
 */

/** `gc` keeps receipts and notes at least this long, whatever the TTL of job state is. */
export const rerunRecordLifeMs = 30 * 86_400_000;

/**
 * Writers may reach one bucket under different schemes. So the scheme counts only if the staging root has
 * another one, because it may then serve two buckets of the same name.
 */
export function hashOfKey(
  { scheme, bucket, key }: StoreUri,
  idempotencyKey: string,
  stagingScheme: string = scheme,
): string {
  return sha256Hex(JSON.stringify([scheme === stagingScheme ? '' : scheme, bucket, key, idempotencyKey]));
}

/**
 * A staging root on a disk is on the destination's volume, so the path between them is the same at every
 * mount point.
 */
export function hashOfKeyOnVolume(destination: StoreUri, idempotencyKey: string, stagingKey: string): string {
  return sha256Hex(JSON.stringify([posix.relative(`/${stagingKey}`, `/${destination.key}`), idempotencyKey]));
}

/**
 * For a staging root in the destination's own bucket. The result is the same under every name of that bucket.
 */
export function hashOfKeyInBucket(destination: StoreUri, idempotencyKey: string): string {
  return hashOfKey({ ...destination, bucket: '' }, idempotencyKey);
}

export function receiptKey(stagingKey: string, keyHash: string): string {
  return joinKey(stagingKey, `${receiptsDirectory}/${keyHash}`);
}

export interface NoteName extends QueueName {
  /** The area of a directory that holds all the job's changes, as for change records. */
  readonly area: string;
}

export function notesPrefix(stagingKey: string): string {
  return `${joinKey(stagingKey, notesDirectory)}/`;
}

/** @param decidedAt tells the job from a later one with the same token, which a note outlives. */
export function noteKey(
  stagingKey: string,
  { area, token, jobAttempt }: NoteName,
  decidedAt: string,
): string {
  return `${notesPrefix(stagingKey)}in-${area}/${token}.${jobAttempt}.${sha256Hex(decidedAt).slice(0, 12)}`;
}

/** Returns `undefined` for any other key, such as a server's temporary file. */
export function parseNoteKey(stagingKey: string, key: string): NoteName | undefined {
  const [, area = '', token = '', number] =
    /^in-([0-9a-f]*)\/(.+)\.([0-9]{1,7})\.[0-9a-f]{12}$/.exec(below(notesPrefix(stagingKey), key)) ?? [];
  return isToken(token) ? { area, token, jobAttempt: Number(number) } : undefined;
}

export function isReceiptKey(stagingKey: string, key: string): boolean {
  return /^[0-9a-f]{64}$/.test(below(receiptKey(stagingKey, ''), key));
}

function below(prefix: string, key: string): string {
  return key.startsWith(prefix) ? key.slice(prefix.length) : '';
}
