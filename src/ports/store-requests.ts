// The arguments and results of the calls of an object store.
import type { ObjectAttributes } from '../core/records/object-attributes.js';
import type { PartChecksum } from '../core/uploads/part-checksum.js';
import type { CallSignal } from './call-signal.js';
import type { StoreErrorKind } from './store-error.js';

export interface ObjectRef {
  readonly bucket: string;
  readonly key: string;
}

export interface UploadRef extends ObjectRef {
  readonly uploadId: string;
}

export interface VersionRef extends ObjectRef {
  readonly versionId: string;
}

/** The bytes of a version from `start` up to, but not including, `end`. */
export interface VersionRange extends VersionRef {
  readonly start: number;
  readonly end: number;
}

export interface FileToCome extends ObjectRef {
  /** The upload that will become the file. Set if the file replaces an existing object and is not inline. */
  readonly upload?: { readonly uploadId: string; readonly etags: readonly string[] } | undefined;
}

export interface CallOptions {
  /** Cancels the call, which then fails with `cancelled`. The request may or may not have taken effect. */
  readonly signal?: CallSignal;
  /**
   * A deadline for the whole call, including waits and retries. After it, the call fails with `timeout`. Use
   * it for a request that must not reach the store long after the read that allowed it. Decorators enforce
   * it, not adapters.
   */
  readonly withinMs?: number;
  /**
   * While the store throttles or does not respond, keep retrying for at least this long, however many
   * attempts that takes. Use it for work that has no client deadline. Decorators implement it.
   */
  readonly patienceMs?: number;
  /** The decorators do not retry an error for which this returns true. */
  readonly isExpected?: (error: unknown) => boolean;
  /** Called by the decorators before each retry. The earlier request may still be in flight at the store. */
  readonly onRepeat?: (failure: Error) => void;
  /** The request shows that this daemon is alive, so it must not queue behind requests that hang. */
  readonly isUrgent?: boolean;
  /** For `uploadPart`: a checksum that the store verifies. Without it, the adapter computes an MD5. */
  readonly checksum?: PartChecksum | undefined;
}

export interface InitiateOptions {
  /** The attributes of the job's files. `contentType` and `metadata` below take precedence over them. */
  readonly attributes?: ObjectAttributes | undefined;
  /**
   * The size of every part except the last, if known. The disk adapter uses it to write each part at its
   * final offset.
   */
  readonly partBytes?: number;
  /**
   * A disk accepts the upload even if a file has the name of a parent directory. The caller deletes that file
   * later.
   */
  readonly mayReplaceParent?: true;
  /** The result of `describeVersion`. It takes the place of the attributes and of the store's settings. */
  readonly like?: Readonly<Record<string, string>> | undefined;
  readonly contentType?: string;
  /** User metadata with lower-case names. The completed object inherits it. */
  readonly metadata?: Readonly<Record<string, string>>;
}

export interface CompleteOptions {
  /** The attributes that the upload was initiated with. Azure accepts them only with this request. */
  readonly attributes?: ObjectAttributes | undefined;
  /** With `'*'`, the upload completes only if the key does not exist. */
  readonly ifNoneMatch?: '*';
}

export interface PutOptions {
  /** See {@link InitiateOptions.attributes}. */
  readonly attributes?: ObjectAttributes | undefined;
  /** With `'*'`, the object is written only if the key does not exist. */
  readonly ifNoneMatch?: '*';
  /** The object is overwritten only if it has this ETag. */
  readonly ifMatch?: string;
  /**
   * Use with `ifNoneMatch` for write-once records that the protocol depends on. If the response shows that
   * the store ignored the condition, the call fails with `unsupported`, even though the object was written.
   *
   * Without this flag, such a PUT succeeds as an unconditional one. A store may ignore conditions in some of
   * its buckets, and output files do not require them.
   */
  readonly oneShot?: true;
  /**
   * Marks a job's output file, which gets the configured storage class like any multipart upload. Other
   * objects do not get it, because they must be readable immediately and the class may be an archive tier.
   */
  readonly isOutput?: true;
  /**
   * For `preparePut`: the body that will be sent. Without it the PUT has no checksum, which Object Lock
   * requires.
   */
  readonly knownBody?: Uint8Array;
  /**
   * The key ends with a slash and the body is empty. The store creates a directory, or its marker. The result
   * may have no ETag.
   */
  readonly isDirectory?: true;
  readonly contentType?: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

/**
 * The options for writing a write-once record. Probes use the same options to test whether a store supports
 * such records.
 */
export const writeOnceOptions: PutOptions = { ifNoneMatch: '*', oneShot: true };

/**
 * The error kinds that {@link ObjectStore.deleteMany} fails with if a bucket does not support batch deletes.
 */
export const lacksDeleteMany = ['unsupported', 'invalid'] as const satisfies readonly StoreErrorKind[];

export interface PreparedPut {
  readonly object: ObjectRef;
  readonly options: PutOptions;
  readonly expiresAtMs: number;
  readonly request?: PreparedRequest;
}

export interface KeyAndEtag {
  readonly key: string;
  readonly etag: string;
}

export interface PreparedDeleteMany {
  readonly bucket: string;
  /** The objects that the request names. */
  readonly objects: readonly KeyAndEtag[];
  readonly expiresAtMs: number;
  readonly request?: PreparedRequest & { readonly body: Uint8Array };
}

export interface PreparedDelete {
  readonly object: ObjectRef;
  readonly options: DeleteOptions;
  readonly expiresAtMs: number;
  readonly request?: PreparedRequest;
}

/**
 * A signed request that only the adapter that made it can use. It is a secret until it expires, so never log
 * it.
 */
export interface PreparedRequest {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The body that the signed checksum covers, if the signer wrote that body. */
  readonly body?: Uint8Array;
  /**
   * The signing credentials, for an adapter that needs to know later which credentials the store rejected.
   */
  readonly signedBy?: unknown;
  /** The policy action that the request needs, for the error if it is denied. */
  readonly needs?: string | undefined;
}

export interface PutResult {
  readonly etag: string;
  /** The response has a version ID. Cloudflare R2 sends one although it keeps no versions. */
  readonly hasVersionId?: true;
}

export interface DeleteOptions {
  /** The object is deleted only if it has this ETag. */
  readonly ifMatch?: string;
}

export interface DeleteManyResult {
  readonly failed: readonly { readonly key: string; readonly message: string }[];
}

export interface ObjectHead {
  readonly etag: string;
  readonly sizeBytes: number;
  /** The modification time by the store's clock, in ms since the epoch. */
  readonly lastModifiedMs: number;
  /** User metadata. The names are always in lower case, regardless of how the store returns them. */
  readonly metadata: Readonly<Record<string, string>>;
  /** On S3, the ARN of the object's KMS key. */
  readonly kmsKeyId?: string;
  /** Set if the response shows that an S3 bucket keeps versions. */
  readonly isVersioned?: true;
  /**
   * Set on a versioned bucket of MinIO. If `_SUCCESS` is a delete marker there, Spark's test for a directory
   * finds none, unless a file or a directory marker sorts before the subdirectories.
   */
  readonly hidesDirectoryIfDeleted?: true;
}

export interface ObjectBody extends ObjectHead {
  readonly body: Uint8Array;
}

export interface SignedRequest {
  readonly method: 'PUT';
  /** The URL is a secret until it expires, so never log it. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly expiresAtMs: number;
}
