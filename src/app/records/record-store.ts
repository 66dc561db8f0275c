import { groupsOf } from '../../core/collections/groups-of.js';
import {
  isStoreError,
  lacksDeleteMany,
  StoreError,
  writeOnceOptions,
  type CallOptions,
  type ObjectHead,
  type ObjectRef,
  type ObjectStore,
  type PutOptions,
} from '../../ports/object-store.js';
import { unfenced } from '../../ports/signed-writes.js';
import { eachLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';
import { checkThenWrite, removeUnchanged } from './remove-unchanged.js';
import type { Root } from './roots.js';

/** A record with the ETag that a conditional overwrite needs. */
export interface Stored<T> {
  readonly value: T;
  readonly etag: string;
}

/**
 * The result of a write-once PUT. `created` means that the store holds this call's content, possibly from an
 * earlier try. `exists` means that another writer's content was there first.
 */
export interface Creation<T> extends Stored<T> {
  readonly status: 'created' | 'exists';
}

/**
 * Bounds the retries. A store on which every PUT finds the key and every GET misses it violates the
 * ObjectStore contract.
 */
const maxTries = 10;
const batchSize = 1_000;

/**
 * Reads and writes small records that several daemons share. If a write fails ambiguously, it reads the
 * record back to find out whether the write took effect.
 */
export class RecordStore {
  private readonly store: ObjectStore;
  private readonly bucket: string;

  constructor(private readonly root: Root) {
    this.store = unfenced(root.store);
    this.bucket = root.staging.bucket;
  }

  put(key: string, body: Uint8Array, options: PutOptions = {}, call?: CallOptions): Promise<unknown> {
    return this.store.put({ bucket: this.bucket, key }, body, options, call);
  }

  delete(key: string): Promise<unknown> {
    return this.store.delete({ bucket: this.bucket, key }, {});
  }

  deleteUnchanged(key: string, etag: string, call?: CallOptions): Promise<boolean> {
    return removeUnchanged(this.store, { bucket: this.bucket, key }, etag, call);
  }

  /**
   * Deletes records in batches, ignoring missing ones. If the bucket has no batch delete, such as an OSS
   * bucket with a hierarchical namespace, it deletes them one by one. Only one batch is in flight, because S3
   * counts each key against the write rate that running jobs need in the staging root.
   *
   * @returns the store's error messages for the records that were not deleted.
   */
  async deleteAll(keys: Iterable<string>, concurrency: number): Promise<readonly string[]> {
    const failures: string[] = [];
    let hasBatches = true;
    for (const batch of groupsOf(keys, batchSize)) {
      if (hasBatches) {
        const result = await this.store.deleteMany(this.bucket, batch).catch(ignoring(...lacksDeleteMany));
        for (const { message } of result?.failed ?? []) failures.push(message);
        hasBatches = result !== undefined;
      }
      if (!hasBatches) await eachLimit(batch, concurrency, (key) => this.delete(key));
    }
    return failures;
  }

  /** When the record was last written, by the store's clock in ms since the epoch. */
  async writtenMs(key: string): Promise<number | undefined> {
    return (await this.store.head({ bucket: this.bucket, key }))?.lastModifiedMs;
  }

  async read<T>(
    key: string,
    decode: (body: Uint8Array, where: string) => T,
    call?: CallOptions,
  ): Promise<Stored<T> | undefined> {
    const found = await this.store.get({ bucket: this.bucket, key }, call);
    this.#noteVersioning(found);
    return found === undefined ? undefined : { value: decode(found.body, key), etag: found.etag };
  }

  /**
   * Writes a record only if its key does not exist, and returns the stored content. The first writer wins.
   */
  async createOnce<T>(
    key: string,
    value: T,
    encode: (value: T) => Uint8Array,
    decode: (body: Uint8Array, where: string) => T,
    call?: CallOptions,
  ): Promise<Creation<T>> {
    const body = encode(value);
    const { lacksConditionalPut = false } = this.root;
    const options = lacksConditionalPut ? {} : writeOnceOptions;
    const object = { bucket: this.bucket, key };
    for (let tries = 1; ; tries++) {
      try {
        if (lacksConditionalPut && (await this.store.head(object, call)) !== undefined)
          throw new StoreError('precondition-failed', `${key} already exists`);
        const { etag, hasVersionId } = await this.store.put(object, body, options, call);
        if (hasVersionId) await this.#confirmVersioning(object, call);
        return { status: 'created', value, etag };
      } catch (error) {
        if (!isStoreError(error, 'precondition-failed', 'conflict') || tries === maxTries) throw error;
      }
      // An earlier try may have succeeded and lost its response. Identical bytes therefore count as this
      // call's write.
      const found = await this.store.get(object, call);
      // Either the 409 came from a concurrent write that then failed, or `gc` has just deleted the record.
      // Try again.
      if (found === undefined) continue;
      this.#noteVersioning(found);
      const same = Buffer.compare(found.body, body) === 0;
      return {
        status: same ? 'created' : 'exists',
        value: same ? value : decode(found.body, key),
        etag: found.etag,
      };
    }
  }

  #noteVersioning(found: ObjectHead | undefined): void {
    if (found?.isVersioned && this.root.stagingBucket) this.root.stagingBucket.isVersioned = true;
  }

  /** Only a read proves that the bucket is versioned. If that fails, the safe answer is that it is. */
  async #confirmVersioning(object: ObjectRef, call?: CallOptions): Promise<void> {
    const { stagingBucket } = this.root;
    if (stagingBucket === undefined || stagingBucket.isVersioned !== undefined) return;
    const head = await this.store.head(object, call).catch(() => undefined);
    stagingBucket.isVersioned ||= head === undefined || head.isVersioned === true;
  }

  /** Overwrites a record if it still has that ETag. Returns false if it has changed or was deleted. */
  async replace(key: string, body: Uint8Array, etag: string, call: CallOptions = {}): Promise<boolean> {
    if (!this.store.capabilities.conditionalOverwrite) return this.#checkThenReplace(key, body, etag);
    const object = { bucket: this.bucket, key };
    for (let tries = 1; ; tries++) {
      try {
        await this.store.put(object, body, { ifMatch: etag }, call);
        return true;
      } catch (error) {
        if (isStoreError(error, 'not-found')) return false;
        const isRefused = isStoreError(error, 'precondition-failed');
        if (!isRefused && (!isStoreError(error, 'conflict') || tries === maxTries)) throw error;
        const found = await this.store.get(object);
        if (found === undefined) return false;
        if (Buffer.compare(found.body, body) === 0) return true;
        // If the ETag is unchanged after a 409, the concurrent write failed too, so the loop tries again.
        if (isRefused || found.etag !== etag) return false;
      }
    }
  }

  /**
   * The fallback for stores without conditional overwrites: read, compare the ETag, then PUT. Another writer
   * may overwrite the record between the read and the PUT. That is harmless, because the record was created
   * once and all writers replace it with the same content. A PUT that arrives much later is rejected, because
   * its signature expires.
   */
  async #checkThenReplace(key: string, body: Uint8Array, etag: string): Promise<boolean> {
    const object = { bucket: this.bucket, key };
    let isAlreadyWritten = false;
    const check = async (): Promise<boolean> => {
      const found = await this.store.get(object);
      isAlreadyWritten = found !== undefined && Buffer.compare(found.body, body) === 0;
      return !isAlreadyWritten && found?.etag === etag;
    };
    return (await checkThenWrite(this.store, check, { put: object, body, options: {} })) || isAlreadyWritten;
  }
}
