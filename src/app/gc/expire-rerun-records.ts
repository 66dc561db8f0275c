import { isRerunRecord, rerunRecordLifeMs } from '../../core/layout/rerun-layout.js';
import type { ListedObject } from '../../ports/object-store.js';
import type { PublicationContext } from '../publication/context.js';
import { RecordStore } from '../records/record-store.js';
import type { Root } from '../records/roots.js';
import { eachLimit } from '../support/map-limit.js';

/** Picks the old receipts and notes from gc's listing of a staging root, and deletes them. */
export class ExpiredRerunRecords {
  readonly #keys: string[] = [];
  readonly #notAfterMs: number;

  /** @param nowMs the store's time */
  constructor(
    private readonly root: Root,
    nowMs: number,
  ) {
    this.#notAfterMs = nowMs - rerunRecordLifeMs;
  }

  consider({ key, lastModifiedMs }: ListedObject): void {
    if (lastModifiedMs <= this.#notAfterMs && isRerunRecord(this.root.staging.key, key)) this.#keys.push(key);
  }

  async remove(ctx: PublicationContext): Promise<void> {
    const { store, staging } = this.root;
    await eachLimit(this.#keys, ctx.options.recordConcurrency, async (key) => {
      // Another gc may have deleted the receipt since the listing, and a new job may have used the key.
      const object = { bucket: staging.bucket, key };
      const found = await store.head(object);
      if (found !== undefined && found.lastModifiedMs <= this.#notAfterMs)
        await new RecordStore(this.root).deleteUnchanged(object.key, found.etag);
    });
  }
}
