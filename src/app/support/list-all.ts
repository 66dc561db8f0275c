import { pushAll } from '../../core/collections/push-all.js';
import type { CallOptions, ListedObject, ListPageOptions } from '../../ports/object-store.js';
import type { FencedStore } from '../../ports/signed-writes.js';

/** Every object under a prefix, page by page, in key order. */
export async function* listAll(
  store: FencedStore,
  bucket: string,
  prefix: string,
  how: Pick<ListPageOptions, 'delimiter' | 'directories' | 'etagsOptional'> = {},
  call?: CallOptions,
): AsyncGenerator<ListedObject> {
  let continuation: string | undefined;
  do {
    const options = { ...how, ...(continuation === undefined ? {} : { continuation }) };
    const page = await store.list(bucket, prefix, options, call);
    yield* page.objects;
    continuation = page.next;
  } while (continuation !== undefined);
}

/** Lists the subdirectories of a prefix that ends in `/`. Each result keeps its trailing slash. */
export async function listPrefixes(store: FencedStore, bucket: string, prefix: string): Promise<string[]> {
  const found: string[] = [];
  let continuation: string | undefined;
  do {
    const page = await store.list(
      bucket,
      prefix,
      continuation === undefined ? { delimiter: '/' } : { delimiter: '/', continuation },
    );
    pushAll(found, page.prefixes);
    continuation = page.next;
  } while (continuation !== undefined);
  return found;
}
