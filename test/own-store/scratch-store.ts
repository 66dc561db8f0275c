import { rm } from 'node:fs/promises';
import {
  InterceptedStore,
  type Send,
  type StoreRequest,
} from '../../src/adapters/decorators/intercepted-store.js';
import { listAll } from '../../src/app/support/list-all.js';
import { eachLimit } from '../../src/app/support/map-limit.js';
import { formatUri, isKeyWithin, parentKey, type StoreUri } from '../../src/core/uri.js';
import {
  isStoreError,
  type CallOptions,
  type InitiateOptions,
  type ObjectRef,
  type ObjectStore,
  type UploadRef,
} from '../../src/ports/object-store.js';

const concurrency = 16;

/** A user's store, confined to one new directory. It rejects requests for other keys and can remove all that was written. */
export class ScratchStore extends InterceptedStore {
  /** Not every store can list open uploads, and Azure's listings leave out directories. */
  readonly #uploads: UploadRef[] = [];
  readonly #written = new Set<string>();

  constructor(
    inner: ObjectStore,
    private readonly directory: StoreUri,
  ) {
    super(inner);
  }

  protected around<T>({ kind, at }: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    if (at !== undefined && kind !== 'delete_many') {
      if (!this.#holds(at))
        return Promise.reject(new Error(`the suite left its directory: ${at.bucket}/${at.key}`));
      if (kind === 'put') this.#written.add(at.key);
    }
    return send(call);
  }

  override async initiate(object: ObjectRef, options: InitiateOptions, call?: CallOptions): Promise<string> {
    const uploadId = await super.initiate(object, options, call);
    this.#uploads.push({ ...object, uploadId });
    this.#written.add(object.key);
    return uploadId;
  }

  /** The suite closes its store before it asks for the cleanup, which still needs the connection. */
  override close(): Promise<void> {
    return Promise.resolve();
  }

  /** Removes everything that the suite wrote. `internal` lists directories that the adapter itself has written to. */
  async removeDirectory(internal: readonly string[]): Promise<void> {
    const { scheme, bucket, key: top } = this.directory;
    if (scheme === 'file') return rm(`/${top}`, { recursive: true, force: true });
    await eachLimit(this.#uploads, concurrency, (upload) => this.inner.abort(upload).catch(unlessGone));
    const listed: string[] = [];
    for await (const { key } of listAll(this.inner, bucket, `${top}/`, { directories: true }))
      listed.push(key);
    await this.#delete(listed);

    const names = new Set<string>();
    for (const written of [...this.#written, ...internal])
      for (let key = written.replace(/\/$/, ''); isKeyWithin(top, key); key = parentKey(key)) names.add(key);
    // On Azure, directories and uncommitted blocks are deleted like blobs, by their names. The parent of `a//b` has
    // the name `a/`. It needs a second slash, because the adapter takes the key `a/` for the directory `a`.
    if (scheme === 'abfss') await this.#delete([...names].map((name) => name.replace(/\/$/, '//')));
    // An S3 gateway on a file system may keep empty directories, which show only as common prefixes.
    else if ((await this.inner.list(bucket, top, { delimiter: '/' })).prefixes.length > 0)
      await this.#delete([...names].map((name) => `${name}/`));
    for await (const { key } of listAll(this.inner, bucket, `${top}/`))
      throw new Error(`could not delete ${key}: remove ${formatUri(this.directory)} yourself`);
  }

  async #delete(keys: readonly string[]): Promise<void> {
    const { bucket } = this.directory;
    for (const level of deepestFirst(keys))
      await eachLimit(level, concurrency, (key) => this.inner.delete({ bucket, key }, {}).catch(unlessGone));
  }

  #holds({ bucket, key }: ObjectRef): boolean {
    return bucket === this.directory.bucket && key.startsWith(`${this.directory.key}/`);
  }
}

function deepestFirst(keys: readonly string[]): string[][] {
  const levels: (string[] | undefined)[] = [];
  for (const key of keys) (levels[key.replace(/\/$/, '').split('/').length] ??= []).push(key);
  return levels.filter((level) => level !== undefined).reverse();
}

/**
 * Ignores errors for missing keys and for names that the store rejects. The final listing detects any real leftovers.
 */
function unlessGone(error: unknown): void {
  if (!isStoreError(error, 'not-found', 'invalid', 'key-too-long')) throw error;
}
