import { areaOf } from '../layout/change-layout.js';
import { withoutBucket } from '../queue/layout.js';
import { isDataFile } from './data-objects.js';
import { formatUri, type StoreUri } from '../uri.js';

/** Where a file is within one of the directories. */
export interface Position {
  /** The directory's index in the request. */
  readonly directory: number;
  readonly path: string;
}

/** The directories that a reader asks for. There may be thousands, so no lookup goes through all of them. */
export class ListedDirectories {
  /** The indexes of each directory, by its URI with a final slash. */
  readonly #indexes = new Map<string, number[]>();
  readonly #prefixesAbove = new Set<string>();
  readonly #areas = new Set<string>();
  readonly #areasAbove = new Set<string>();
  /** Listing these covers all directories, each file once. */
  readonly outermost: readonly StoreUri[];
  /** Those of them whose subdirectories are not wanted. */
  readonly shallow = new Set<StoreUri>();

  constructor(
    directories: ReadonlyMap<number, StoreUri>,
    private readonly isShallow: (index: number) => boolean = () => false,
  ) {
    for (const [index, uri] of directories) {
      if (this.#indexes.get(prefixOf(uri))?.push(index) === undefined)
        this.#indexes.set(prefixOf(uri), [index]);
      const text = formatUri(uri);
      for (let end = text.indexOf('/') + 1; end > 0; end = text.indexOf('/', end) + 1)
        this.#prefixesAbove.add(text.slice(0, end));
      this.#areas.add(withoutBucket(areaOf(uri)));
    }
    for (const area of this.#areas) for (const start of startsOf(area)) this.#areasAbove.add(start);
    const outermost = [...directories].filter(([index, uri]) => {
      const around = this.#containing(prefixOf(uri));
      return (around.find(({ directory }) => !isShallow(directory)) ?? around[0])?.directory === index;
    });
    for (const [index, uri] of outermost) if (isShallow(index)) this.shallow.add(uri);
    this.outermost = outermost.map(([, uri]) => uri);
  }

  /** The positions of a file in those directories for which it is a data file. */
  positionsOf(uri: string): Position[] {
    return this.#containing(uri).filter(({ path }) => path !== '' && isDataFile('', path));
  }

  /** Returns the outermost directory above a file that can hold no data file of these directories. */
  hiddenAbove(uri: string): string | undefined {
    if (!/\/[._][^/]*\//.test(uri)) return undefined;
    for (let end = uri.indexOf('/') + 1; end > 0; end = uri.indexOf('/', end) + 1) {
      const prefix = uri.slice(0, end);
      if (!this.#prefixesAbove.has(prefix) && this.positionsOf(`${prefix}file`).length === 0) return prefix;
    }
    return undefined;
  }

  /** False if a job with this area cannot change any of the directories, under any name of their bucket. */
  overlaps(area: string): boolean {
    const path = withoutBucket(area);
    return this.#areasAbove.has(path) || startsOf(path).some((start) => this.#areas.has(start));
  }

  /** The outermost directory comes first. */
  #containing(uri: string): Position[] {
    const found: Position[] = [];
    for (let end = uri.indexOf('/') + 1; end > 0; end = uri.indexOf('/', end) + 1) {
      for (const directory of this.#indexes.get(uri.slice(0, end)) ?? [])
        if (!this.isShallow(directory) || !uri.includes('/', end))
          found.push({ directory, path: uri.slice(end) });
    }
    return found;
  }
}

function prefixOf(directory: StoreUri): string {
  return formatUri(directory).replace(/\/?$/, '/');
}

/** The area and those above it. An area has four characters per level. */
function startsOf(area: string): string[] {
  return Array.from({ length: area.length / 4 + 1 }, (_, depth) => area.slice(0, 4 * depth));
}
