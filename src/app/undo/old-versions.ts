import type { ChangedFile, PastJob } from '../../core/history/record.js';
import { idOf } from '../../core/history/undo-rules.js';
import { sameEtag } from '../../core/records/etag.js';
import { commitbridgeIdName } from '../../core/records/file-entry.js';
import { startOfUpload } from '../../core/uploads/upload-order.js';
import type { StoreUri } from '../../core/uri.js';
import type { ObjectHead, VersionRef } from '../../ports/object-store.js';
import type { RecordsContext } from '../records/context.js';

export type LostFile = Exclude<ChangedFile, { change: 'added' }>;

export interface OldVersion extends Pick<ObjectHead, 'sizeBytes' | 'lastModifiedMs'> {
  readonly version: StoreUri & VersionRef;
  /** Its short ID, unless another program has written it. */
  readonly id: string | undefined;
}

/**
 * Finds the version that a job has deleted or replaced. Returns `undefined` if it no longer exists.
 *
 * @throws StoreError `unsupported` if the store lacks S3's API for versions.
 */
export async function findOldVersion(
  { roots }: RecordsContext,
  job: PastJob,
  uri: StoreUri,
  file: LostFile,
): Promise<OldVersion | undefined> {
  const store = roots.storeOf(uri);
  let versions = (await store.listVersions?.(uri)) ?? [];
  if (file.change === 'deleted') {
    // The plan's date may be from a HEAD, which has whole seconds.
    const distance = (ms: number): number => Math.abs(ms - (file.modifiedMs ?? ms));
    versions = versions
      .filter(({ etag, lastModifiedMs }) => sameEtag(file.etag, etag) && distance(lastModifiedMs) < 1_000)
      .sort((a, b) => distance(a.lastModifiedMs) - distance(b.lastModifiedMs));
  }
  // A replaced version is the one before the job's own, which a retried PUT may have stored twice.
  let isPastOwn = file.change === 'deleted';
  let ownId: string | undefined;
  for (const { versionId, etag, sizeBytes, lastModifiedMs } of versions) {
    const version = { ...uri, versionId };
    const head = await store.headVersion?.(version);
    if (head === undefined) return undefined;
    const id = head.metadata[commitbridgeIdName];
    if (isPastOwn && (id === undefined || id !== ownId)) {
      const isMeant = sameEtag(file.etag, etag) || sameEtag(file.etag, head.etag);
      return isMeant ? { version, sizeBytes, lastModifiedMs, id: idOf(head) } : undefined;
    }
    // A copy that a later undo has made has the same short ID, but a later date.
    const isOwn =
      'id' in file && idOf(head) === file.id && (startOfUpload(id) ?? 0) <= Date.parse(job.decidedAt);
    if (isOwn) [isPastOwn, ownId] = [true, id];
  }
  return undefined;
}
