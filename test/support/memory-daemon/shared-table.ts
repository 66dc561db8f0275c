import { expect } from 'vitest';
import type { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { StoreCall } from './faulty-store.js';
import {
  bucket,
  staging,
  startMemoryDaemon,
  type MemoryDaemon,
  type MemoryDaemonOptions,
} from './memory-daemon.js';
import { TestJob } from './test-job.js';
import type * as wire from './wire.js';

export const append = { conflictMode: 'CONFLICT_MODE_APPEND' } as const;
export const replace = { conflictMode: 'CONFLICT_MODE_REPLACE' } as const;
export const fail = { conflictMode: 'CONFLICT_MODE_FAIL' } as const;

type Matcher = (call: StoreCall) => boolean;

/** A table that several jobs write. */
export class SharedTable {
  constructor(
    private readonly memory: MemoryObjectStore,
    readonly destination: string,
    private readonly daemonOptions: MemoryDaemonOptions = {},
  ) {}

  /** Prepares a job that is ready to commit these files. By default it gets its own daemon. */
  async job(
    names: readonly string[],
    options: wire.JobOptions,
    { below, token, on }: { below?: string; token?: string; on?: MemoryDaemon } = {},
  ): Promise<ReadyJob> {
    const { memory } = this;
    const daemon = on ?? (await startMemoryDaemon({ ...this.daemonOptions, memory, completeConcurrency: 1 }));
    const destination = below === undefined ? this.destination : `${this.destination}/${below}`;
    const job = new TestJob(daemon.client, memory, { destination, ...(token && { token }) });
    await job.setup(options);
    await job.runTask(0, Object.fromEntries(names.map((name) => [name, job.token])));
    return new ReadyJob(daemon, job);
  }

  /** Returns the names of the table's data files. */
  names(): string[] {
    const prefix = this.#prefix;
    const keys = this.#keys(prefix).map((key) => key.slice(prefix.length));
    return keys.filter((key) => !/(?:^|\/)_/.test(key)).sort();
  }

  manifest(): string[] {
    const found = this.memory.peek({ bucket, key: `${this.#prefix}_symlink_format_manifest/manifest` });
    return Buffer.from(found!.body).toString().trim().split('\n');
  }

  queued(): string[] {
    return this.#keys(`${staging}/.queue/`);
  }

  get #prefix(): string {
    return `${this.destination.slice(`s3a://${bucket}/`.length)}/`;
  }

  #keys(prefix: string): string[] {
    return Array.from(this.memory.entries(bucket), ([key]) => key).filter((key) => key.startsWith(prefix));
  }
}

export class ReadyJob {
  constructor(
    readonly daemon: MemoryDaemon,
    readonly job: TestJob,
  ) {}

  /** Publishes the first file. The returned function lets the commit finish. */
  commitHalf(): Promise<() => Promise<unknown>> {
    let completes = 0;
    return this.commitUntil(({ op }) => op === 'complete' && ++completes === 2);
  }

  /** Starts the commit and holds its first matching request. The returned function lets the commit finish. */
  async commitUntil(isHeld: Matcher): Promise<() => Promise<unknown>> {
    const { reached, release } = this.hold(isHeld);
    const done = this.job.commit();
    done.catch(() => undefined);
    await reached();
    return () => {
      release();
      return done;
    };
  }

  /** Holds the daemon's next matching request. It replaces the daemon's earlier faults. */
  hold(isHeld: Matcher): { reached: () => Promise<unknown>; release: () => void } {
    let release = (): void => undefined;
    const until = new Promise<void>((resolve) => (release = resolve));
    let isReached = false;
    this.daemon.faults.watch((call) => {
      if (isReached) return undefined;
      isReached = isHeld(call);
      return isReached ? { hold: 'before', until } : undefined;
    });
    return { reached: () => this.daemon.faults.reached(() => isReached), release };
  }

  /** Starts the commit, and kills the daemon and the driver just before the first matching request. */
  async dieAt(isFatal: Matcher): Promise<void> {
    let isDead = false;
    this.daemon.faults.watch((call) => {
      isDead ||= isFatal(call);
      return isDead ? { kill: 'before' } : undefined;
    });
    this.job.commit().catch(() => undefined);
    await this.daemon.faults.reached(() => isDead);
    this.daemon.kill();
  }

  dieHalfway(): Promise<void> {
    let completes = 0;
    return this.dieAt(({ op }) => op === 'complete' && ++completes === 2);
  }

  /** Returns once the commit waits for another job. A commit that wrongly goes ahead returns too, so that its test fails. */
  commitUntilWaiting(isTooFar?: Matcher): Promise<{ readonly done: Promise<unknown> }> {
    return this.untilWaiting(this.job.commit(), isTooFar);
  }

  async untilWaiting(
    commit: Promise<unknown>,
    isTooFar: Matcher = () => false,
  ): Promise<{ readonly done: Promise<unknown> }> {
    let hasEnded = false;
    const done = commit.finally(() => (hasEnded = true));
    done.catch(() => undefined);
    const { logs, faults } = this.daemon;
    const isWaiting = (): boolean => logs.some(({ fields }) => 'waits_for' in fields);
    await expect.poll(() => hasEnded || isWaiting() || faults.calls.some(isTooFar)).toBe(true);
    return { done };
  }
}
