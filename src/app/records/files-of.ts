import type {
  OutputFile,
  PendingFile,
  PendingSet,
  UploadIdentity,
} from '../../core/records/attempt-record.js';

/** The uploads of these attempts. */
export function* filesOf(sets: readonly PendingSet[]): Generator<PendingFile> {
  for (const set of sets) yield* set.files;
}

/** Without the rest of a record, which would be held with it. */
export function identityOf({
  scheme,
  bucket,
  key,
  uploadId,
  commitbridgeId,
}: UploadIdentity): UploadIdentity {
  return { scheme, bucket, key, uploadId, commitbridgeId };
}

/** Every final object of these attempts. */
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

/** For those who look for uploads. */
export function withoutContent(set: PendingSet): PendingSet {
  return set.inline.length === 0
    ? set
    : { ...set, inline: set.inline.map((file) => ({ ...file, content: undefined })) };
}

/** What they take in memory, without content. */
const bytesOfSet = 500;
export const bytesOfFile = 840;
const bytesOfEtag = 60;

/** What it takes in memory; a set whose content was left out is never to be held as a whole one. */
export function heldBytesOf(set: PendingSet): number {
  let bytes = bytesOfSet;
  for (const { etags } of set.files) bytes += bytesOfFile + etags.length * bytesOfEtag;
  for (const { content } of set.inline) bytes += bytesOfFile + (content?.length ?? Infinity);
  return bytes;
}
