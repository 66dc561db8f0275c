import { isDataFile } from '../../core/destination/data-objects.js';
import { decodedName, hasOtherSpellings, typedName } from '../../core/destination/partition-names.js';
import { CommitterError } from '../../core/errors.js';
import { formatUri, isWithin, joinKey, parentKey, quote, prefixOf, type StoreUri } from '../../core/uri.js';
import type { Job } from '../records/job.js';
import { Limit } from '../support/limit.js';
import { listAll, listPrefixes } from '../support/list-all.js';
import { allDone, mapLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';
import { directoriesOf } from './conflicts.js';
import type { DecisionContext } from './context.js';
import { maxListings } from './list-conflicts.js';
import { OutputDirectories } from './output-directories.js';
import type { OutputKeys } from './output-keys.js';

/**
 * Looks for old rows of a replaced partition in a directory that another library has spelled differently. The commit
 * keeps that directory, so readers would get both the old rows and the new ones.
 *
 * @returns a warning if the column's type or a catalog decides whether the directories are one partition.
 * @throws CommitterError DESTINATION_EXISTS if they certainly are.
 */
export async function checkPartitionSpellings(
  ctx: DecisionContext,
  job: Job,
  keys: OutputKeys,
): Promise<string[]> {
  const { destination, record } = job;
  const written = new OutputDirectories(destination, keys);
  const limit = Math.min(maxListings, ctx.options.completeConcurrency);
  const table = new Table(ctx, job, new Limit(limit));
  const found = await mapLimit(await emptiedDirectories(job, keys), limit, async (own) => {
    const pairs: { own: string; other: string }[] = [];
    if (!(await written.has(table.uriOf(own)))) return pairs;
    for (const other of await table.spellingsOf(own))
      if (!(await written.has(table.uriOf(other))) && (await table.keepsDataIn(other)))
        pairs.push({ own, other });
    return pairs;
  });
  const pairs = found.flat();
  // A job that may write to other locations has a catalog, which need not list the other directory.
  const certain = record.options.allowOtherLocations
    ? undefined
    : pairs.find(({ own, other }) => decodedName(own) === decodedName(other));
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

/** The directories below the destination that the job replaces, removes or requires to be empty, as relative paths. */
async function emptiedDirectories(job: Job, keys: OutputKeys): Promise<Set<string>> {
  const { destination, record } = job;
  const paths = new Set(record.removals?.directories);
  if (record.options.conflictMode !== 'append' && record.options.conflictScope === 'partitions') {
    for (const { uri } of await directoriesOf(job, keys))
      if (isWithin(destination, uri)) paths.add(uri.key.slice(prefixOf(destination).length));
  }
  paths.delete('');
  return paths;
}

/** The existing directories of a job's destination. Paths are relative to it. */
class Table {
  /** Maps a directory to its subdirectories, which are grouped by {@link typedName}. */
  readonly #children = new Map<string, Promise<ReadonlyMap<string, readonly string[]>>>();
  readonly #removed: ReadonlySet<string>;

  constructor(
    private readonly ctx: DecisionContext,
    private readonly job: Job,
    private readonly listings: Limit,
  ) {
    const { files = [], directories = [] } = job.record.removals ?? {};
    this.#removed = new Set([...files, ...directories].map((path) => this.uriOf(path).key));
  }

  uriOf(path: string): StoreUri {
    const { destination } = this.job;
    return { ...destination, key: joinKey(destination.key, path) };
  }

  /** The paths at which the table may have this partition. Every level of the path may be spelled differently. */
  async spellingsOf(path: string): Promise<string[]> {
    if (path === '') return [''];
    const parent = parentKey(path);
    const name = path.slice(path.lastIndexOf('/') + 1);
    const spellingsIn = async (directory: string): Promise<readonly string[]> =>
      hasOtherSpellings(name)
        ? ((await this.#childrenOf(directory)).get(typedName(name)) ?? [])
        : [joinKey(directory, name)];
    // All levels are listed at once, so a table with one spelling costs a single round trip.
    const [parents] = await allDone(this.spellingsOf(parent), spellingsIn(parent));
    return (await allDone(...parents.map(spellingsIn))).flat();
  }

  async keepsDataIn(path: string): Promise<boolean> {
    const uri = this.uriOf(path);
    return this.#ifListable(uri, false, async () => {
      for await (const { key } of listAll(this.ctx.roots.storeOf(uri), uri.bucket, prefixOf(uri)))
        if (isDataFile(uri.key, key) && !this.#isRemoved(key)) return true;
      return false;
    });
  }

  #isRemoved(key: string): boolean {
    return this.#removed.has(key) || (key !== '' && this.#isRemoved(parentKey(key)));
  }

  #childrenOf(directory: string): Promise<ReadonlyMap<string, readonly string[]>> {
    const children = this.#children.get(directory) ?? this.#listChildren(directory);
    this.#children.set(directory, children);
    return children;
  }

  async #listChildren(directory: string): Promise<Map<string, string[]>> {
    const uri = this.uriOf(directory);
    const list = (): Promise<string[]> =>
      listPrefixes(this.ctx.roots.storeOf(uri), uri.bucket, prefixOf(uri));
    const groups = new Map<string, string[]>();
    for (const prefix of await this.#ifListable(uri, [], list)) {
      const name = prefix.slice(prefixOf(uri).length, -1);
      const group = typedName(name);
      groups.set(group, [...(groups.get(group) ?? []), joinKey(directory, name)]);
    }
    return groups;
  }

  /** A writer may have access to its own partitions only, which is enough to commit. */
  async #ifListable<T>(uri: StoreUri, otherwise: T, list: () => Promise<T>): Promise<T> {
    if (!this.ctx.roots.mayUse({ ...uri, key: prefixOf(uri) }, this.job.record.principal)) return otherwise;
    return (await this.listings.run(list).catch(ignoring('access-denied'))) ?? otherwise;
  }
}
