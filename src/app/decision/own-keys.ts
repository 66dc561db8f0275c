import type { StoreUri } from '../../core/uri.js';
import { compareUtf8 } from '../../core/text/utf8.js';
import type { OutputKeys } from './output-keys.js';
import type { SortedKeys } from './sorted-keys.js';

/**
 * Tests whether a key is one of the job's final keys. It keeps a cursor into the sorted keys, so lookups in listing
 * order cost one pass in total.
 */
export class OwnKeys {
  readonly #buckets: readonly { scheme: string; bucket: string; walk: Walk }[];

  constructor({ buckets }: OutputKeys) {
    this.#buckets = buckets.map(({ scheme, bucket, keys }) => ({ scheme, bucket, walk: new Walk(keys) }));
  }

  async has({ scheme, bucket, key }: StoreUri): Promise<boolean> {
    // Two stores may have buckets with the same name.
    for (const each of this.#buckets)
      if (each.scheme === scheme && each.bucket === bucket && (await each.walk.has(key))) return true;
    return false;
  }
}

class Walk {
  #blocks: AsyncIterator<readonly string[]> | undefined;
  #block: readonly string[] = [];
  #at = 0;
  #last = '';

  constructor(private readonly keys: Pick<SortedKeys, 'blocks'>) {}

  async has(key: string): Promise<boolean> {
    if (this.#blocks === undefined || compareUtf8(key, this.#last) < 0) {
      this.#blocks = this.keys.blocks()[Symbol.asyncIterator]();
      this.#block = [];
      this.#at = 0;
    }
    this.#last = key;
    for (;;) {
      for (let own = this.#block[this.#at]; own !== undefined; own = this.#block[++this.#at]) {
        const order = compareUtf8(own, key);
        if (order >= 0) return order === 0;
      }
      const next = await this.#blocks.next();
      if (next.done === true) return false;
      this.#block = next.value;
      this.#at = 0;
    }
  }
}
