export interface CompletedPart {
  readonly partNumber: number;
  /** The part's ETag, with or without the quotes that the store sent. */
  readonly etag: string;
}

export interface PartInfo extends CompletedPart {
  readonly sizeBytes: number;
}

export interface ListPageOptions {
  /** The maximum number of entries in the page. The default and the upper limit are both 1,000. */
  readonly maxKeys?: number;
  /** List only keys that sort after this key. */
  readonly startAfter?: string;
  /** The previous page's {@link ObjectPage.next}. All other options must stay the same. */
  readonly continuation?: string;
  readonly delimiter?: '/';
  /**
   * Also list real directories and Azure's marker blobs, as keys that end with a slash like the directory
   * markers of S3. Applies only without a delimiter.
   */
  readonly directories?: true;
  /**
   * List a file that has no ETag with an empty ETag. versitygw leaves such a file if two requests for its key
   * race.
   */
  readonly etagsOptional?: true;
}

export interface ObjectPage {
  readonly objects: readonly ListedObject[];
  readonly prefixes: readonly string[];
  /** `undefined` on the last page. */
  readonly next?: string;
}

export interface ListedObject {
  readonly key: string;
  /**
   * A success marker is listed with an empty ETag if it has none, even without `etagsOptional`. One job's
   * DELETE of that key often races with another job's PUT, and the result must not block the table.
   */
  readonly etag: string;
  readonly sizeBytes: number;
  readonly lastModifiedMs: number;
  /** A symbolic link on a disk. The other fields describe the link, not its target. */
  readonly isLink?: true;
}

export interface ListedVersion extends ListedObject {
  readonly versionId: string;
}

export interface UploadPageOptions {
  readonly maxUploads?: number;
  /** The previous page's {@link UploadPage.next}. */
  readonly continuation?: string;
}

export interface UploadPage {
  readonly uploads: readonly ListedUpload[];
  readonly next?: string;
}

export interface ListedUpload {
  readonly key: string;
  readonly uploadId: string;
  /** When the upload began. Some stores, such as SeaweedFS, do not report this. */
  readonly initiatedMs?: number;
}

export interface PartPageOptions {
  readonly maxParts?: number;
  readonly continuation?: string;
}

export interface PartPage {
  readonly parts: readonly PartInfo[];
  readonly next?: string;
}

/** The parts of a bucket's lifecycle rule that affect Commitbridge. */
export interface LifecycleRule {
  readonly prefix: string;
  /** The store aborts open uploads after this many days. */
  readonly daysAfterInitiation?: number;
  /** The store deletes objects after this many days. It is 0 if the rule gives a fixed date instead. */
  readonly expirationDays?: number;
  /**
   * The store moves objects to a class that must be restored before a read. The value is like
   * `expirationDays`.
   */
  readonly archiveDays?: number;
  /** In a versioned bucket, the store deletes all noncurrent versions after some time. */
  readonly removesOldVersions?: true;
  /** The store deletes a delete marker once it has no versions behind it. */
  readonly removesDeleteMarkers?: true;
}
