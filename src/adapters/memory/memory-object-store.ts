import type {
  CallOptions,
  DeleteManyResult,
  DeleteOptions,
  KeyAndEtag,
  ListPageOptions,
  ObjectBody,
  ObjectHead,
  ObjectPage,
  ObjectRef,
  ObjectStore,
  PreparedDelete,
  PreparedDeleteMany,
  PreparedPut,
  PutOptions,
  PutResult,
} from '../../ports/object-store.js';
import { StoreError } from '../../ports/object-store.js';
import { checkDelete, checkPut } from '../requests/check-request.js';
import { requireCapability } from '../requests/require-capability.js';
import { md5Etag, preconditionFailed, unquoted } from './memory-bucket.js';
import { listObjects } from './memory-listing.js';
import { checkMatch, headOf, descriptionOf } from './memory-shapes.js';
import { MemoryUploads } from './memory-uploads.js';

/**
 * An in-memory store that follows S3's rules for multipart uploads, for tests and experiments. It is strongly
 * consistent, because each request takes effect in one synchronous step.
 */
export class MemoryObjectStore extends MemoryUploads implements ObjectStore {
  put(
    object: ObjectRef,
    body: Uint8Array,
    options: PutOptions,
    call?: CallOptions,
    expiresAtMs = Infinity,
  ): Promise<PutResult> {
    const copy = Uint8Array.from(body);
    return this.effect(call, () => {
      this.refuseExpired(expiresAtMs);
      checkPut(this.capabilities, object, options);
      const bucket = this.bucket(object.bucket);
      const description = descriptionOf(options);
      const existing = bucket.objects.get(object.key);
      if (options.ifNoneMatch !== undefined && existing !== undefined) {
        throw preconditionFailed('an object with this key exists');
      }
      if (options.ifMatch !== undefined) checkMatch(existing, options.ifMatch);
      const etag = md5Etag(copy);
      bucket.write(object.key, {
        etag,
        body: copy,
        lastModifiedMs: this.clock.nowMs(),
        ...description,
        uploadId: undefined,
      });
      return { etag };
    });
  }

  get(object: ObjectRef, call?: CallOptions): Promise<ObjectBody | undefined> {
    return this.effect(call, () => {
      const stored = this.bucket(object.bucket).objects.get(object.key);
      return stored === undefined ? undefined : { ...headOf(stored), body: Uint8Array.from(stored.body) };
    });
  }

  head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined> {
    return this.effect(call, () => {
      const stored = this.bucket(object.bucket).objects.get(object.key);
      return stored === undefined ? undefined : headOf(stored);
    });
  }

  delete(
    object: ObjectRef,
    options: DeleteOptions,
    call?: CallOptions,
    expiresAtMs = Infinity,
  ): Promise<'deleted' | 'absent'> {
    return this.effect(call, () => {
      this.refuseExpired(expiresAtMs);
      checkDelete(this.capabilities, options);
      const bucket = this.bucket(object.bucket);
      if (options.ifMatch !== undefined) {
        const existing = bucket.objects.get(object.key);
        if (existing === undefined) return 'absent';
        checkMatch(existing, options.ifMatch);
      }
      return bucket.remove(object.key) ? 'deleted' : 'absent';
    });
  }

  deleteMany(bucket: string, keys: readonly string[], call?: CallOptions): Promise<DeleteManyResult> {
    return this.effect(call, () => {
      if (keys.length > 1_000) throw new StoreError('invalid', 'a batch delete accepts at most 1,000 keys');
      const state = this.bucket(bucket);
      for (const key of keys) state.remove(key);
      return { failed: [] };
    });
  }

  list(bucket: string, prefix: string, page: ListPageOptions, call?: CallOptions): Promise<ObjectPage> {
    return this.effect(call, () => listObjects(this.bucket(bucket), prefix, page));
  }

  preparePut(object: ObjectRef, options: PutOptions, expiresInSeconds: number): Promise<PreparedPut> {
    return this.effect(undefined, () => {
      requireCapability(this.capabilities, 'presign');
      checkPut(this.capabilities, object, options);
      return { object, options, expiresAtMs: this.clock.nowMs() + expiresInSeconds * 1_000 };
    });
  }

  sendPut(prepared: PreparedPut, body: Uint8Array, call?: CallOptions): Promise<PutResult> {
    return this.put(prepared.object, body, prepared.options, call, prepared.expiresAtMs);
  }

  prepareDelete(
    object: ObjectRef,
    options: DeleteOptions,
    expiresInSeconds: number,
  ): Promise<PreparedDelete> {
    return this.effect(undefined, () => {
      requireCapability(this.capabilities, 'presign');
      checkDelete(this.capabilities, options);
      return { object, options, expiresAtMs: this.clock.nowMs() + expiresInSeconds * 1_000 };
    });
  }

  sendDelete(
    { object, options, expiresAtMs }: PreparedDelete,
    call?: CallOptions,
  ): Promise<'deleted' | 'absent'> {
    return this.delete(object, options, call, expiresAtMs);
  }

  prepareDeleteMany(
    bucket: string,
    objects: readonly KeyAndEtag[],
    expiresInSeconds: number,
  ): Promise<PreparedDeleteMany> {
    return this.effect(undefined, () => {
      requireCapability(this.capabilities, 'presign');
      requireCapability(this.capabilities, 'conditionalDeleteMany');
      return { bucket, objects, expiresAtMs: this.clock.nowMs() + expiresInSeconds * 1_000 };
    });
  }

  sendDeleteMany(prepared: PreparedDeleteMany, call?: CallOptions): Promise<ReadonlySet<string>> {
    return this.effect(call, () => {
      this.refuseExpired(prepared.expiresAtMs);
      const bucket = this.bucket(prepared.bucket);
      const gone = new Set<string>();
      for (const { key, etag } of prepared.objects) {
        const existing = bucket.objects.get(key);
        if (existing !== undefined) {
          if (unquoted(existing.etag) !== unquoted(etag)) continue;
          bucket.remove(key);
        }
        gone.add(key);
      }
      return gone;
    });
  }

  /** Does nothing. There are no resources to release, and several daemons in a test may share this store. */
  close(): Promise<void> {
    return Promise.resolve();
  }

  private refuseExpired(expiresAtMs: number): void {
    if (this.clock.nowMs() > expiresAtMs) {
      throw new StoreError('access-denied', 'the signed request has expired', { status: 403 });
    }
  }
}
