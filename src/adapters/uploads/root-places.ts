import { uploadsDirectory } from '../../core/staging-layout.js';
import { isKeyWithin, joinKey } from '../../core/uri.js';
import { StoreError, type ObjectRef, type UploadRef } from '../../ports/object-store.js';

/** A root of the configuration. */
export interface RootPlace {
  readonly location: ObjectRef;
  readonly staging: ObjectRef;
}

/** For stores without uploads of their own, whose adapters keep them in the staging root of each key's root. */
export class RootPlaces {
  /** Each once, in an order that every daemon has. */
  readonly stagings: readonly ObjectRef[];
  readonly #roots: readonly RootPlace[];

  constructor(roots: readonly RootPlace[]) {
    const byName = new Map(roots.map(({ staging }) => [joinKey(staging.bucket, staging.key), staging]));
    this.stagings = [...byName].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, staging]) => staging);
    this.#roots = roots.toSorted((a, b) => b.location.key.length - a.location.key.length);
  }

  /** The root that it is state or output of. */
  of(object: ObjectRef): RootPlace {
    const root =
      this.#roots.find(({ staging }) => holds(staging, object)) ??
      this.#roots.find(({ location }) => holds(location, object));
    if (root !== undefined) return root;
    throw new StoreError('no-such-bucket', `no root of the store holds ${object.bucket}/${object.key}`);
  }

  /** What stands for an upload while it is open. */
  ofUpload(upload: UploadRef): ObjectRef {
    if (!isUploadId(upload.uploadId)) throw noSuchUpload();
    const { bucket, key } = this.of(upload).staging;
    return { bucket, key: joinKey(key, uploadsDirectory, upload.uploadId) };
  }
}

export function holds(directory: ObjectRef, { bucket, key }: ObjectRef): boolean {
  return directory.bucket === bucket && isKeyWithin(directory.key, key);
}

export function isUploadId(text: string): boolean {
  return /^[0-9a-f]{32}$/.test(text);
}

export function noSuchUpload(): StoreError {
  return new StoreError('no-such-upload', 'the upload was completed or aborted');
}
