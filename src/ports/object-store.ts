import type { PartChecksum } from '../core/uploads/part-checksum.js';
import type { KeyValue } from '../core/records/object-attributes.js';
import type { Text } from '../core/text/message.js';
import type {
  LifecycleRule,
  CompletedPart,
  ListedVersion,
  ListPageOptions,
  ObjectPage,
  PartInfo,
  PartPage,
  PartPageOptions,
  UploadPage,
  UploadPageOptions,
} from './listings.js';
import type { PartBody } from './part-body.js';
import type { StoreCapabilities } from './store-capabilities.js';
import type {
  CallOptions,
  CompleteOptions,
  DeleteManyResult,
  DeleteOptions,
  FileToCome,
  InitiateOptions,
  KeyAndEtag,
  ObjectBody,
  ObjectHead,
  ObjectRef,
  PreparedDelete,
  PreparedDeleteMany,
  PreparedPut,
  PutOptions,
  PutResult,
  SignedRequest,
  UploadRef,
  VersionRange,
  VersionRef,
} from './store-requests.js';

export * from './listings.js';
export * from './store-capabilities.js';
export * from './store-error.js';
export * from './store-requests.js';

/**
 * The interface to an object store. An instance uses one endpoint and one set of credentials. Each call names
 * its bucket.
 *
 * The protocol relies on three guarantees, which the conformance suite checks for every adapter:
 * - Reads and listings see every write that was acknowledged before they began.
 * - Put-if-absent is linearizable.
 * - A completed or aborted upload never creates an object again, although a repeated Complete may report
 * success.
 *
 * An adapter sends one request per call if the store has a matching request, so callers do their own paging.
 * It sends more only to find what a response lacks. Adapters never retry, and throw only {@link StoreError}.
 * Decorators add retries, limits, timeouts and metrics.
 *
 * If the capabilities exclude a call or a condition, the call fails with `unsupported` and nothing is sent,
 * so the store cannot silently ignore the condition. Keys are plain text, which adapters encode only on the
 * wire. Every request can be cancelled with {@link CallOptions.signal}.
 */
export interface ObjectStore {
  /**
   * What this store supports, as configured or probed. Callers check these flags, never the type of store.
   */
  readonly capabilities: StoreCapabilities;

  /** Starts a multipart upload and returns its ID. This is not idempotent: each call starts a new upload. */
  initiate(object: ObjectRef, options: InitiateOptions, call?: CallOptions): Promise<string>;

  /**
   * Uploads one part, replacing any earlier part with that number. Fails with `no-such-upload` if the upload
   * has ended. The caller may overwrite `body` after the call has succeeded. A lazy body needs
   * {@link StoreCapabilities.lazyParts}.
   */
  uploadPart(upload: UploadRef, partNumber: number, body: PartBody, call?: CallOptions): Promise<PartInfo>;

  /**
   * Atomically makes the parts visible as one object. The result's ETag is empty if the store sends none. An
   * error in the body of a 200 response counts as a failure. Fails with:
   * - `no-such-upload` if the upload was aborted, or if it was already completed on a store without
   * {@link StoreCapabilities.idempotentComplete}.
   * - `precondition-failed` if `ifNoneMatch` is set and the key exists. The upload stays open.
   * - `conflict` if a concurrent write interfered. The upload may no longer exist, so check before retrying.
   */
  complete(
    upload: UploadRef,
    parts: readonly CompletedPart[],
    options: CompleteOptions,
    call?: CallOptions,
  ): Promise<PutResult>;

  /**
   * Aborts an upload. `absent` means that the upload was already completed or aborted, or never existed.
   * `aborted` does not prove the opposite, because AWS also responds with 204 for an upload that ended
   * recently.
   *
   * If a Complete of the upload is in flight, servers may return either result, and the object may still
   * appear shortly afterwards. A caller that needs certainty must check the key again once no Complete can be
   * in flight.
   */
  abort(upload: UploadRef, call?: CallOptions): Promise<'aborted' | 'absent'>;

  /**
   * Lists one page of the open uploads under a prefix, in the store's order. Fails with `unsupported` if the
   * store cannot.
   */
  listUploads(
    bucket: string,
    prefix: string,
    page: UploadPageOptions,
    call?: CallOptions,
  ): Promise<UploadPage>;

  /**
   * Lists one page of an upload's parts, in ascending order. Fails with `no-such-upload` if the upload has
   * ended.
   */
  listParts(upload: UploadRef, page: PartPageOptions, call?: CallOptions): Promise<PartPage>;

  /**
   * Writes a whole object. If a condition is not met, fails with `precondition-failed` and changes nothing.
   * For stores that may ignore `ifNoneMatch`, see {@link PutOptions.oneShot}.
   */
  put(object: ObjectRef, body: Uint8Array, options: PutOptions, call?: CallOptions): Promise<PutResult>;

  /**
   * Reads a whole object. A missing object gives `undefined` rather than an error, because most job state
   * reads find nothing.
   */
  get(object: ObjectRef, call?: CallOptions): Promise<ObjectBody | undefined>;

  /** Reads an object's metadata. Returns `undefined` if the object does not exist. */
  head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined>;

  /** Reads an object's tags. Only an adapter whose servers may silently ignore tags has this method. */
  tagsOf?(object: ObjectRef, call?: CallOptions): Promise<readonly KeyValue[] | undefined>;

  /**
   * Lists the newest 1,000 versions of one object, newest first and without delete markers. Only the adapter
   * for S3 has this method and the next three. Through a decorator, the others fail with `unsupported`.
   */
  listVersions?(object: ObjectRef, call?: CallOptions): Promise<readonly ListedVersion[]>;

  headVersion?(version: VersionRef, call?: CallOptions): Promise<ObjectHead>;

  /** Reads a version's encryption, ACL, headers, metadata and tags, for {@link InitiateOptions.like}. */
  describeVersion?(version: VersionRef, call?: CallOptions): Promise<Readonly<Record<string, string>>>;

  /** Fills a part from a version inside the store, and returns the part's ETag. */
  copyPart?(upload: UploadRef, partNumber: number, from: VersionRange, call?: CallOptions): Promise<string>;

  /**
   * Returns a message that explains why this file cannot be published now, or `undefined` if it can. It
   * changes nothing. {@link StoreCapabilities.obstacles} says for which files to call it.
   */
  obstacleTo?(file: FileToCome, call?: CallOptions): Promise<Text | undefined>;

  /**
   * Tries the operations that publish a file in this directory, and leaves nothing there. Only a disk has it.
   *
   * @returns why existing files cannot be replaced, if only new ones can be published.
   */
  tryPublishing?(directory: ObjectRef, call?: CallOptions): Promise<Text | undefined>;

  /**
   * Whether the bucket has {@link StoreCapabilities.realDirectories}. Fails with `access-denied` if the
   * credentials may not list them.
   *
   * @param directory a place in the bucket that the credentials may list.
   */
  hasRealDirectories?(directory: ObjectRef, call?: CallOptions): Promise<boolean>;

  /**
   * Removes the parts that aborted uploads have left under this name
   * ({@link StoreCapabilities.partsAtFinalName}). It does nothing if the name also has a file, or the parts
   * of any other upload.
   */
  discardParts?(object: ObjectRef, call?: CallOptions): Promise<void>;

  /**
   * Deletes an object. Returns `absent` if it did not exist, although some stores cannot tell and return
   * `deleted`. If `ifMatch` differs from the ETag, fails with `precondition-failed` and changes nothing. A
   * key that ends with a slash names a directory marker or an empty directory. Nothing below such a key is
   * deleted.
   */
  delete(object: ObjectRef, options: DeleteOptions, call?: CallOptions): Promise<'deleted' | 'absent'>;

  /**
   * Deletes up to 1,000 objects in one bucket. Missing objects count as deleted. The result lists the
   * failures.
   */
  deleteMany(bucket: string, keys: readonly string[], call?: CallOptions): Promise<DeleteManyResult>;

  /**
   * Lists one page of the objects under a prefix, sorted by the UTF-8 bytes of their keys. A store without
   * {@link StoreCapabilities.seekableListing} may use any order that keeps the keys of a directory together.
   * With a delimiter, keys in subdirectories are grouped into {@link ObjectPage.prefixes}.
   */
  list(bucket: string, prefix: string, page: ListPageOptions, call?: CallOptions): Promise<ObjectPage>;

  /**
   * Presigns an UploadPart request without contacting the store. Any client can send it until it expires, and
   * must add no checksum of its own. The signature covers `checksum`, which is among the returned headers.
   */
  presignPart(
    upload: UploadRef,
    partNumber: number,
    expiresInSeconds: number,
    checksum?: PartChecksum,
  ): Promise<SignedRequest>;

  /** Sends a presigned part the way a client would, with only the headers in `signed`. */
  sendPart(signed: SignedRequest, body: Uint8Array, call?: CallOptions): Promise<PutResult>;

  /**
   * Presigns a PUT without contacting the store. The store rejects the PUT after it expires by the store's
   * clock. The caller signs, checks that the PUT is still needed, and then sends it, so a delayed PUT cannot
   * take effect long after that check. Fails with `unsupported` without {@link StoreCapabilities.presign}.
   */
  preparePut(object: ObjectRef, options: PutOptions, expiresInSeconds: number): Promise<PreparedPut>;

  /**
   * Sends a prepared PUT. It behaves like {@link put}, but fails with `access-denied` if the signature has
   * expired, and with `expired-credentials` if the signing credentials have. In both cases the caller must
   * sign a new request.
   */
  sendPut(prepared: PreparedPut, body: Uint8Array, call?: CallOptions): Promise<PutResult>;

  /** Presigns a DELETE, in the same way as {@link preparePut}. */
  prepareDelete(object: ObjectRef, options: DeleteOptions, expiresInSeconds: number): Promise<PreparedDelete>;

  /** Sends a prepared DELETE. It behaves like {@link delete}, and expires like {@link sendPut}. */
  sendDelete(prepared: PreparedDelete, call?: CallOptions): Promise<'deleted' | 'absent'>;

  /**
   * Presigns one request that deletes up to 1,000 objects of a bucket, each only if it has the given ETag. It
   * expires like {@link preparePut}. Fails with `unsupported` without
   * {@link StoreCapabilities.conditionalDeleteMany}.
   */
  prepareDeleteMany(
    bucket: string,
    objects: readonly KeyAndEtag[],
    expiresInSeconds: number,
  ): Promise<PreparedDeleteMany>;

  /**
   * Sends a prepared batch, and returns the keys that the store confirms to be gone. Any other object may
   * still exist: its ETag differs, the store failed to delete it, or the request cannot express its key. A
   * batch is not atomic, so a call that fails may have deleted some of the objects.
   */
  sendDeleteMany(prepared: PreparedDeleteMany, call?: CallOptions): Promise<ReadonlySet<string>>;

  /** Returns the bucket's lifecycle rules, or `undefined` if the store does not report them. */
  lifecycle(bucket: string, call?: CallOptions): Promise<readonly LifecycleRule[] | undefined>;

  /**
   * Opens the connections that `count` concurrent requests to a bucket will need, and sends nothing on them.
   * This is only a hint: it never fails, and it waits for at most a second.
   */
  connectAhead?(bucket: string, count: number): Promise<void>;

  /** Releases sockets and timers. The store must not be used afterwards. */
  close(): Promise<void>;
}
