import { formatUri, parentKey, type StoreUri } from '../../core/uri.js';
import type { OutputKeys } from './output-keys.js';

/** The directories that must exist after the commit: the destination, those of the job's files, and their parents. */
export class OutputDirectories {
  /** Collected on first use, because most jobs on an object store never ask. */
  #uris: Promise<ReadonlySet<string>> | undefined;

  constructor(
    private readonly destination: StoreUri,
    private readonly outputs: OutputKeys,
  ) {}

  async has(directory: StoreUri): Promise<boolean> {
    return (await (this.#uris ??= this.#collect())).has(formatUri(directory));
  }

  async #collect(): Promise<ReadonlySet<string>> {
    const uris = new Set<string>();
    const add = ({ scheme, bucket, key }: StoreUri): void => {
      for (let directory = key; directory !== ''; directory = parentKey(directory)) {
        const uri = formatUri({ scheme, bucket, key: directory });
        if (uris.has(uri)) return;
        uris.add(uri);
      }
    };
    add(this.destination);
    for await (const { scheme, bucket, keys } of this.outputs.blocks())
      for (const key of keys) add({ scheme, bucket, key: parentKey(key) });
    return uris;
  }
}
