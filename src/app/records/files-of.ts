import type {
  OutputFile,
  PendingFile,
  PendingSet,
  UploadIdentity,
} from '../../core/records/attempt-record.js';

/** The multipart uploads in these pendingsets. Inline files are not included. */
export function* filesOf(sets: readonly PendingSet[]): Generator<PendingFile> {
  for (const set of sets) yield* set.files;
}

/** Copies only the identifying fields, so that the rest of the record can be garbage-collected. */
export function identityOf({
  scheme,
  bucket,
  key,
  uploadId,
  commitbridgeId,
}: UploadIdentity): UploadIdentity {
  return { scheme, bucket, key, uploadId, commitbridgeId };
}

/** All output files in these pendingsets, including inline files. */
export function* outputsOf(sets: readonly PendingSet[]): Generator<OutputFile> {
  for (const set of sets) {
    yield* set.files;
    yield* set.inline;
  }
}

export function fileCount(set: PendingSet): number {
  return set.files.length + set.inline.length;
}

export function byteCount(set: PendingSet): number {
  let bytes = 0;
  for (const { lengthBytes } of outputsOf([set])) bytes += lengthBytes;
  return bytes;
}

/** Estimated heap sizes of a pendingset's parts, excluding inline content. */
const bytesOfSet = 500;
export const bytesOfFile = 840;
const bytesOfEtag = 60;

/**
 * Estimates a pendingset's heap size. Returns Infinity if its inline content was dropped, so that it is never
 * cached.
 */
export function heldBytesOf(set: PendingSet): number {
  let bytes = bytesOfSet;
  for (const { etags } of set.files) bytes += bytesOfFile + etags.length * bytesOfEtag;
  for (const { content } of set.inline) bytes += bytesOfFile + (content?.length ?? Infinity);
  return bytes;
}
