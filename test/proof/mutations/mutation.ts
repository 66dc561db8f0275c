import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** A deliberate bug in the production code, which the proof must detect. */
export interface Mutation {
  readonly name: string;
  readonly edits: readonly {
    /** The path relative to `src`. */
    readonly file: string;
    /** The text to replace. It must occur in the file exactly once. */
    readonly find: string;
    readonly replace: string;
  }[];
  /** The scenarios that are expected to detect the mutation. With `--all`, the others are tried if these do not. */
  readonly tryFirst: readonly string[];
  /** Runs the scenarios with this store's capabilities. */
  readonly store?: string;
  /** Marks a control mutation, which changes no behaviour and must not be detected. */
  readonly isHarmless?: boolean;
}

export function edit(file: string, find: string, replace: string): Mutation['edits'][number] {
  return { file, find, replace };
}

/** Returns the edited text of each file that the mutation changes, keyed by its absolute path. */
export function mutatedSources({ edits }: Mutation): Map<string, string> {
  const sources = new Map<string, string>();
  for (const { file, find, replace } of edits) {
    const path = fileURLToPath(new URL(`../../../src/${file}`, import.meta.url));
    const pieces = (sources.get(path) ?? readFileSync(path, 'utf8')).split(find);
    if (pieces.length !== 2) throw new Error(`'${find}' is not in src/${file} exactly once`);
    sources.set(path, pieces.join(replace));
  }
  return sources;
}
