import { isDataFile } from './data-objects.js';
import { isKeyWithin, parentKey } from './uri.js';

/**
 * The directories of one bucket that the conflict scope `partitions` covers: those that get a data file. A side file
 * such as `year=2026/_stats.json` selects no directory, because an overwrite would delete every month of that year.
 */
export class Partitions {
  readonly #directories = new Set<string>();
  /** The destination, and the directories above a selected `name=value` directory. They hold other partitions. */
  readonly #shallow = new Set<string>();

  /** @param destination the key of the job's destination, if it is in this bucket. */
  constructor(private readonly destination: string | undefined) {
    if (destination !== undefined) this.#shallow.add(destination);
  }

  /** Adds a file that the job writes. */
  add(key: string): void {
    const { destination } = this;
    const directory = parentKey(key);
    if (this.#directories.has(directory)) return;
    const isInside = destination !== undefined && isKeyWithin(destination, directory);
    if (!isDataFile(isInside ? destination : directory, key)) return;
    this.#directories.add(directory);
    for (let above = directory.slice(0, directory.lastIndexOf('=') + 1); above !== '';) {
      above = parentKey(above);
      this.#shallow.add(above);
    }
  }

  /** Whether an existing file is in one of the directories. */
  covers(key: string): boolean {
    let directory = parentKey(key);
    if (this.#directories.has(directory)) return true;
    while (directory !== '') {
      directory = parentKey(directory);
      if (this.#directories.has(directory) && !this.#shallow.has(directory)) return true;
    }
    return false;
  }

  /** A shallow directory is covered without its subdirectories. */
  *[Symbol.iterator](): Generator<{ readonly key: string; readonly isShallow: boolean }> {
    for (const key of this.#directories) yield { key, isShallow: this.#shallow.has(key) };
  }
}
