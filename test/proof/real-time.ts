import type { ObjectStore } from '../../src/ports/object-store.js';
import type { RawStore } from './world-store.js';

/** Counts an adapter's real requests to a fake server. Virtual time must not advance while any is in flight. */
export class RealTime {
  private count = 0;
  private readonly waiting: (() => void)[] = [];

  readonly nextResponse = (): Promise<void> | undefined =>
    this.count > 0 ? new Promise((resolve) => this.waiting.push(resolve)) : undefined;
  readonly turn = (): Promise<void> => this.counted(new Promise((resolve) => setImmediate(resolve)));

  /** Excludes a request from the count while it waits for virtual time, which otherwise could never advance. */
  async held(pause: Promise<void>): Promise<void> {
    this.release();
    await pause;
    this.count++;
  }

  /** Wraps an adapter so that its calls are counted, and adds the methods that inspect the fake server's state. */
  watched(adapter: ObjectStore, looks: Omit<RawStore, keyof ObjectStore>): RawStore {
    return new Proxy(adapter, {
      get: (target, name): unknown => {
        if (name in looks) return looks[name as keyof typeof looks];
        const value: unknown = Reflect.get(target, name, target);
        if (typeof value !== 'function') return value;
        const call = value.bind(target) as (...args: unknown[]) => Promise<unknown>;
        return (...args: unknown[]) => this.counted(call(...args));
      },
    }) as RawStore;
  }

  private release(): void {
    this.count--;
    for (const wake of this.waiting.splice(0)) wake();
  }

  private async counted<T>(work: Promise<T>): Promise<T> {
    this.count++;
    try {
      return await work;
    } finally {
      this.release();
    }
  }
}
