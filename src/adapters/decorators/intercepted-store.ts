import type { PartChecksum } from '../../core/uploads/part-checksum.js';
import type { KeyValue } from '../../core/records/object-attributes.js';
import type { Text } from '../../core/text/message.js';
import type {
  LifecycleRule,
  CallOptions,
  CompletedPart,
  CompleteOptions,
  DeleteManyResult,
  DeleteOptions,
  FileToCome,
  InitiateOptions,
  KeyAndEtag,
  ListedVersion,
  ListPageOptions,
  ObjectBody,
  ObjectHead,
  ObjectPage,
  ObjectRef,
  ObjectStore,
  PartInfo,
  PartPage,
  PartPageOptions,
  PreparedDelete,
  PreparedDeleteMany,
  PreparedPut,
  PutOptions,
  PutResult,
  SignedRequest,
  StoreCapabilities,
  UploadPage,
  UploadPageOptions,
  UploadRef,
  VersionRange,
  VersionRef,
} from '../../ports/object-store.js';
import { StoreError } from '../../ports/store-error.js';
import type { PartBody } from '../../ports/part-body.js';

/** The kinds of store requests. Metrics and request counts use these names. */
export type RequestKind =
  | 'initiate'
  | 'part'
  | 'complete'
  | 'abort'
  | 'put'
  | 'get'
  | 'head'
  | 'list'
  | 'list_uploads'
  | 'list_parts'
  | 'delete'
  | 'delete_many'
  | 'lifecycle';

export interface StoreRequest {
  readonly kind: RequestKind;
  /** The size of the request body. */
  readonly bodyBytes: number;
  /** Whether the request was signed in advance. A retry then sends the same signature. */
  readonly isPrepared: boolean;
  /**
   * The object or listing prefix that the request refers to. It is unknown for a part that is sent to a
   * signed URL.
   */
  readonly at: ObjectRef | undefined;
}

/**
 * Sends the request to the wrapped store with the given options. It may be called repeatedly, and never
 * throws synchronously.
 */
export type Send<T> = (call: CallOptions) => Promise<T>;

/**
 * Base class for store decorators. It routes every kind of request through one method, `around`.
 *
 * Decorators wait for responses with `then`, which retains half as much memory as an `async` function. This
 * matters because each young-generation GC copies the memory of hundreds of in-flight requests, and pauses
 * all calls while it does.
 */
export abstract class InterceptedStore implements ObjectStore {
  constructor(protected readonly inner: ObjectStore) {}

  get capabilities(): StoreCapabilities {
    return this.inner.capabilities;
  }

  protected abstract around<T>(request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T>;

  initiate(object: ObjectRef, options: InitiateOptions, call?: CallOptions): Promise<string> {
    return this.through('initiate', object, call, (at) => this.inner.initiate(object, options, at));
  }

  uploadPart(upload: UploadRef, partNumber: number, body: PartBody, call?: CallOptions): Promise<PartInfo> {
    const send: Send<PartInfo> = (at) => this.inner.uploadPart(upload, partNumber, body, at);
    return this.through('part', upload, call, send, body.byteLength);
  }

  complete(
    upload: UploadRef,
    parts: readonly CompletedPart[],
    options: CompleteOptions,
    call?: CallOptions,
  ): Promise<PutResult> {
    return this.through('complete', upload, call, (at) => this.inner.complete(upload, parts, options, at));
  }

  abort(upload: UploadRef, call?: CallOptions): Promise<'aborted' | 'absent'> {
    return this.through('abort', upload, call, (at) => this.inner.abort(upload, at));
  }

  listUploads(
    bucket: string,
    prefix: string,
    page: UploadPageOptions,
    call?: CallOptions,
  ): Promise<UploadPage> {
    return this.through('list_uploads', { bucket, key: prefix }, call, (at) =>
      this.inner.listUploads(bucket, prefix, page, at),
    );
  }

  listParts(upload: UploadRef, page: PartPageOptions, call?: CallOptions): Promise<PartPage> {
    return this.through('list_parts', upload, call, (at) => this.inner.listParts(upload, page, at));
  }

  put(object: ObjectRef, body: Uint8Array, options: PutOptions, call?: CallOptions): Promise<PutResult> {
    const send: Send<PutResult> = (at) => this.inner.put(object, body, options, at);
    return this.through('put', object, call, send, body.byteLength);
  }

  get(object: ObjectRef, call?: CallOptions): Promise<ObjectBody | undefined> {
    return this.through('get', object, call, (at) => this.inner.get(object, at));
  }

  head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined> {
    return this.through('head', object, call, (at) => this.inner.head(object, at));
  }

  tagsOf(object: ObjectRef, call?: CallOptions): Promise<readonly KeyValue[] | undefined> {
    return this.through('get', object, call, async (at) => this.inner.tagsOf?.(object, at));
  }

  listVersions(object: ObjectRef, call?: CallOptions): Promise<readonly ListedVersion[]> {
    return this.through('list', object, call, (at) => this.inner.listVersions?.(object, at) ?? noVersions());
  }

  headVersion(version: VersionRef, call?: CallOptions): Promise<ObjectHead> {
    return this.through('head', version, call, (at) => this.inner.headVersion?.(version, at) ?? noVersions());
  }

  describeVersion(version: VersionRef, call?: CallOptions): Promise<Readonly<Record<string, string>>> {
    return this.through(
      'get',
      version,
      call,
      (at) => this.inner.describeVersion?.(version, at) ?? noVersions(),
    );
  }

  copyPart(upload: UploadRef, partNumber: number, from: VersionRange, call?: CallOptions): Promise<string> {
    const send: Send<string> = (at) => this.inner.copyPart?.(upload, partNumber, from, at) ?? noVersions();
    return this.through('part', upload, call, send);
  }

  obstacleTo(file: FileToCome, call?: CallOptions): Promise<Text | undefined> {
    return this.through('head', file, call, async (at) => this.inner.obstacleTo?.(file, at));
  }

  tryPublishing(directory: ObjectRef, call?: CallOptions): Promise<Text | undefined> {
    return this.through('head', directory, call, async (at) => this.inner.tryPublishing?.(directory, at));
  }

  hasRealDirectories(directory: ObjectRef, call?: CallOptions): Promise<boolean> {
    const send: Send<boolean> = async (at) => (await this.inner.hasRealDirectories?.(directory, at)) === true;
    return this.through('head', directory, call, send);
  }

  discardParts(object: ObjectRef, call?: CallOptions): Promise<void> {
    return this.through('abort', object, call, async (at) => this.inner.discardParts?.(object, at));
  }

  delete(object: ObjectRef, options: DeleteOptions, call?: CallOptions): Promise<'deleted' | 'absent'> {
    return this.through('delete', object, call, (at) => this.inner.delete(object, options, at));
  }

  deleteMany(bucket: string, keys: readonly string[], call?: CallOptions): Promise<DeleteManyResult> {
    return this.through('delete_many', { bucket, key: '' }, call, (at) =>
      this.inner.deleteMany(bucket, keys, at),
    );
  }

  list(bucket: string, prefix: string, page: ListPageOptions, call?: CallOptions): Promise<ObjectPage> {
    return this.through('list', { bucket, key: prefix }, call, (at) =>
      this.inner.list(bucket, prefix, page, at),
    );
  }

  /** Signing sends no request to the store, so there is nothing to retry, limit or count. */
  presignPart(
    upload: UploadRef,
    partNumber: number,
    expiresInSeconds: number,
    checksum?: PartChecksum,
  ): Promise<SignedRequest> {
    return this.inner.presignPart(upload, partNumber, expiresInSeconds, checksum);
  }

  sendPart(signed: SignedRequest, body: Uint8Array, call?: CallOptions): Promise<PutResult> {
    const send: Send<PutResult> = (at) => this.inner.sendPart(signed, body, at);
    return this.through('part', undefined, call, send, body.byteLength, true);
  }

  preparePut(object: ObjectRef, options: PutOptions, expiresInSeconds: number): Promise<PreparedPut> {
    return this.inner.preparePut(object, options, expiresInSeconds);
  }

  sendPut(prepared: PreparedPut, body: Uint8Array, call?: CallOptions): Promise<PutResult> {
    const send: Send<PutResult> = (at) => this.inner.sendPut(prepared, body, at);
    return this.through('put', prepared.object, call, send, body.byteLength, true);
  }

  prepareDelete(
    object: ObjectRef,
    options: DeleteOptions,
    expiresInSeconds: number,
  ): Promise<PreparedDelete> {
    return this.inner.prepareDelete(object, options, expiresInSeconds);
  }

  sendDelete(prepared: PreparedDelete, call?: CallOptions): Promise<'deleted' | 'absent'> {
    return this.through(
      'delete',
      prepared.object,
      call,
      (at) => this.inner.sendDelete(prepared, at),
      0,
      true,
    );
  }

  prepareDeleteMany(
    bucket: string,
    objects: readonly KeyAndEtag[],
    expiresInSeconds: number,
  ): Promise<PreparedDeleteMany> {
    return this.inner.prepareDeleteMany(bucket, objects, expiresInSeconds);
  }

  sendDeleteMany(prepared: PreparedDeleteMany, call?: CallOptions): Promise<ReadonlySet<string>> {
    const send: Send<ReadonlySet<string>> = (at) => this.inner.sendDeleteMany(prepared, at);
    return this.through('delete_many', { bucket: prepared.bucket, key: '' }, call, send, 0, true);
  }

  lifecycle(bucket: string, call?: CallOptions): Promise<readonly LifecycleRule[] | undefined> {
    return this.through('lifecycle', { bucket, key: '' }, call, (at) => this.inner.lifecycle(bucket, at));
  }

  /** Connecting sends no request either. */
  async connectAhead(bucket: string, count: number): Promise<void> {
    await this.inner.connectAhead?.(bucket, count);
  }

  close(): Promise<void> {
    return this.inner.close();
  }

  private through<T>(
    kind: RequestKind,
    about: ObjectRef | undefined,
    call: CallOptions | undefined,
    send: Send<T>,
    bodyBytes = 0,
    isPrepared = false,
  ): Promise<T> {
    return this.around({ kind, bodyBytes, isPrepared, at: about }, call ?? {}, send);
  }
}

function noVersions(): Promise<never> {
  return Promise.reject(new StoreError('unsupported', "the store does not have S3's API for versions"));
}
