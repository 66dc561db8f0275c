import type { StoredObject } from '../../../src/adapters/memory/memory-bucket.js';
import { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import type { MemoryStoreOptions } from '../../../src/adapters/memory/memory-options.js';
import { headOf } from '../../../src/adapters/memory/memory-shapes.js';
import {
  StoreError,
  type CallOptions,
  type ListedVersion,
  type ObjectHead,
  type ObjectRef,
  type UploadRef,
  type VersionRange,
  type VersionRef,
} from '../../../src/ports/object-store.js';
import { bucket, smallParts } from '../../support/memory-daemon/index.js';

/** A fake of a versioned bucket. Like AWS, it dates and ranks an upload by its start. */
export class VersionedStore extends MemoryObjectStore {
  /** The versions of each key, oldest first. A version's ID is its index. */
  readonly versions = new Map<string, StoredObject[]>();
  /** The keys whose versions claim another size. A part that is copied from one holds only its range. */
  readonly claimedSizes = new Map<string, number>();

  constructor(options: Partial<MemoryStoreOptions> = {}) {
    const likeAws = { startOrder: 'versioned', datesUploadsBy: 'initiate' } as const;
    super({ buckets: [bucket], capabilities: smallParts, ...likeAws, ...options });
    const state = this.bucket(bucket);
    const write = state.write.bind(state);
    state.write = (key, object, rank) => {
      if (!key.startsWith('.')) this.versions.set(key, [...(this.versions.get(key) ?? []), object]);
      write(key, object, rank);
    };
  }

  override async head(object: ObjectRef, call?: CallOptions): Promise<ObjectHead | undefined> {
    const found = await super.head(object, call);
    return found && { ...found, isVersioned: true };
  }

  async listVersions({ key }: ObjectRef): Promise<ListedVersion[]> {
    const listed = (this.versions.get(key) ?? []).map((stored, index) => ({
      ...headOf(stored),
      sizeBytes: this.claimedSizes.get(key) ?? stored.body.length,
      key,
      versionId: String(index),
    }));
    return listed.reverse();
  }

  async headVersion(version: VersionRef): Promise<ObjectHead> {
    return headOf(this.#stored(version));
  }

  async describeVersion(): Promise<Record<string, string>> {
    return {};
  }

  async copyPart(upload: UploadRef, partNumber: number, from: VersionRange): Promise<string> {
    const claimed = this.claimedSizes.get(from.key);
    const end = Math.min(from.end, claimed ?? Infinity);
    if (claimed !== undefined && end - from.start > 5 * 2 ** 30)
      throw new StoreError('invalid', 'a part has at most 5 GiB');
    const body =
      claimed === undefined
        ? this.#stored(from).body.subarray(from.start, end)
        : Buffer.from(`${from.start}-${end} `.padEnd(smallParts.minPartBytes));
    return (await this.uploadPart(upload, partNumber, body)).etag;
  }

  #stored({ key, versionId }: VersionRef): StoredObject {
    return this.versions.get(key)![Number(versionId)]!;
  }
}
