import type { PartChecksum } from '../../core/uploads/part-checksum.js';
import type { Clock } from '../../ports/clock.js';
import type {
  CallOptions,
  CompletedPart,
  CompleteOptions,
  InitiateOptions,
  ObjectRef,
  PartInfo,
  PartPage,
  PartPageOptions,
  PutResult,
  SignedRequest,
  UploadPage,
  UploadPageOptions,
  UploadRef,
} from '../../ports/object-store.js';
import { inMemory, type PartBody } from '../../ports/part-body.js';
import { decodeContinuation, encodeContinuation } from '../requests/continuation.js';
import { checkKey, checkPartNumber } from '../requests/check-request.js';
import { checksumHeaders } from '../requests/checksum-headers.js';
import { requireCapability } from '../requests/require-capability.js';
import { SystemClock } from '../system/clock.js';
import { MemoryBucket, uploadKey, invalidParts, md5Etag, noSuchUpload } from './memory-bucket.js';
import { listUploads, pageSize } from './memory-listing.js';
import { descriptionOf, partInfos } from './memory-shapes.js';
import type { MemoryStoreOptions } from './memory-options.js';
import { MemoryState } from './memory-state.js';
import { SignedUrls } from './signed-urls.js';

/** The multipart uploads of the memory store. */
export abstract class MemoryUploads extends MemoryState {
  protected readonly clock: Pick<Clock, 'nowMs'>;
  private readonly urls: SignedUrls;
  private uploadCount = 0;

  constructor(options: MemoryStoreOptions) {
    super(options);
    this.clock = options.clock ?? new SystemClock();
    const base = options.signedUrlBase ?? 'memory://store';
    this.urls = new SignedUrls(typeof base === 'string' ? () => base : base);
  }

  initiate(object: ObjectRef, options: InitiateOptions, call?: CallOptions): Promise<string> {
    return this.effect(call, () => {
      const bucket = this.bucket(object.bucket);
      checkKey(this.capabilities, object.key);
      const description = descriptionOf(options);
      const uploadId = this.options.nextUploadId?.() ?? this.countUpload();
      bucket.uploads.set(uploadKey(object.key, uploadId), {
        key: object.key,
        uploadId,
        initiatedMs: this.clock.nowMs(),
        rank: bucket.nextRank(),
        ...description,
        parts: new Map(),
        state: { is: 'open' },
      });
      return uploadId;
    });
  }

  async uploadPart(
    ref: UploadRef,
    partNumber: number,
    body: PartBody,
    call?: CallOptions,
  ): Promise<PartInfo> {
    const copy = Uint8Array.from(inMemory(body));
    // The upload must be open when the request arrives. After this check, an abort may run before the part is
    // stored.
    await this.effect(call, () => {
      this.checkPart(partNumber, copy);
      this.bucket(ref.bucket).openUpload(ref.key, ref.uploadId);
    });
    await this.options.partPause?.(ref);
    return this.effect(call, () => {
      const upload = this.bucket(ref.bucket).uploads.get(uploadKey(ref.key, ref.uploadId));
      const lands = upload?.state.is === 'open' || (upload?.state.is === 'aborted' && this.lateParts);
      if (upload === undefined || !lands) throw noSuchUpload(ref.uploadId);
      const etag = md5Etag(copy);
      upload.parts.set(partNumber, { etag, body: copy });
      return { partNumber, etag, sizeBytes: copy.byteLength };
    });
  }

  complete(
    ref: UploadRef,
    parts: readonly CompletedPart[],
    options: CompleteOptions,
    call?: CallOptions,
  ): Promise<PutResult> {
    return this.effect(call, () => {
      if (options.ifNoneMatch !== undefined) requireCapability(this.capabilities, 'conditionalComplete');
      const bucket = this.bucket(ref.bucket);
      const isDatedByStart = this.options.datesUploadsBy === 'initiate';
      const dateMs = isDatedByStart
        ? bucket.uploads.get(uploadKey(ref.key, ref.uploadId))?.initiatedMs
        : this.clock.nowMs();
      return { etag: bucket.complete(ref.key, ref.uploadId, parts, options.ifNoneMatch, dateMs ?? 0) };
    });
  }

  abort(ref: UploadRef, call?: CallOptions): Promise<'aborted' | 'absent'> {
    return this.effect(call, () => {
      const upload = this.bucket(ref.bucket).uploads.get(uploadKey(ref.key, ref.uploadId));
      if (upload === undefined || !MemoryBucket.isListed(upload)) return 'absent';
      upload.state = { is: 'aborted' };
      upload.parts.clear();
      return 'aborted';
    });
  }

  listUploads(
    bucket: string,
    prefix: string,
    page: UploadPageOptions,
    call?: CallOptions,
  ): Promise<UploadPage> {
    return this.effect(call, () => {
      requireCapability(this.capabilities, 'listUploadsByPrefix');
      return listUploads(this.bucket(bucket), prefix, page);
    });
  }

  listParts(ref: UploadRef, page: PartPageOptions, call?: CallOptions): Promise<PartPage> {
    return this.effect(call, () => {
      const upload = this.bucket(ref.bucket).uploads.get(uploadKey(ref.key, ref.uploadId));
      if (upload === undefined || !MemoryBucket.isListed(upload)) throw noSuchUpload(ref.uploadId);
      const after = page.continuation === undefined ? 0 : Number(decodeContinuation(page.continuation)[0]);
      const left = partInfos(upload.parts).filter((part) => part.partNumber > after);
      const parts = left.slice(0, pageSize(page.maxParts));
      const last = parts.at(-1);
      if (last === undefined || parts.length === left.length) return { parts };
      return { parts, next: encodeContinuation([String(last.partNumber)]) };
    });
  }

  presignPart(
    ref: UploadRef,
    partNumber: number,
    expiresInSeconds: number,
    checksum?: PartChecksum,
  ): Promise<SignedRequest> {
    return this.effect(undefined, () => {
      requireCapability(this.capabilities, 'presign');
      const signed = this.urls.sign(ref, partNumber, expiresInSeconds, this.clock.nowMs());
      return { ...signed, headers: checksumHeaders(checksum) };
    });
  }

  /**
   * Handles a PUT to a URL from {@link presignPart}, as a store's server would. The URL's host is ignored.
   */
  async putSigned(url: string, body: Uint8Array, call?: CallOptions): Promise<PartInfo> {
    const { upload, partNumber } = this.urls.verify(url, this.clock.nowMs());
    return this.uploadPart(upload, partNumber, body, call);
  }

  sendPart({ url }: SignedRequest, body: Uint8Array, call?: CallOptions): Promise<PutResult> {
    return this.putSigned(url, body, call);
  }

  private get lateParts(): boolean {
    return this.options.lateParts ?? true;
  }

  private checkPart(partNumber: number, body: Uint8Array): void {
    const { maxPartBytes, emptyParts } = this.capabilities;
    checkPartNumber(this.capabilities, partNumber);
    if (body.byteLength > maxPartBytes)
      throw invalidParts('EntityTooLarge', 'the part is larger than the store allows');
    if (body.byteLength === 0 && !emptyParts) throw invalidParts('MissingContentLength', 'the part is empty');
  }

  private countUpload(): string {
    this.uploadCount += 1;
    return `upload-${String(this.uploadCount).padStart(8, '0')}`;
  }
}
