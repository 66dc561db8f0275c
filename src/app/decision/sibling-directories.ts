import { isOnFirstPage, spellingPrefixes, typedName } from '../../core/destination/partition-names.js';
import type { ListPageOptions } from '../../ports/object-store.js';
import { allDone } from '../support/map-limit.js';

export interface NamePage {
  readonly names: readonly string[];
  readonly next?: string | undefined;
}

/** Lists one page of the subdirectories whose names begin with `start`. */
export type ListNames = (start: string, page: Pick<ListPageOptions, 'continuation'>) => Promise<NamePage>;

/**
 * Finds the spellings of partition names in one directory, at a cost that grows with the job and not with the
 * table. If the directory has more pages than the job has partitions in it, only the spellings that known
 * libraries write are looked up.
 */
export class SiblingDirectories {
  /** The names that were found, by their {@link typedName}. */
  readonly #groups = new Map<string, Set<string>>();
  readonly #lookups = new Map<string, Promise<unknown>>();
  #isComplete: Promise<boolean> | undefined;

  constructor(
    private readonly list: ListNames,
    private readonly partitions: number,
  ) {}

  async spellingsOf(name: string): Promise<string[]> {
    if (!(await (this.#isComplete ??= this.#listPages('', this.partitions))))
      await allDone(...spellingPrefixes(name).map((start) => this.#lookUp(start)));
    return [...(this.#groups.get(typedName(name)) ?? [])];
  }

  /** Returns true if no page is left. */
  async #listPages(start: string, maxPages: number): Promise<boolean> {
    let next = await this.#listPage(start, {});
    for (let pages = 1; next !== undefined && pages < maxPages; pages++)
      next = await this.#listPage(start, { continuation: next });
    return next === undefined;
  }

  #lookUp(start: string): Promise<unknown> {
    const lookup = this.#lookups.get(start) ?? this.#listPages(start, isOnFirstPage(start) ? 1 : Infinity);
    this.#lookups.set(start, lookup);
    return lookup;
  }

  async #listPage(...request: Parameters<ListNames>): Promise<string | undefined> {
    const { names, next } = await this.list(...request);
    for (const name of names) {
      const group = typedName(name);
      this.#groups.set(group, (this.#groups.get(group) ?? new Set<string>()).add(name));
    }
    return next;
  }
}
