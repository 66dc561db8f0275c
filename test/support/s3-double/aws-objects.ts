import { pageSize } from '../../../src/adapters/memory/memory-listing.js';
import type { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { decodeContinuation, encodeContinuation } from '../../../src/adapters/requests/continuation.js';
import { compareUtf8 } from '../../../src/core/text/utf8.js';
import type {
  DeleteOptions,
  ListPageOptions,
  ObjectPage,
  ObjectRef,
} from '../../../src/ports/object-store.js';
import { authorize, isVersioned, Refusal, toDelete, type AwsSettings } from '../aws-rules/index.js';

/** Deletes and lists the objects of a memory store as AWS does, with a policy and with delete markers. */
export class AwsObjects {
  readonly #deleted = new Map<string, Set<string>>();

  constructor(
    private readonly memory: MemoryObjectStore,
    private readonly settings: AwsSettings,
  ) {}

  /** The keys whose current version is a delete marker. */
  deleteMarkers(bucket: string): string[] {
    return [...(this.#deleted.get(bucket) ?? [])].filter(
      (key) => this.memory.peek({ bucket, key }) === undefined,
    );
  }

  async delete(object: ObjectRef, options: DeleteOptions): Promise<'deleted' | 'absent'> {
    const { bucket, key } = object;
    authorize(this.settings.policy, toDelete(bucket, key, options.ifMatch));
    const result = await this.memory.delete(object, options);
    // ministackorg/ministack#1458 tried this on AWS. For an entry of a batch, it is inferred from that.
    if (result === 'absent' && options.ifMatch !== undefined) throw new Refusal(404, 'NoSuchKey');
    if (isVersioned(this.settings))
      this.#deleted.set(bucket, (this.#deleted.get(bucket) ?? new Set<string>()).add(key));
    return result;
  }

  /**
   * A page may be short or empty and still be truncated (API_ListObjectsV2: "might contain fewer keys"). Here, each
   * delete marker takes the place of an entry.
   */
  async list(bucket: string, prefix: string, options: ListPageOptions): Promise<ObjectPage> {
    const page = await this.memory.list(bucket, prefix, options);
    const { continuation, startAfter, delimiter, maxKeys } = options;
    const after = (continuation === undefined ? startAfter : decodeContinuation(continuation)[0]) ?? '';
    const markers = this.deleteMarkers(bucket)
      .filter((key) => key.startsWith(prefix) && compareUtf8(key, after) > 0)
      .filter((key) => delimiter === undefined || !key.includes(delimiter, prefix.length));
    const names = [...page.objects.map(({ key }) => key), ...page.prefixes, ...markers];
    if (names.length <= pageSize(maxKeys)) return page;
    const last = names.sort(compareUtf8)[pageSize(maxKeys) - 1]!;
    return {
      objects: page.objects.filter(({ key }) => compareUtf8(key, last) <= 0),
      prefixes: page.prefixes.filter((name) => compareUtf8(name, last) <= 0),
      next: encodeContinuation([last]),
    };
  }
}
