import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import type { PartChecksum } from '../../core/uploads/part-checksum.js';
import {
  isStoreError,
  type CallOptions,
  type CompletedPart,
  type CompleteOptions,
  type DeleteOptions,
  type InitiateOptions,
  type ObjectHead,
  type ObjectRef,
  type ObjectStore,
  type PutOptions,
  type PutResult,
  type StoreError,
  type UploadRef,
} from '../../ports/object-store.js';

/** The result of testing one behaviour of a store. */
export interface Probed {
  readonly value: boolean;
  /** What the store did, such as "ignores If-Match on DELETE". Messages put "the store" before this text. */
  readonly seen: string;
  /** The store denied a request of the test, so the result may not hold for other credentials. */
  readonly wasDenied?: boolean;
}

export const text = Buffer.from('Written by commitbridge to see what this store can do.\n');
export const otherText = Buffer.from('Overwritten by commitbridge to see what this store can do.\n');
export const otherEtag = '"00000000000000000000000000000000"';
export const likeMarker: PutOptions = { contentType: 'application/json' };
export const withId = { metadata: { [commitbridgeIdName]: '0'.repeat(32) } };
export const signedSeconds = 60;
/** Options for cleanup requests. They run even if the caller has cancelled, but have a short deadline. */
export const cleanup: CallOptions = { withinMs: 5_000 };
/**
 * A forgotten upload is invisible and costs money, so its abort gets more time than other cleanup requests.
 */
export const uploadCleanup: CallOptions = { withinMs: 30_000 };

/**
 * The requests of a test for a key that nothing else uses. What they leave in the store is removed
 * afterwards.
 */
export class Trial {
  readonly #uploads = new Set<UploadRef>();
  readonly #siblings: Trial[] = [];
  /** The ETag of the last upload that this trial has completed. */
  completedEtag: string | undefined;
  #mayExist = false;

  constructor(
    readonly store: ObjectStore,
    readonly object: ObjectRef,
    readonly call?: CallOptions,
  ) {}

  /** The metadata that every file of a job has. It is left out where it would outlast the test's object. */
  get likeOutput(): Pick<PutOptions, 'metadata'> {
    return this.store.capabilities.metadataInStaging ? {} : withId;
  }

  /** A failed cleanup does not fail the test. `UploadTrackingStore` and `MissingRights` report it. */
  run<T>(test: (trial: Trial) => Promise<T>): Promise<T> {
    return test(this).finally(() => this.#cleanUp());
  }

  /** Returns a trial for this key plus a suffix, which is cleaned up together with this one. */
  sibling(suffix: string): Trial {
    const sibling = new Trial(this.store, { ...this.object, key: this.object.key + suffix }, this.call);
    this.#siblings.push(sibling);
    return sibling;
  }

  /**
   * The response to a HEAD has no body, so a key that the store does not know yet looks like a policy's
   * denial. Such a denial counts only if the store repeats it.
   */
  head(): Promise<ObjectHead | undefined> {
    const send = (): Promise<ObjectHead | undefined> => this.store.head(this.object, this.call);
    return send().catch((error: unknown) => {
      if (!isStoreError(error, 'access-denied') || error.details.code !== undefined) throw error;
      return send();
    });
  }

  put(body: Uint8Array = text, options: PutOptions = {}): Promise<PutResult> {
    this.#mayExist = true;
    return this.store.put(this.object, body, options, this.call);
  }

  /** A commit sends its PUTs and DELETEs by signed URLs, if the store has them. */
  async putAsCommit(body: Uint8Array, options: PutOptions): Promise<PutResult> {
    if (!this.store.capabilities.presign) return this.put(body, options);
    const prepared = await this.store.preparePut(this.object, { ...options, knownBody: body }, signedSeconds);
    this.#mayExist = true;
    return this.store.sendPut(prepared, body, this.call);
  }

  putInlineFile(): Promise<PutResult> {
    return this.putAsCommit(text, { ...this.likeOutput, isOutput: true, ifNoneMatch: '*' });
  }

  async delete(options: DeleteOptions = {}): Promise<void> {
    await this.store.delete(this.object, options, this.call);
    this.#mayExist &&= options.ifMatch !== undefined;
  }

  async deleteAsCommit(options: DeleteOptions = {}): Promise<void> {
    if (!this.store.capabilities.presign) return this.delete(options);
    await this.store.sendDelete(
      await this.store.prepareDelete(this.object, options, signedSeconds),
      this.call,
    );
    this.#mayExist &&= options.ifMatch !== undefined && options.ifMatch !== this.completedEtag;
  }

  async open(options: InitiateOptions = this.likeOutput): Promise<UploadRef> {
    const upload = { ...this.object, uploadId: await this.store.initiate(this.object, options, this.call) };
    this.#uploads.add(upload);
    return upload;
  }

  part(upload: UploadRef, body: Uint8Array = text, partNumber = 1): Promise<CompletedPart> {
    return this.store.uploadPart(upload, partNumber, body, this.call);
  }

  /** Sends a part to a signed URL, as executors do. */
  async signedPart(upload: UploadRef, checksum?: PartChecksum, call = this.call): Promise<PutResult> {
    return this.store.sendPart(await this.store.presignPart(upload, 1, signedSeconds, checksum), text, call);
  }

  async complete(upload: UploadRef, parts: CompletedPart[], options: CompleteOptions = {}): Promise<void> {
    this.#mayExist = true;
    this.completedEtag = (await this.store.complete(upload, parts, options, this.call)).etag;
    this.#uploads.delete(upload);
  }

  /** Writes the object as a multipart upload with these parts. */
  async upload(bodies: readonly Uint8Array[] = [text], options: CompleteOptions = {}): Promise<void> {
    const upload = await this.open();
    const parts = [];
    for (const [index, body] of bodies.entries()) parts.push(await this.part(upload, body, index + 1));
    await this.complete(upload, parts, options);
  }

  async #cleanUp(): Promise<void> {
    await Promise.allSettled(Array.from(this.#uploads, (upload) => this.store.abort(upload, uploadCleanup)));
    const deletion = this.#mayExist ? [this.store.delete(this.object, {}, cleanup)] : [];
    await Promise.allSettled([...deletion, ...this.#siblings.map((sibling) => sibling.#cleanUp())]);
  }
}

/** Like `Promise.all`, but it waits for all before it fails, so that no write lands after the cleanup. */
export async function allEnded<T extends unknown[] | []>(
  work: T,
): Promise<{ [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(work);
  return Promise.all(work);
}

/**
 * Returns a test's result, or the error that has made it inconclusive. A server may fail one kind of request
 * for good, even by dropping the connection. But an outage must not cost a capability until the next restart.
 *
 * @throws StoreError if the store throttles the test, or cannot be reached at all.
 */
export async function conclusively(
  newTrial: () => Trial,
  test: (t: Trial) => Promise<Probed>,
  mayRepeat = true,
): Promise<Probed | StoreError> {
  try {
    return await newTrial().run(test);
  } catch (error) {
    if (!isStoreError(error) || error.kind === 'cancelled' || error.kind === 'throttled') throw error;
    const hasResponse = error.details.status !== undefined && error.details.isOfCredentials !== true;
    if (error.isAnswer || (error.isTransient && hasResponse)) return error;
    await newTrial()
      .head()
      .catch((second: unknown) => {
        if (!isStoreError(second) || !second.isAnswer) throw second;
      });
    // The user has waited for a request that hangs long enough.
    return mayRepeat && error.kind !== 'timeout' ? conclusively(newTrial, test, false) : error;
  }
}

export function ignoreStoreError(error: unknown): undefined {
  if (!isStoreError(error)) throw error;
  return undefined;
}

/** Runs a request whose condition is not met, and reports whether the store rejects it for that reason. */
export async function probeCondition(condition: string, act: () => Promise<unknown>): Promise<Probed> {
  try {
    await act();
    return { value: false, seen: `ignores ${condition}` };
  } catch (error) {
    if (isStoreError(error, 'precondition-failed', 'conflict'))
      return { value: true, seen: `honours ${condition}` };
    if (isStoreError(error, 'unsupported'))
      return { value: false, seen: `does not support ${condition} (${error.message})` };
    throw error;
  }
}
