import { isDataFile } from '../destination/data-objects.js';
import { partitionColumnsOf } from '../destination/partitions.js';
import { CommitterError } from '../errors.js';
import type { PastJob } from '../history/record.js';
import { sameEtag } from '../records/etag.js';
import { printable } from '../text/printable.js';
import { formatUri, isSameBucket, joinKey, parentKey, quote, type StoreUri } from '../uri.js';

/**
 * Where a file that the job has not named counts as new: nowhere, in the directory, or also below the
 * directory.
 */
export type ReadExtent = 'named-files' | 'directory' | 'tree';

export interface ReadFile {
  readonly name: string;
  readonly sizeBytes: number;
  /** Empty if the client does not know the ETag. */
  readonly etag: string;
}

/** A file that the commit would delete or overwrite, as the store has it now. */
export interface CurrentFile extends StoreUri {
  readonly sizeBytes: number;
  readonly etag: string;
  readonly lastModifiedMs?: number | undefined;
}

/** Whether the job has the rows of files that it has read, and that are gone now. It does not name those. */
export type OnlyCopy = 'no' | 'perhaps' | 'yes';

interface ReadDirectory {
  readonly uri: StoreUri;
  readonly extent: ReadExtent;
  /** Maps a name to the file's index. An object per file would double the memory of a large read. */
  readonly files: Map<string, number>;
}

/** The files and directories that a job has read, as its driver names them in the commit. */
export class ReadFiles {
  /** The job's own files whose names it has found free, relative to its destination. */
  readonly freePaths: string[] = [];
  readonly #directories = new Map<string, ReadDirectory>();
  readonly #sizes: number[] = [];
  readonly #etags: string[] = [];
  /** The partition columns of the directories in which the job has read rows. */
  readonly #layouts = new Set<string>();

  constructor(
    readonly keepsNewFiles: boolean,
    readonly onlyCopy: OnlyCopy = 'no',
  ) {}

  get size(): number {
    return this.#sizes.length;
  }

  /** @throws CommitterError INVALID_FIELD */
  add(uri: StoreUri, extent: ReadExtent, files: readonly ReadFile[]): void {
    const directory = this.#directories.get(formatUri(uri)) ?? {
      uri,
      extent,
      files: new Map<string, number>(),
    };
    if (directory.extent !== extent) throw invalid(uri, 'is named with two different extents');
    this.#directories.set(formatUri(uri), directory);
    if (files.some(({ sizeBytes }) => sizeBytes > 0)) this.#layouts.add(partitionColumnsOf(uri.key));
    for (const { name, sizeBytes, etag } of files) {
      if (name === '' || name.includes('/') || sizeBytes < 0)
        throw invalid(uri, `has the file ${quote(name)}, which needs a size and a name without a slash`);
      const known = directory.files.get(name);
      if (known === undefined) {
        directory.files.set(name, this.#sizes.length);
        this.#sizes.push(sizeBytes);
        this.#etags.push(etag);
      } else if (!this.isUnchanged(known, { sizeBytes, etag })) {
        // The job has read two versions of the file, so no size matches both.
        this.#sizes[known] = -1;
      } else if (etag !== '') this.#etags[known] = etag;
    }
  }

  /** Returns the entry of this directory, or else the nearest entry above it. */
  nearest(uri: StoreUri): ReadDirectory | undefined {
    for (let { key } = uri; ; key = parentKey(key)) {
      const found = this.#directories.get(formatUri({ ...uri, key }));
      if (found !== undefined || key === '') return found;
    }
  }

  /** Whether the job has read rows in a directory with the same partition columns. */
  hasLayoutOf(directory: string): boolean {
    return this.#layouts.has(partitionColumnsOf(directory));
  }

  isUnchanged(index: number, { sizeBytes, etag }: Omit<ReadFile, 'name'>): boolean {
    const read = this.#etags[index] ?? '';
    return this.#sizes[index] === sizeBytes && (read === '' || etag === '' || sameEtag(read, etag));
  }

  *filesWhere(isMeant: (index: number) => boolean): Generator<StoreUri> {
    for (const { uri, files } of this.#directories.values())
      for (const [name, index] of files) if (isMeant(index)) yield { ...uri, key: joinKey(uri.key, name) };
  }
}

/**
 * One comparison of what a job has read with what its commit replaces. This is the rule against lost updates:
 *
 * | in a directory that was read and is replaced | by default | if the job keeps new files |
 * |---|---|---|
 * | a read file is gone or has changed | STALE_READ | STALE_READ |
 * | a file has appeared | STALE_READ | the file stays, if the job has read a file beside it |
 *
 * A file that stays must also have the partition columns of the job's own files. See {@link checkLayout}.
 *
 * A refusal must not destroy the only copy of any rows. A job that holds one keeps each file that has
 * appeared, unless another rewrite has published it.
 */
export class ReadComparison {
  /** The files that stay because the job holds the only copy. The caller must look for their writers. */
  readonly presumedAppended: CurrentFile[] = [];
  /** Maps each directory that keeps files to one of those files. */
  readonly #keptIn = new Map<string, StoreUri>();
  #kept = 0;
  readonly #isMet: Uint8Array;
  /** Files come in listing order, so most have the directory of the previous one. */
  #last: { readonly parent: StoreUri; readonly entry: ReadDirectory | undefined } | undefined;

  constructor(readonly reads: ReadFiles) {
    this.#isMet = new Uint8Array(reads.size);
  }

  get kept(): number {
    return this.#kept;
  }

  get keptIn(): StoreUri[] {
    return [...this.#keptIn.values()].map((file) => ({ ...file, key: parentKey(file.key) }));
  }

  /**
   * Returns false if the file must stay. Call this once for each file that the commit would delete.
   *
   * @throws CommitterError STALE_READ
   */
  mayDelete(file: CurrentFile): boolean {
    const isNew = this.#isNew(file);
    if (!isNew && !this.#mayStillGetRows(file)) return true;
    const parent = { ...file, key: parentKey(file.key) };
    const entry = this.reads.nearest(parent);
    if (this.reads.onlyCopy !== 'no') this.presumedAppended.push(file);
    else if (!this.reads.keepsNewFiles)
      throw stale(file, 'has appeared', 'delete rows that the job has not read');
    // Without a file in common, a second run of this job would not notice the first, and both outputs would
    // stay.
    else if (isNew && (entry?.uri.key !== parent.key || entry.files.size === 0))
      throw cannotKeep(file, 'the job has read no file in its directory');
    this.#keptIn.set(formatUri(parent), file);
    this.#kept++;
    return false;
  }

  /**
   * Fails if a kept file would give the table two layouts. Spark then reads only the partitions, or fails. A
   * later compaction would delete the files that Spark does not read. To lose the only copy would be worse.
   *
   * @param written the directories of the job's own data files. A job without any sets no layout.
   * @throws CommitterError STALE_READ
   */
  checkLayout(written: Iterable<string>): void {
    const layouts = new Set([...written].map(partitionColumnsOf));
    for (const file of layouts.size === 0 || this.reads.onlyCopy === 'yes' ? [] : this.#keptIn.values()) {
      if (!layouts.has(partitionColumnsOf(parentKey(file.key))))
        throw cannotKeep(
          file,
          "the job's own files have other partition columns. Write the table's partition columns, or change them while no other job writes, without keeping new files",
        );
    }
  }

  /** @throws CommitterError STALE_READ */
  checkOverwrite(file: CurrentFile): void {
    if (this.#isNew(file)) throw stale(file, 'has appeared', 'overwrite rows that the job has not read');
  }

  /** The read files that no call above has met. Each is either gone, or not replaced by the commit. */
  unmet(): Iterable<StoreUri> {
    return this.reads.filesWhere((index) => this.#isMet[index] === 0);
  }

  #isNew(file: CurrentFile): boolean {
    const directory = parentKey(file.key);
    const entry = this.#entryOf(file, directory);
    if (entry === undefined) return false;
    const isOwnEntry = entry.uri.key === directory;
    const index = isOwnEntry ? entry.files.get(file.key.slice(file.key.lastIndexOf('/') + 1)) : undefined;
    if (index === undefined) return file.sizeBytes > 0 && wouldBeRead(entry, file);
    if (!this.reads.isUnchanged(index, file)) throw stale(file, 'has changed', 'undo that change');
    this.#isMet[index] = 1;
    return false;
  }

  /**
   * On a disk, a file is visible from the moment that a program opens it. If the commit deleted the file
   * while it is empty, the program would write its rows into the deleted file, without an error. An empty
   * file that is not among the partitions is a marker, such as `DONE`.
   */
  #mayStillGetRows(file: CurrentFile): boolean {
    if (!this.reads.keepsNewFiles || file.scheme !== 'file' || file.sizeBytes > 0) return false;
    const directory = parentKey(file.key);
    const entry = this.#entryOf(file, directory);
    return entry !== undefined && wouldBeRead(entry, file) && this.reads.hasLayoutOf(directory);
  }

  #entryOf(file: StoreUri, key: string): ReadDirectory | undefined {
    const last = this.#last?.parent;
    if (last?.key !== key || !isSameBucket(last, file)) {
      const parent = { scheme: file.scheme, bucket: file.bucket, key };
      this.#last = { parent, entry: this.reads.nearest(parent) };
    }
    return this.#last?.entry;
  }
}

/**
 * Whether a new read of the directory would include the file, if the file has rows. `hadoop fs -put` leaves
 * the suffix `._COPYING_` on an unfinished copy, and no file system can open a key with an empty segment.
 */
function wouldBeRead({ uri, extent }: ReadDirectory, { key }: StoreUri): boolean {
  const isCovered = extent === 'tree' || (extent === 'directory' && uri.key === parentKey(key));
  return isCovered && isDataFile(uri.key, key) && !key.endsWith('._COPYING_') && !key.includes('//');
}

function cannotKeep(file: StoreUri, cause: string): CommitterError {
  const harm = `delete rows that the job has not read. That file cannot be kept, because ${cause}`;
  return stale(file, 'has appeared', harm);
}

/** Whether a job's files have only new rows. One that has removed or truncated old ones may have those. */
export function appendsOnly({ mode, followsDeletion, directories }: PastJob): boolean {
  const isAppend = (mode === 'append' || mode === 'error-if-exists') && followsDeletion !== true;
  return isAppend && directories.every(({ deleted, replaced }) => deleted + replaced === 0);
}

export function notAppended(file: StoreUri): CommitterError {
  return cannotKeep(file, "it was not appended, so it may have the job's own rows");
}

export function missingFile(file: StoreUri): CommitterError {
  return stale(file, 'has been deleted', 'bring back rows that another writer has removed or moved');
}

function stale(file: StoreUri, event: string, harm: string): CommitterError {
  return new CommitterError(
    'STALE_READ',
    `${printable(formatUri(file))} ${event} since this job read the data that it replaces, so the commit would ${harm}. Nothing was published or deleted. Run the job again, including its reads`,
  );
}

function invalid(directory: StoreUri, problem: string): CommitterError {
  return new CommitterError('INVALID_FIELD', `the read directory ${quote(formatUri(directory))} ${problem}`);
}
