import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { MEMORY_CAPABILITIES } from '../../src/adapters/memory/memory-options.js';
import { StoreError, type ObjectStore, type StoreErrorKind } from '../../src/ports/object-store.js';

interface Reply {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: { readonly kind: StoreErrorKind; readonly message: string };
}

/**
 * Starts an in-memory store in a separate process, so that the heap limit and the measurements cover only the
 * engine.
 */
export function startRemoteStore(buckets: readonly string[]): {
  store: ObjectStore;
  /** The number of calls sent so far. */
  sent(): number;
  /** Resolves when this many further Completes have succeeded. */
  completes(count: number): Promise<void>;
  stop(): Promise<void>;
} {
  const child = fork(fileURLToPath(new URL('./store-process.ts', import.meta.url)), buckets, {
    execArgv: ['--max-old-space-size=4096', '--import', 'tsx'],
    serialization: 'advanced',
  });
  const waiting = new Map<number, { resolve(value: unknown): void; reject(error: unknown): void }>();
  let nextId = 0;
  child.on('message', ({ id, value, error }: Reply) => {
    const call = waiting.get(id);
    waiting.delete(id);
    if (error === undefined) call?.resolve(value);
    else call?.reject(new StoreError(error.kind, error.message));
  });
  const send = (name: string, args: readonly unknown[]): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const id = nextId++;
      waiting.set(id, { resolve, reject });
      child.send({ id, name, args: args.map(withoutFunctions) });
    });
  const capabilities = { ...MEMORY_CAPABILITIES, minPartBytes: 1 };
  let onComplete: (() => void) | undefined;
  const store = new Proxy({} as ObjectStore, {
    get: (_, name) => {
      if (name === 'capabilities') return capabilities;
      return async (...args: unknown[]) => {
        const value = await send(String(name), args);
        if (name === 'complete') onComplete?.();
        return value;
      };
    },
  });
  const completes = (count: number): Promise<void> =>
    new Promise((resolve) => {
      let left = count;
      onComplete = () => {
        if (--left === 0) resolve();
      };
    });
  const stop = async (): Promise<void> => {
    const gone = once(child, 'exit');
    child.kill();
    await gone;
  };
  return { store, sent: () => nextId, completes, stop };
}

/**
 * Removes callbacks from call options. Functions cannot be sent to another process, and only decorators use
 * them.
 */
function withoutFunctions(arg: unknown): unknown {
  return arg !== null && typeof arg === 'object' && 'onRepeat' in arg ? { ...arg, onRepeat: undefined } : arg;
}
