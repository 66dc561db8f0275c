import { isStoreError, type CallOptions, type ObjectStore } from '../../ports/object-store.js';
import type { Context } from '../context.js';
import type { Root } from '../records/roots.js';
import { fenceSeconds } from '../support/fenced-requests.js';
import { withMethods } from '../support/with-methods.js';

/**
 * Watches the requests with which one call changes a destination. The call reaches its stores only through
 * {@link watch}, so that no step of a publication can send a request that is overlooked.
 */
export class SentRequests {
  readonly #stores = new Map<ObjectStore, ObjectStore>();
  #inFlight = 0;
  #unansweredMs = -Infinity;

  /** @param afterSigning runs between the signing of a request and the check that allows the request. */
  constructor(
    private readonly ctx: Pick<Context, 'clock' | 'options'>,
    private readonly afterSigning: () => Promise<void>,
  ) {}

  /** True if a request is in flight, or went unanswered so recently that it may still take effect. */
  get mayLand(): boolean {
    const { clock, options } = this.ctx;
    return this.#inFlight > 0 || clock.monotonicMs() < this.#unansweredMs + options.requestBoundMs;
  }

  watch(root: Root): Root {
    const store = this.#stores.get(root.store) ?? this.#watched(root.store);
    this.#stores.set(root.store, store);
    return { ...root, store };
  }

  #watched(store: ObjectStore): ObjectStore {
    // Without presigning, a fenced request is an ordinary request with a deadline.
    const ifFenced = <T>(
      call: CallOptions | undefined,
      send: (call?: CallOptions) => Promise<T>,
    ): Promise<T> =>
      !store.capabilities.presign && call?.withinMs === fenceSeconds * 1_000
        ? this.#send(call, send)
        : send(call);
    const watched: Partial<ObjectStore> = {
      preparePut: (...request) => this.#signed(store.preparePut(...request)),
      prepareDelete: (...request) => this.#signed(store.prepareDelete(...request)),
      prepareDeleteMany: (...request) => this.#signed(store.prepareDeleteMany(...request)),
      sendPut: (prepared, body, call) => this.#send(call, (at) => store.sendPut(prepared, body, at)),
      sendDelete: (prepared, call) => this.#send(call, (at) => store.sendDelete(prepared, at)),
      sendDeleteMany: (prepared, call) => this.#send(call, (at) => store.sendDeleteMany(prepared, at)),
      complete: (upload, parts, options, call) =>
        this.#send(call, (at) => store.complete(upload, parts, options, at)),
      put: (object, body, options, call) => ifFenced(call, (at) => store.put(object, body, options, at)),
      delete: (object, options, call) => ifFenced(call, (at) => store.delete(object, options, at)),
    };
    return withMethods(store, watched);
  }

  async #signed<T>(signing: Promise<T>): Promise<T> {
    const prepared = await signing;
    await this.afterSigning();
    return prepared;
  }

  #send<T>(call: CallOptions | undefined, send: (call: CallOptions) => Promise<T>): Promise<T> {
    const onRepeat: CallOptions['onRepeat'] = (error) => {
      this.#noteFailure(error);
      call?.onRepeat?.(error);
    };
    const sent = send({ ...call, onRepeat });
    this.#inFlight++;
    sent.then(this.#ended, this.#failed);
    return sent;
  }

  readonly #ended = (): void => {
    this.#inFlight--;
  };

  readonly #failed = (error: unknown): void => {
    this.#noteFailure(error);
    this.#ended();
  };

  /** A 5xx counts as unanswered, because it may come from a gateway whose server is still working on the request. */
  #noteFailure(error: unknown): void {
    if (isStoreError(error, 'unavailable', 'timeout', 'cancelled'))
      this.#unansweredMs = this.ctx.clock.monotonicMs();
  }
}
