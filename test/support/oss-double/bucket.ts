import { randomBytes } from 'node:crypto';
import { SortedMap } from '../../../src/adapters/memory/sorted-map.js';
import { fileImmutable } from './oss-error.js';
import type { StoredObject } from './stored-object.js';
import type { Upload } from './upload.js';

export type Versioning = 'none' | 'Enabled' | 'Suspended';

/** One version of a key: an object, or a delete marker. */
export interface Version {
  versionId: string;
  /** Undefined for a delete marker. */
  object?: StoredObject;
  lastModified: number;
}

/** The result of a write or a deletion, for the response headers. */
export interface Written {
  /** Undefined if the bucket never had versioning. */
  versionId?: string;
  deleteMarker?: boolean;
}

/** The version id of objects that were written while versioning was off or suspended. */
export const nullVersion = 'null';

export class Bucket {
  versioning: Versioning = 'none';
  /** The XML body of the last PutBucketLifecycle. */
  lifecycle: string | undefined;
  acl = 'private';
  /** The class of an object whose upload names none. */
  storageClass = 'Standard';
  /** https://www.alibabacloud.com/help/en/oss/user-guide/prevent-file-overwrite */
  overwriteRules: readonly { readonly prefix?: string; readonly suffix?: string }[] = [];
  /** Whether a retention policy prevents overwriting and deleting objects. */
  isRetained = false;
  /** Whether the bucket has a hierarchical namespace, in which several calls are unsupported. */
  isHierarchical = false;
  /** If true, each ListObjectsV2 listing starts with a page that has no entries and is not the last. */
  sparseListings = false;
  /** The minimum size of every part except the last. */
  minPartBytes = 100 * 1024;
  readonly uploads = new SortedMap<SortedMap<Upload>>();
  /** The versions of each key, from oldest to newest. The lists are never empty. */
  readonly versions = new SortedMap<Version[]>();

  constructor(
    readonly name: string,
    readonly createdAt: number,
  ) {}

  /** The newest version's object, if that isn't a delete marker. */
  current(key: string): StoredObject | undefined {
    return this.latest(key)?.object;
  }

  latest(key: string): Version | undefined {
    return this.versions.get(key)?.at(-1);
  }

  version(key: string, versionId: string): Version | undefined {
    return this.versions.get(key)?.find((version) => version.versionId === versionId);
  }

  put(key: string, object: StoredObject): Written {
    this.refuseRetained(key);
    const versionId = this.add(key, { object, lastModified: object.lastModified });
    return this.versioning === 'none' ? {} : { versionId };
  }

  /** Deletes the object or, in a versioned bucket, adds a delete marker. */
  delete(key: string, now: number): Written {
    this.refuseRetained(key);
    if (this.versioning === 'none') {
      this.versions.delete(key);
      return {};
    }
    return { versionId: this.add(key, { lastModified: now }), deleteMarker: true };
  }

  deleteVersion(key: string, versionId: string): Written {
    const versions = this.versions.get(key) ?? [];
    const index = versions.findIndex((version) => version.versionId === versionId);
    const [gone] = index < 0 ? [] : versions.splice(index, 1);
    if (gone !== undefined && versions.length === 0) this.versions.delete(key);
    return { versionId, ...(gone !== undefined && gone.object === undefined ? { deleteMarker: true } : {}) };
  }

  private refuseRetained(key: string): void {
    if (this.isRetained && this.versions.get(key) !== undefined) throw fileImmutable();
  }

  private add(key: string, version: Omit<Version, 'versionId'>): string {
    const versionId = this.versioning === 'Enabled' ? newVersionId() : nullVersion;
    // A key has at most one null version, so a new one replaces the old one.
    const others = (this.versions.get(key) ?? []).filter(
      (other) => versionId !== nullVersion || other.versionId !== nullVersion,
    );
    this.versions.set(key, [...others, { versionId, ...version }]);
    return versionId;
  }
}

function newVersionId(): string {
  return `CAEQ${randomBytes(24).toString('hex')}`;
}
