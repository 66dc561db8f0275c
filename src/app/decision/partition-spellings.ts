import { isDataFile } from '../../core/destination/data-objects.js';
import {
  columnOf,
  decodedName,
  hasOtherSpellings,
  isOnFirstPage,
  spellingPrefixes,
  typedName,
} from '../../core/destination/partition-names.js';
import { CommitterError, msg } from '../../core/errors.js';
import { replacementOf } from '../../core/job/replacement.js';
import { settings } from '../../core/text/advice.js';
import { formatUri, isWithin, joinKey, parentKey, quote, prefixOf, type StoreUri } from '../../core/uri.js';
import type { ListPageOptions } from '../../ports/object-store.js';
import { Limit } from '../support/limit.js';
import { listAll } from '../support/list-all.js';
import { allDone, eachLimit, mapLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';
import { directoriesOf } from './conflicts.js';
import type { DecisionContext, Writer } from './context.js';
import { maxListings } from './list-conflicts.js';
import { OutputDirectories, type OutputKeys } from './output-keys.js';

/**
 * Looks for old rows of a replaced partition in a directory that another library has spelled differently. The
 * commit keeps that directory, so readers would get both the old rows and the new ones.
 *
 * @returns a warning if the column's type or a catalog decides whether the directories are one partition, or
 * if both have data already.
 * @throws CommitterError DESTINATION_EXISTS if the job would certainly split a partition, or might keep rows
 * of a partition that it names.
 */
export async function checkPartitionSpellings(
  ctx: DecisionContext,
  job: Writer,
  keys: OutputKeys,
): Promise<string[]> {
  const { destination, record } = job;
  const written = new OutputDirectories(destination, keys);
  const limit = Math.min(maxListings, ctx.options.completeConcurrency);
  const emptied = await emptiedDirectories(job, keys);
  const named = record.options.replacePartitions ?? [];
  const table = new Table(ctx, job, new Limit(limit), [...emptied, ...named]);
  await refuseOtherSpellings(table, named, limit);
  const found = await mapLimit(emptied, limit, async (own) => {
    const pairs: { own: string; other: string; isSplit: boolean }[] = [];
    if (!(await written.has(table.uriOf(own)))) return pairs;
    for (const other of await table.spellingsOf(own)) {
      if ((await written.has(table.uriOf(other))) || !(await table.keepsDataIn(other))) continue;
      // A job that may write to other locations has a catalog, which need not list the other directory.
      const isSame = !record.options.allowOtherLocations && decodedName(own) === decodedName(other);
      // If both spellings have data, no name that the job could choose would be accepted.
      pairs.push({ own, other, isSplit: isSame && !(await table.hasDataIn(own)) });
    }
    return pairs;
  });
  const pairs = found.flat();
  const certain = pairs.find(({ isSplit }) => isSplit);
  const shown = certain ?? pairs[0];
  if (shown === undefined) return [];
  const [own, other] = [quote(shown.own), quote(shown.other)];
  const total = pairs.length > 1 ? ` (one of ${pairs.length} such directories)` : '';
  if (certain !== undefined) {
    throw new CommitterError(
      'DESTINATION_EXISTS',
      `cannot write the partition ${own} of ${formatUri(destination)}, because ${other}${total} is another spelling of it, and readers would get the rows of both. Write to ${other} instead, or move its files to ${own} and run the job again`,
    );
  }
  return [
    `The job wrote the partition ${own} of ${formatUri(destination)}, and kept ${other}${total}, which may be another spelling of it. If so, readers get the rows of both: delete ${other}.`,
  ];
}

/** A job that names a partition may be an erasure, so even a possible spelling must not keep its rows. */
async function refuseOtherSpellings(table: Table, named: readonly string[], limit: number): Promise<void> {
  await eachLimit(named, limit, async (name) => {
    for (const other of await table.spellingsOf(name)) {
      if (!(await table.keepsDataIn(other))) continue;
      throw new CommitterError(
        'DESTINATION_EXISTS',
        msg`cannot replace the partition ${quote(name)} of ${formatUri(table.uriOf(''))}, because ${quote(other)} may be another spelling of it and would keep its rows. If so, add it to ${settings.replacePartitions}, which deletes those rows. If the column holds strings that differ, use a dynamic overwrite without names`,
      );
    }
  });
}

/** Relative paths of the subdirectories that the job replaces, removes or requires to be empty. */
async function emptiedDirectories(job: Writer, keys: OutputKeys): Promise<Set<string>> {
  const { destination, record } = job;
  const paths = new Set(record.removals?.directories);
  if (replacementOf(record).extent === 'written') {
    for (const { uri } of await directoriesOf(job, keys))
      if (isWithin(destination, uri)) paths.add(uri.key.slice(prefixOf(destination).length));
  }
  paths.delete('');
  return paths;
}

/** The existing directories of a job's destination. Paths are relative to it. */
class Table {
  readonly #children = new Map<string, SiblingDirectories>();
  /** How many of the job's partitions are in or below each directory, by its decoded path. */
  readonly #partitions = new Map<string, number>();
  readonly #removed: ReadonlySet<string>;

  constructor(
    private readonly ctx: DecisionContext,
    private readonly job: Writer,
    private readonly listings: Limit,
    partitions: Iterable<string>,
  ) {
    for (let path of partitions) {
      while (path !== '') {
        path = parentKey(path);
        const name = decodedName(path);
        this.#partitions.set(name, (this.#partitions.get(name) ?? 0) + 1);
      }
    }
    const { files, directories } = replacementOf(job.record).removedIn(job.destination);
    const named = (job.record.options.replacePartitions ?? []).map((name) => this.uriOf(name));
    this.#removed = new Set([...files, ...directories, ...named].map(({ key }) => key));
  }

  uriOf(path: string): StoreUri {
    const { destination } = this.job;
    return { ...destination, key: joinKey(destination.key, path) };
  }

  /** The paths at which the table may have this partition. Each level may be spelled differently. */
  async spellingsOf(path: string): Promise<string[]> {
    if (path === '') return [''];
    const parent = parentKey(path);
    const name = path.slice(path.lastIndexOf('/') + 1);
    // People type the names of named partitions, so even a plain one may have its column in another case.
    const isTyped = replacementOf(this.job.record).extent === 'named' && columnOf(name) !== '';
    const spellingsIn = async (directory: string): Promise<readonly string[]> =>
      (isTyped || hasOtherSpellings(name) ? await this.#childrenOf(directory).spellingsOf(name) : [name]).map(
        (each) => joinKey(directory, each),
      );
    // All levels are listed at once, so a table with one spelling costs a single round trip.
    const [parents] = await allDone(this.spellingsOf(parent), spellingsIn(parent));
    return (await allDone(...parents.map(spellingsIn))).flat();
  }

  async keepsDataIn(path: string): Promise<boolean> {
    if (this.#isRemoved(this.uriOf(path).key)) return false;
    return this.hasDataIn(path, (key) => !this.#isRemoved(key));
  }

  async hasDataIn(path: string, counts: (key: string) => boolean = () => true): Promise<boolean> {
    const uri = this.uriOf(path);
    return this.#ifListable(uri, false, async () => {
      for await (const { key } of listAll(this.ctx.roots.storeOf(uri), uri.bucket, prefixOf(uri)))
        if (isDataFile(uri.key, key) && counts(key)) return true;
      return false;
    });
  }

  #isRemoved(key: string): boolean {
    return this.#removed.has(key) || (key !== '' && this.#isRemoved(parentKey(key)));
  }

  #childrenOf(directory: string): SiblingDirectories {
    const uri = this.uriOf(directory);
    const prefix = prefixOf(uri);
    const list: ListNames = (start, page) =>
      this.#ifListable<NamePage>(uri, { names: [] }, async () => {
        const options = { ...page, delimiter: '/', etagsOptional: true } as const;
        const { prefixes, next } = await this.ctx.roots
          .storeOf(uri)
          .list(uri.bucket, prefix + start, options);
        return { names: prefixes.map((each) => each.slice(prefix.length, -1)), next };
      });
    const children =
      this.#children.get(directory) ??
      new SiblingDirectories(list, this.#partitions.get(decodedName(directory)) ?? 1);
    this.#children.set(directory, children);
    return children;
  }

  /** A writer may have access to its own partitions only, which is enough to commit. */
  async #ifListable<T>(uri: StoreUri, otherwise: T, list: () => Promise<T>): Promise<T> {
    if (!this.ctx.roots.mayUse({ ...uri, key: prefixOf(uri) }, this.job.record.principal)) return otherwise;
    // The limit starts no listing after an error, so it must not see a denial.
    return (await this.listings.run(() => list().catch(ignoring('access-denied')))) ?? otherwise;
  }
}

interface NamePage {
  readonly names: readonly string[];
  readonly next?: string | undefined;
}

/** Lists one page of the subdirectories whose names begin with `start`. */
type ListNames = (start: string, page: Pick<ListPageOptions, 'continuation'>) => Promise<NamePage>;

/**
 * Finds the spellings of partition names in one directory, at a cost that grows with the job and not with the
 * table. If the directory has more pages than the job has partitions in it, only the spellings that known
 * libraries write are looked up.
 */
class SiblingDirectories {
  /** The names that were found, by their {@link typedName}. */
  readonly #groups = new Map<string, Set<string>>();
  readonly #columns = new Set<string>();
  readonly #lookups = new Map<string, Promise<unknown>>();
  #isComplete: Promise<boolean> | undefined;

  constructor(
    private readonly list: ListNames,
    private readonly partitions: number,
  ) {}

  /** The result has the name itself, because a writer may be able to list below it, but not beside it. */
  async spellingsOf(name: string): Promise<string[]> {
    const isComplete = await (this.#isComplete ??= this.#listPages('', this.partitions));
    const group = typedName(name);
    const value = name.slice(columnOf(name).length);
    const guesses = Array.from(isComplete ? [] : this.#columns, (column) => column + value);
    const names = [name, ...guesses.filter((each) => typedName(each) === group)];
    if (!isComplete && hasOtherSpellings(name))
      await allDone(...names.flatMap(spellingPrefixes).map((start) => this.#lookUp(start)));
    return [...new Set([...names, ...(this.#groups.get(group) ?? [])])];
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
      this.#columns.add(columnOf(name));
      this.#groups.set(group, (this.#groups.get(group) ?? new Set<string>()).add(name));
    }
    return next;
  }
}
