/** Counts a job's changes by directory, to find where a plain listing shows a part of the job. */
export class HalfPublished {
  /** Whether each directory has a change that is made, and one that is not, at any depth. */
  readonly #directories = new Map<string, { hasMade: boolean; hasPending: boolean }>();

  /** The directories that hold a changed file themselves. */
  readonly #holding = new Set<string | undefined>();

  /** Notes a file that the job adds or deletes. */
  note(uri: string, isMade: boolean): void {
    this.#holding.add(parentOf(uri));
    for (let directory = parentOf(uri); directory !== undefined; directory = parentOf(directory)) {
      const changes = this.#directories.get(directory) ?? { hasMade: false, hasPending: false };
      changes[isMade ? 'hasMade' : 'hasPending'] = true;
      this.#directories.set(directory, changes);
    }
  }

  /** The directories that have all of their changes, or else none of them. */
  unmixed(isMade: boolean): string[] {
    return [...this.#directories]
      .filter(
        ([uri, { hasMade, hasPending }]) =>
          this.#holding.has(uri) && hasMade === isMade && hasPending !== isMade,
      )
      .map(([uri]) => uri)
      .sort();
  }

  /** The innermost directories that have some of their changes but not all. */
  get directories(): string[] {
    const mixed = [...this.#directories].filter(([, { hasMade, hasPending }]) => hasMade && hasPending);
    const outer = new Set(mixed.map(([directory]) => parentOf(directory)));
    return mixed
      .map(([directory]) => directory)
      .filter((directory) => !outer.has(directory))
      .sort();
  }
}

function parentOf(uri: string): string | undefined {
  const end = uri.lastIndexOf('/');
  return end < uri.indexOf('://') + 3 ? undefined : uri.slice(0, end);
}
