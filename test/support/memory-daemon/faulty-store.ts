import type { ObjectStore, StoreErrorKind } from '../../../src/ports/object-store.js';
import { StoreError } from '../../../src/ports/object-store.js';

/** The methods of the port that send a request. */
export type StoreOp = Exclude<
  keyof ObjectStore,
  | 'capabilities'
  | 'presignPart'
  | 'prepareDelete'
  | 'sendDelete'
  | 'prepareDeleteMany'
  | 'close'
  | 'lifecycle'
>;

export interface StoreCall {
  /** Counted from 1 since the last {@link FaultyStore.watch}. */
  readonly index: number;
  readonly op: StoreOp;
  /** Key of the object, or prefix of a listing. */
  readonly key: string;
}

export type When = 'before' | 'after';

/** A fault to inject into a store call. */
export type Fault =
  | { readonly fail: When; readonly kind?: StoreErrorKind }
  /** Holds the call until the promise resolves, and then continues. */
  | { readonly hold: When; readonly until: Promise<unknown> }
  /** The call never returns, as if the process had been killed. */
  | { readonly kill: When };

/** Chooses a fault for a call; `undefined` lets it pass. */
export type Faults = (call: StoreCall) => Fault | undefined;

const ops: readonly StoreOp[] = [
  'initiate',
  'uploadPart',
  'sendPart',
  'complete',
  'abort',
  'listUploads',
  'listParts',
  'put',
  'sendPut',
  'get',
  'head',
  'delete',
  'deleteMany',
  'sendDeleteMany',
  'list',
];

/** On a store without conditional DELETE the daemon calls `sendDelete`, which tests see as a `delete`. */
const alike: readonly (readonly ['sendDelete', StoreOp])[] = [['sendDelete', 'delete']];

type AnyMethod = (...args: unknown[]) => Promise<unknown>;

/**
 * Wraps a store to number its calls and inject faults. A call can fail, wait or hang, either before or after its
 * effect. The daemon gets `store`, and the test controls the faults through this object.
 */
export class FaultyStore {
  readonly store: ObjectStore;
  #calls: StoreCall[] = [];
  #faults: Faults = () => undefined;
  #inFlight = 0;
  #waiters: { readonly matches: (call: StoreCall) => boolean; readonly resolve: () => void }[] = [];

  constructor(inner: ObjectStore) {
    const methods = new Map<PropertyKey, AnyMethod>(
      [...ops.map((op) => [op, op] as const), ...alike].map(([name, op]) => [
        name,
        (...args) => this.#around(op, args, (inner[name] as AnyMethod).bind(inner)),
      ]),
    );
    this.store = new Proxy(inner, {
      get(target, name) {
        const value: unknown = methods.get(name) ?? Reflect.get(target, name, target);
        return typeof value === 'function' && !methods.has(name) ? (value.bind(target) as unknown) : value;
      },
    });
  }

  /** Calls since the last {@link watch}. */
  get calls(): readonly StoreCall[] {
    return this.#calls;
  }

  /** Sets the faults, and restarts the numbering of calls at 1. */
  watch(faults: Faults = () => undefined): void {
    this.#calls = [];
    this.#faults = faults;
  }

  /** Resolves when a matching call has been made. */
  reached(matches: (call: StoreCall) => boolean): Promise<void> {
    if (this.#calls.some(matches)) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push({ matches, resolve }));
  }

  /** Waits until the store has finished all calls. A call that a dead daemon had already sent still takes effect. */
  async quiet(): Promise<void> {
    do await new Promise((resolve) => setTimeout(resolve, 5));
    while (this.#inFlight > 0);
  }

  async #around(op: StoreOp, args: readonly unknown[], send: AnyMethod): Promise<unknown> {
    const call: StoreCall = { index: this.#calls.length + 1, op, key: keyOf(args) };
    this.#calls.push(call);
    const fault = this.#faults(call);
    this.#waiters = this.#waiters.filter(({ matches, resolve }) => {
      if (matches(call)) resolve();
      return !matches(call);
    });
    if (fault !== undefined) await strike(fault, 'before');
    this.#inFlight += 1;
    const result = await send(...args).finally(() => {
      this.#inFlight -= 1;
    });
    if (fault !== undefined) await strike(fault, 'after');
    return result;
  }
}

/** The nth call since {@link FaultyStore.watch} fails; all others pass. */
export function failNth(n: number, when: When, kind: StoreErrorKind = 'unavailable'): Faults {
  return ({ index }) => (index === n ? { fail: when, kind } : undefined);
}

/** Simulates a daemon that dies at the nth call. That call never returns, and later calls never reach the store. */
export function killAt(n: number, when: When): Faults {
  return ({ index }) => (index < n ? undefined : { kill: index === n ? when : 'before' });
}

async function strike(fault: Fault, when: When): Promise<void> {
  if ('fail' in fault) {
    if (fault.fail === when) throw new StoreError(fault.kind ?? 'unavailable', `fault ${when} the effect`);
  } else if ('hold' in fault) {
    if (fault.hold === when) await fault.until;
  } else if (fault.kill === when) {
    await new Promise(() => undefined);
  }
}

function keyOf([first, second]: readonly unknown[]): string {
  if (typeof first === 'object' && first !== null) {
    if ('key' in first) return String(first.key);
    if ('object' in first) return keyOf([first.object]);
  }
  if (Array.isArray(second)) return second.join();
  return typeof second === 'string' ? second : '';
}
