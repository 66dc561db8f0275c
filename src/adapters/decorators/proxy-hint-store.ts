import { storeKey } from '../../core/text/advice.js';
import { msg, render, type Message } from '../../core/text/message.js';
import type { Logger } from '../../ports/logger.js';
import { isStoreError, StoreError, type CallOptions, type ObjectStore } from '../../ports/object-store.js';
import { InterceptedStore, type Send, type StoreRequest } from './intercepted-store.js';

/**
 * Points to the proxy in the environment if a store has never responded. Other tools use that proxy, so the
 * user has no reason to suspect it. The variable itself stays ignored, because running programs rely on a
 * direct connection.
 */
export class ProxyHintStore extends InterceptedStore {
  #hasResponded = false;
  #hasWarned = false;
  readonly #hint: Message;

  constructor(
    inner: ObjectStore,
    name: string,
    variable: string,
    private readonly logger: Logger | undefined,
  ) {
    super(inner);
    this.#hint = msg`${variable} is set but ignored: if only that proxy reaches the store, set ${storeKey('proxy.url', name)} to its address`;
  }

  protected async around<T>(_request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    try {
      const result = await send(call);
      this.#hasResponded = true;
      return result;
    } catch (error) {
      if (!isStoreError(error)) throw error;
      const { status, isUntrusted = false, isOfCredentials = false } = error.details;
      this.#hasResponded ||= status !== undefined || isUntrusted;
      if (this.#hasResponded || !error.isTransient || isOfCredentials) throw error;
      // Behind a firewall that drops packets, the retries take minutes.
      const warning = msg`The store does not respond. ${this.#hint}.`;
      if (!this.#hasWarned) this.logger?.warn(render(warning), undefined, warning);
      this.#hasWarned = true;
      throw new StoreError(error.kind, msg`${error} (${this.#hint})`, error.details);
    }
  }
}
