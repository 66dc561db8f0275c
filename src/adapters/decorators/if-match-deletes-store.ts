import { groupsOf } from '../../core/collections/groups-of.js';
import {
  isStoreError,
  type CallOptions,
  type DeleteManyResult,
  type DeleteOptions,
  type ObjectRef,
} from '../../ports/object-store.js';
import { InterceptedStore, type Send, type StoreRequest } from './intercepted-store.js';

const deletionsAtOnce = 16;

/**
 * A bucket policy on S3 may require If-Match on every delete. Probes and job state are deleted without a
 * condition, so a denied delete is repeated with the object's current ETag.
 */
export class IfMatchDeletesStore extends InterceptedStore {
  protected around<T>(_request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    return send(call);
  }

  override async delete(
    object: ObjectRef,
    options: DeleteOptions,
    call?: CallOptions,
  ): Promise<'deleted' | 'absent'> {
    try {
      return await this.inner.delete(object, options, call);
    } catch (error) {
      const result =
        options.ifMatch === undefined && isDenied(error) && (await this.#deleteCurrent(object, call));
      if (result === false) throw error;
      return result;
    }
  }

  /** AWS reports a denial for each key, and other servers deny the whole batch. */
  override async deleteMany(
    bucket: string,
    keys: readonly string[],
    call?: CallOptions,
  ): Promise<DeleteManyResult> {
    const sent = this.inner.deleteMany(bucket, keys, call);
    const failed = await sent.then(
      (result) => result.failed.map(({ key }) => key),
      (error: unknown) => (isDenied(error) ? keys : []),
    );
    // One key goes first, because the usual cause is that the caller may not delete at all.
    for (const group of [failed.slice(0, 1), ...groupsOf(failed.slice(1), deletionsAtOnce)]) {
      const results = await Promise.all(group.map((key) => this.#deleteCurrent({ bucket, key }, call)));
      if (results.includes(false)) return sent;
    }
    return failed.length === 0 ? sent : { failed: [] };
  }

  /** Returns false if the store has refused that too. */
  async #deleteCurrent(object: ObjectRef, call?: CallOptions): Promise<'deleted' | 'absent' | false> {
    try {
      const found = await this.inner.head(object, call);
      // A missing object is deleted too, because callers test their permission in that way.
      return await this.inner.delete(object, { ifMatch: found?.etag ?? '"0"' }, call);
    } catch (error) {
      if (!isStoreError(error) || !error.isAnswer) throw error;
      return error.kind === 'not-found' && 'absent';
    }
  }
}

function isDenied(error: unknown): boolean {
  return isStoreError(error, 'access-denied') && error.details.deniedByPolicy !== undefined;
}
