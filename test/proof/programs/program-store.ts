import {
  InterceptedStore,
  type Send,
  type StoreRequest,
} from '../../../src/adapters/decorators/intercepted-store.js';
import { appliedProtection, type StoreProtection } from '../../../src/core/job/protection.js';
import {
  StoreError,
  type CallOptions,
  type DeleteManyResult,
  type InitiateOptions,
  type ObjectRef,
  type PreparedDeleteMany,
  type PreparedPut,
  type PutOptions,
  type PutResult,
} from '../../../src/ports/object-store.js';
import { isRead } from '../faults.js';
import { stagingKey } from '../world.js';
import type { SharedBucket } from './shared-bucket.js';

export interface Access {
  /** The directory of the program's own table. */
  readonly table: string;
  /** The store denies all writes to other tables. */
  readonly onlyReadsOthers?: boolean;
  readonly protection?: StoreProtection;
  /** How long a request takes. By default it takes no time. */
  readonly delayMs?: (request: StoreRequest) => number;
}

/** The store as one process sees it, with its rights, its configured protection and its death. */
export class ProgramStore extends InterceptedStore {
  /** The requests that were meant to create, replace or delete an object of another table. */
  readonly foreignWrites: string[] = [];
  /** The process dies before it changes one more object of its table than this. */
  writesLeft = Infinity;
  isDead = false;
  onDeath = (): void => undefined;

  constructor(
    private readonly lake: SharedBucket,
    private readonly access: Access,
  ) {
    super(lake.memory);
  }

  override initiate(object: ObjectRef, options: InitiateOptions, call?: CallOptions): Promise<string> {
    return super.initiate(object, this.#protect(options), call);
  }

  override put(
    object: ObjectRef,
    body: Uint8Array,
    options: PutOptions,
    call?: CallOptions,
  ): Promise<PutResult> {
    return super.put(object, body, this.#protect(options), call);
  }

  override preparePut(object: ObjectRef, options: PutOptions, seconds: number): Promise<PreparedPut> {
    return super.preparePut(object, this.#protect(options), seconds);
  }

  override deleteMany(
    bucket: string,
    keys: readonly string[],
    call: CallOptions = {},
  ): Promise<DeleteManyResult> {
    return this.#batch({ bucket, key: keys[0] ?? '' }, call, () => this.inner.deleteMany(bucket, keys, call));
  }

  override sendDeleteMany(
    prepared: PreparedDeleteMany,
    call: CallOptions = {},
  ): Promise<ReadonlySet<string>> {
    const at = { bucket: prepared.bucket, key: prepared.objects[0]?.key ?? '' };
    return this.#batch(at, call, () => this.inner.sendDeleteMany(prepared, call));
  }

  protected async around<T>(request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    const { table, onlyReadsOthers = false, delayMs } = this.access;
    const { kind, at: { key = '' } = {} } = request;
    const isOutput = !isRead(kind) && !key.startsWith(`${stagingKey}/`);
    const isForeign = isOutput && !key.startsWith(`${table}/`);
    const isVisible = isOutput && !['initiate', 'part', 'abort'].includes(kind);
    if (isVisible && !isForeign && this.writesLeft-- <= 0) this.die();
    await this.#unlessDead();
    if (isForeign && isVisible) this.foreignWrites.push(`${kind} ${key}`);
    if (delayMs !== undefined) await this.lake.pass(delayMs(request));
    try {
      if (isForeign && onlyReadsOthers)
        throw new StoreError('access-denied', 'Access Denied', { status: 403 });
      return await send(call);
    } finally {
      await this.#unlessDead();
    }
  }

  die(): void {
    this.isDead = true;
    this.onDeath();
  }

  #batch<T>(at: ObjectRef, call: CallOptions, send: Send<T>): Promise<T> {
    return this.around({ kind: 'delete_many', at, bodyBytes: 0, isPrepared: false }, call, send);
  }

  /** Never settles in a dead process, so that none of its `catch` or `finally` blocks runs. */
  #unlessDead(): Promise<void> {
    return this.isDead ? new Promise(() => undefined) : Promise.resolve();
  }

  /** The memory store keeps the attributes of each object, so they show the protection that an adapter would send. */
  #protect<Options extends InitiateOptions>(options: Options): Options {
    const protection = appliedProtection(options.attributes?.protection, this.access.protection ?? {});
    return { ...options, attributes: { ...options.attributes, protection } };
  }
}
