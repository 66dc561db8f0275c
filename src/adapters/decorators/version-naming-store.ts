import { oldVersionsAdvice } from '../../core/layout/old-versions.js';
import type { Logger } from '../../ports/logger.js';
import type { CallOptions, ObjectHead, ObjectRef, ObjectStore } from '../../ports/object-store.js';
import { InterceptedStore, type Send, type StoreRequest } from './intercepted-store.js';

/**
 * Names the lifecycle rule that a staging root lacks, once a response shows that its bucket is versioned. In
 * any other bucket that costs no request.
 */
export class VersionNamingStore extends InterceptedStore {
  #hasLooked = false;

  constructor(
    inner: ObjectStore,
    private readonly staging: ObjectRef,
    private readonly logger: Logger,
  ) {
    super(inner);
  }

  protected async around<T>({ kind, at }: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    const result = await send(call);
    const isRead = (kind === 'get' || kind === 'head') && at?.bucket === this.staging.bucket;
    if (isRead && !this.#hasLooked && (result as ObjectHead | undefined)?.isVersioned === true) {
      this.#hasLooked = true;
      void this.#nameRule();
    }
    return result;
  }

  async #nameRule(): Promise<void> {
    const rules = await this.inner.lifecycle(this.staging.bucket).catch(() => undefined);
    const why = oldVersionsAdvice(this.staging, rules);
    // Nobody could silence a warning about rules that the daemon may not read.
    const level = rules === undefined ? 'info' : 'warn';
    if (why !== undefined) this.logger[level]('staging root needs attention', { why });
  }
}
