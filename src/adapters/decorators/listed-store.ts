import { historyDirectory } from '../../core/layout/staging-layout.js';
import type {
  CallOptions,
  ListedObject,
  ListPageOptions,
  ObjectBody,
  ObjectPage,
  ObjectRef,
  ObjectStore,
} from '../../ports/object-store.js';
import { InterceptedStore, type Send, type StoreRequest } from './intercepted-store.js';

/** Maps the name of each folder directly below a prefix to the objects in that folder. */
export type Folders = ReadonlyMap<string, readonly ListedObject[]>;

/**
 * If folders average more objects than this, one of them may be so large that listing each folder separately
 * is cheaper.
 */
const usualObjects = 16;
const freeObjects = 10_000;

/**
 * A snapshot of one recursive listing, for reading many small folders cheaply. Listings of those folders are
 * served from the snapshot, and a GET of a key that was not listed sends no request. Objects written after
 * the snapshot are not visible.
 */
export class ListedStore extends InterceptedStore {
  private constructor(
    inner: ObjectStore,
    private readonly bucket: string,
    /** The prefix, including its trailing `/`. */
    private readonly prefix: string,
    private readonly folders: Folders,
    readonly isWhole: boolean,
  ) {
    super(inner);
  }

  /**
   * Takes the snapshot. If the listing was complete, `choose` selects the folders to keep, and their order.
   */
  static async of(
    inner: ObjectStore,
    bucket: string,
    prefix: string,
    choose: (folders: Folders) => Folders,
  ): Promise<ListedStore> {
    const folders = new Map<string, ListedObject[]>();
    let last: string | undefined;
    let count = 0;
    let continuation: string | undefined;
    let names: readonly string[] | undefined;
    do {
      const page = await inner.list(bucket, prefix, continuation === undefined ? {} : { continuation });
      for (const object of page.objects) {
        const [name = '', ...rest] = object.key.slice(prefix.length).split('/');
        if (name === historyDirectory) count--;
        if (rest.length === 0 || name === historyDirectory) continue;
        last = name;
        const folder = folders.get(name);
        if (folder === undefined) folders.set(name, [object]);
        else folder.push(object);
      }
      count += page.objects.length;
      continuation = page.next;
      // The history can be many pages long. It sorts last, but not every store sorts its listings.
      if (
        continuation !== undefined &&
        page.objects.at(-1)?.key.startsWith(`${prefix}${historyDirectory}/`)
      ) {
        names ??= await folderNames(inner, bucket, prefix);
        if (names.every((name) => name === historyDirectory || folders.has(name))) continuation = undefined;
      }
    } while (continuation !== undefined && count < freeObjects + usualObjects * folders.size);
    const isWhole = continuation === undefined;
    // The listing may have stopped in the middle of the last folder, so drop that folder.
    if (!isWhole && last !== undefined) folders.delete(last);
    return new ListedStore(inner, bucket, prefix, isWhole ? choose(folders) : folders, isWhole);
  }

  override async list(
    bucket: string,
    prefix: string,
    page: ListPageOptions,
    call?: CallOptions,
  ): Promise<ObjectPage> {
    const isCovered = bucket === this.bucket && page.delimiter === '/' && page.startAfter === undefined;
    if (isCovered && this.isWhole && prefix === this.prefix) {
      return { objects: [], prefixes: [...this.folders.keys()].map((name) => `${prefix}${name}/`) };
    }
    const name = prefix.slice(this.prefix.length, -1);
    const folder = isCovered && prefix === `${this.prefix}${name}/` ? this.folders.get(name) : undefined;
    if (folder === undefined) return super.list(bucket, prefix, page, call);
    const depth = prefix.length;
    const isDirect = ({ key }: ListedObject): boolean => !key.includes('/', depth);
    const below = folder.filter((object) => !isDirect(object));
    const prefixes = new Set(below.map(({ key }) => key.slice(0, key.indexOf('/', depth) + 1)));
    return { objects: folder.filter(isDirect), prefixes: [...prefixes] };
  }

  override async get(object: ObjectRef, call?: CallOptions): Promise<ObjectBody | undefined> {
    const { bucket, key } = object;
    const isBelow = bucket === this.bucket && key.startsWith(this.prefix);
    const [name = ''] = isBelow ? key.slice(this.prefix.length).split('/') : [];
    const folder = this.folders.get(name);
    if (folder !== undefined && !folder.some((listed) => listed.key === key)) return undefined;
    return super.get(object, call);
  }

  protected around<T>(_request: StoreRequest, call: CallOptions, send: Send<T>): Promise<T> {
    return send(call);
  }
}

async function folderNames(store: ObjectStore, bucket: string, prefix: string): Promise<string[]> {
  const names: string[] = [];
  let continuation: string | undefined;
  do {
    const page = await store.list(bucket, prefix, { delimiter: '/', ...(continuation && { continuation }) });
    for (const folder of page.prefixes) names.push(folder.slice(prefix.length, -1));
    continuation = page.next;
  } while (continuation !== undefined);
  return names;
}
