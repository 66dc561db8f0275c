import { directoriesAbove } from '../../core/destination/directories.js';
import { formatUri, type StoreUri } from '../../core/uri.js';
import { isStoreError, type ObjectRef } from '../../ports/object-store.js';
import type { Root } from '../records/roots.js';
import type { DirectoriesContext } from './context.js';

/** Whether the URI is on a disk or in a hierarchical namespace. docs/reference/stores.md has their rules. */
export async function hasRealDirectories(ctx: DirectoriesContext, uri: StoreUri): Promise<boolean> {
  const root = ctx.roots.rootOf(uri);
  return root !== undefined && bucketHasRealDirectories(ctx, root, root.uri);
}

/** Asks the store at most once per bucket. */
export async function bucketHasRealDirectories(
  { logger, bucketLayouts }: DirectoriesContext,
  { store, storeName }: Root,
  place: ObjectRef,
): Promise<boolean> {
  const { realDirectories } = store.capabilities;
  if (realDirectories !== 'by-bucket' || store.hasRealDirectories === undefined)
    return realDirectories === 'always';
  const { bucket } = place;
  const name = `${storeName} ${bucket}`;
  const layout =
    bucketLayouts.get(name) ??
    store.hasRealDirectories(place).catch((error: unknown) => {
      if (isStoreError(error, 'access-denied')) {
        logger.warn('may not read the bucket’s directories, so jobs can leave empty ones', {
          bucket,
          error: error.message,
        });
        return false;
      }
      bucketLayouts.delete(name);
      throw error;
    });
  bucketLayouts.set(name, layout);
  return layout;
}

/** True on ADLS Gen2. On other stores, directories appear only when a file is published. */
export async function partsCreateDirectories(ctx: DirectoriesContext, uri: StoreUri): Promise<boolean> {
  return ctx.roots.rootOf(uri)?.store.capabilities.partsAtFinalName === true && hasRealDirectories(ctx, uri);
}

/** The directories above a file, nearest first. Its root is left out, because jobs never remove a root. */
export function parentsOf({ roots }: DirectoriesContext, file: StoreUri): StoreUri[] {
  const { scheme, bucket } = file;
  const top = roots.rootOf(file)?.uri ?? file;
  return Array.from(directoriesAbove(file.key, top.key), (key) => ({ scheme, bucket, key }));
}

/** The name under which a store reads and removes a directory. */
export function withSlash({ scheme, bucket, key }: StoreUri): StoreUri {
  return { scheme, bucket, key: `${key}/` };
}

export async function isDirectory({ roots }: DirectoriesContext, uri: StoreUri): Promise<boolean> {
  return (await roots.storeOf(uri).head(withSlash(uri))) !== undefined;
}

export function distinct<T extends StoreUri>(uris: readonly T[]): T[] {
  return [...new Map(uris.map((uri) => [formatUri(uri), uri])).values()];
}
