import type { RequestKind } from '../../src/adapters/decorators/intercepted-store.js';
import { MemoryObjectStore } from '../../src/adapters/memory/memory-object-store.js';
import type { MemoryStoreOptions } from '../../src/adapters/memory/memory-options.js';
import type { ObjectRef, ObjectStore, StoreCapabilities, UploadRef } from '../../src/ports/object-store.js';
import type { FaultMode } from './faults.js';
import { SeededRandom } from './seeded-random.js';

/**
 * A stored object as the checks see it. An unchanged object always has the same `body` array, so it can be a cache key.
 */
export interface RawObject {
  readonly body: Uint8Array;
  readonly metadata: Readonly<Record<string, string>>;
  readonly lastModifiedMs: number;
  readonly etag: string;
}

export type Snapshot = readonly (readonly [string, RawObject])[];

export interface RawUpload extends UploadRef {
  readonly state: 'open' | 'aborted';
}

/** A store whose contents the checks can also read synchronously, bypassing the engine. */
export interface RawStore extends ObjectStore {
  entries(bucket: string): Iterable<readonly [string, RawObject]>;
  peek(object: ObjectRef): RawObject | undefined;
  /** Returns every upload that a listing would show. */
  uploads(bucket: string): readonly RawUpload[];
}

/** The fault modes in which the store or the network fails a request and the daemon survives. */
export type StoreMode = Extract<FaultMode, 'lost' | 'failed' | 'outage' | 'expired' | 'gone' | 'conflict'>;

/** The object store of a simulation. */
export interface WorldStore {
  readonly raw: RawStore;
  /** The client that daemons use, if it is not `raw`. It may have different credentials. */
  readonly ofDaemons?: ObjectStore;
  /** Waits until one real request ends. Returns undefined if none is in flight, so that virtual time may advance. */
  nextResponse?(): Promise<void> | undefined;
  /** Yields, so that other simulated work can run. */
  turn(): Promise<void>;
  /**
   * Makes the store itself fail the request that `send` makes. If this is undefined, the simulated network fails it.
   */
  readonly fail?: <T>(mode: StoreMode, kind: RequestKind, send: () => Promise<T>) => Promise<T>;
}

export interface WorldStoreSettings {
  readonly bucket: string;
  readonly seed: number;
  readonly capabilities: Partial<StoreCapabilities>;
  nowMs(): number;
  /** Waits, in virtual time, for as long as a part of this upload is in flight. */
  partPause(uploadId: string): Promise<void>;
}

export type MakeWorldStore = (settings: WorldStoreSettings) => WorldStore;

/** An in-memory store that runs entirely in virtual time, so the seed determines everything that happens. */
export const memoryStore: MakeWorldStore = (settings) => inMemory(settings, {});

/** Like {@link memoryStore}, but it ranks and dates uploads by their start, as AWS does. */
export const rankingStore: MakeWorldStore = (settings) =>
  inMemory(settings, { startOrder: 'versioned', datesUploadsBy: 'initiate' });

function inMemory(
  { bucket, seed, capabilities, nowMs, partPause }: WorldStoreSettings,
  options: Partial<MemoryStoreOptions>,
): WorldStore {
  const schedule = new SeededRandom(seed ^ 0x5eed);
  const raw = new MemoryObjectStore({
    ...options,
    buckets: [bucket],
    clock: { nowMs },
    ...(capabilities.ranksUploadsByStart !== false && {
      startOrder: 'versioned',
      datesUploadsBy: 'initiate',
    }),
    capabilities: { minPartBytes: 1, ...capabilities },
    partPause: ({ uploadId }) => partPause(uploadId),
    // The seed decides which of two in-flight requests takes effect first.
    pause: async () => {
      for (let turns = schedule.below(4); turns >= 0; turns--) await Promise.resolve();
    },
  });
  return { raw, turn: () => Promise.resolve() };
}
