import { randomBytes } from 'node:crypto';
import { SortedMap } from '../../../src/adapters/memory/sorted-map.js';
import type { Bucket } from './bucket.js';
import type { Content, ObjectHeaders } from './stored-object.js';

export interface Part extends Content {
  partNumber: number;
  lastModified: number;
}

/** A multipart upload. Its id becomes invalid once it is completed or aborted. */
export class Upload {
  readonly uploadId = randomBytes(16).toString('hex').toUpperCase();
  readonly parts = new Map<number, Part>();
  /**
   * A part that was in flight during an abort is still stored. The `aborted` upload can then be listed and aborted
   * again, but never completed.
   */
  state: 'open' | 'completed' | 'aborted' = 'open';
  partsInFlight = 0;

  constructor(
    readonly key: string,
    readonly initiatedAt: number,
    readonly headers: ObjectHeaders,
  ) {}

  sortedParts(): Part[] {
    return [...this.parts.values()].sort((a, b) => a.partNumber - b.partNumber);
  }
}

export function addUpload(bucket: Bucket, upload: Upload): void {
  let ofKey = bucket.uploads.get(upload.key);
  if (ofKey === undefined) {
    ofKey = new SortedMap();
    bucket.uploads.set(upload.key, ofKey);
  }
  ofKey.set(upload.uploadId, upload);
}

/** Finds an upload. This includes an aborted upload that still holds a late part. */
export function findUpload(bucket: Bucket, key: string, uploadId: string): Upload | undefined {
  return bucket.uploads.get(key)?.get(uploadId);
}

export function removeUpload(bucket: Bucket, upload: Upload): void {
  const ofKey = bucket.uploads.get(upload.key);
  ofKey?.delete(upload.uploadId);
  if (ofKey?.size === 0) bucket.uploads.delete(upload.key);
}
