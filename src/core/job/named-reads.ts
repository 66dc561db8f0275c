import { CommitterError } from '../errors.js';
import { joinKey, parseUri } from '../uri.js';
import { ReadFiles, type OnlyCopy, type ReadExtent, type ReadFile } from './read-files.js';

/** A million files in 100,000 directories. */
export const maxReadEntries = 1_100_000;

export interface ReadDirectoryRef {
  /** Empty for the job's destination. */
  readonly base: string;
  readonly path: string;
  readonly extent: ReadExtent;
  readonly files: readonly ReadFile[];
}

/** Collects the batches in which a driver names what its job has read. */
export class NamedReads {
  readonly files: ReadFiles;
  #received = 0;

  /** @throws CommitterError LIMIT_EXCEEDED */
  constructor(
    private readonly destination: string,
    private readonly count: number,
    keepsNewFiles: boolean,
    onlyCopy: OnlyCopy,
  ) {
    if (count > maxReadEntries) {
      throw new CommitterError(
        'LIMIT_EXCEEDED',
        `a commit can name at most ${maxReadEntries} files and directories that its job has read; got ${count}. Nothing was committed. Rewrite fewer partitions in one job`,
      );
    }
    this.files = new ReadFiles(keepsNewFiles, onlyCopy);
  }

  add(directories: readonly ReadDirectoryRef[], freePaths: readonly string[] = []): void {
    this.#received += freePaths.length;
    if (this.#received > this.count) this.#refuseCount();
    for (const path of freePaths) this.files.freePaths.push(path);
    for (const { base, path, extent, files } of directories) {
      this.#received += 1 + files.length;
      if (this.#received > this.count) this.#refuseCount();
      // The path is not validated, because other programs may have written names that no job could write.
      const uri = parseUri(base === '' ? this.destination : base, 'base');
      this.files.add({ ...uri, key: joinKey(uri.key, path) }, extent, files);
    }
  }

  /**
   * A cancelled stream can look like one that ended normally. Only the count shows that files are missing.
   */
  end(): void {
    if (this.#received !== this.count) this.#refuseCount();
  }

  #refuseCount(): never {
    throw new CommitterError(
      'INVALID_FIELD',
      `read_count is ${this.count}, but the daemon received ${this.#received} files and directories. Nothing was committed`,
    );
  }
}
