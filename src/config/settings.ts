import { withoutLineEnd } from '../core/text/text-file.js';
import { dotted, keyAt, type Path } from './keys.js';
import { looksLikePath, misplacedSecrets } from './misplaced-secrets.js';
import { nearest } from './nearest.js';
import { escapesInPath, hasEscapes, missingQuotes } from './quotes.js';

/** The precedence of configuration sources. For each key, the source with the highest rank wins. */
export const ranks = { derived: -1, file: 0, env: 1, flag: 2 } as const;

/** A raw value or list from one source, before validation. */
interface Setting {
  readonly path: Path;
  readonly raw: unknown;
  readonly rank: number;
  /** Returns where a key was set, such as `config.yaml line 3`. */
  readonly originOf: (path: Path) => string;
}

/**
 * Merges the settings from the file, the environment and the flags key by key. A list counts as one value.
 */
export class Settings {
  readonly #settings = new Map<string, Setting>();
  readonly #blank = new Map<string, Pick<Setting, 'path' | 'originOf'>>();
  #missingSecrets = 0;
  /** The files from which secrets were read, by the key that named them. */
  readonly secretFiles = new Map<string, string>();

  constructor(private readonly problems: string[]) {}

  put(path: Path, raw: unknown, rank: number, originOf: Setting['originOf']): void {
    if (raw === null && isKnown(path)) this.#blank.set(dotted(path), { path, originOf });
    if (raw === undefined || raw === null) return;
    if (typeof raw === 'object' && !Array.isArray(raw)) {
      for (const [name, value] of Object.entries(raw)) this.put([...path, name], value, rank, originOf);
    } else if (rank >= (this.#settings.get(dotted(path))?.rank ?? rank)) {
      this.#settings.set(dotted(path), { path, raw: normalized(raw, path), rank, originOf });
    }
  }

  /** How many of the problems are secret files that are unreadable or still empty. */
  get missingSecrets(): number {
    return this.#missingSecrets;
  }

  /**
   * Describes each key that has no value in any source. A template leaves one for a missing variable, and the
   * default could be another store, another staging root or no encryption.
   */
  blankKeys(): string[] {
    const given = [...this.#settings.values()].filter(({ rank }) => rank > ranks.derived);
    const unset = [...this.#blank.values()].filter(
      ({ path }) => !given.some((other) => path.every((part, i) => other.path[i] === part)),
    );
    const inLists = given.flatMap(({ path, raw, originOf }) =>
      blanksIn(raw, path).map((at) => ({ path: at, originOf })),
    );
    return [...unset, ...inLists].map(
      ({ path, originOf }) =>
        `${dotted(path)} (${originOf(path)}) has no value: give it one, or remove the key.`,
    );
  }

  has(name: string): boolean {
    return [...this.#settings.values()].some(({ path }) => path[0] === name);
  }

  /** The raw values directly below a dotted key. */
  section(key: string): Record<string, unknown> {
    const below = [...this.#settings.values()].filter(({ path }) => dotted(path.slice(0, -1)) === key);
    return Object.fromEntries(below.map(({ path, raw }) => [String(path.at(-1)), raw]));
  }

  storeNames(): string[] {
    const paths = [...this.#settings.values()].map(({ path }) => path);
    return paths.flatMap(([key, name]) => (key === 'stores' && name !== undefined ? [String(name)] : []));
  }

  /**
   * Returns where a key was set. If it was not set directly, uses the list that contains it, or its first
   * child key.
   */
  originOf(path: Path): string {
    const setting =
      this.#settings.get(dotted(path)) ??
      this.#above(path) ??
      [...this.#settings.values()].find((other) => path.every((part, i) => other.path[i] === part));
    return setting?.originOf(path) ?? 'default';
  }

  /**
   * Formats a key and its origin as the start of an error message, such as `log.level (config.yaml line 3)`.
   */
  subject(path: Path): string {
    return `${dotted(path)} (${this.originOf(path)})`;
  }

  /** Describes each secret that is not under a secret key, without showing it. */
  misplacedSecrets(): string[] {
    return [...this.#settings.values()].flatMap(({ path, raw, originOf }) =>
      Array.from(
        misplacedSecrets(raw, path),
        ([at, why]) => `${dotted(at) || 'The configuration'} (${originOf(path)}) ${why}`,
      ),
    );
  }

  /** Returns all settings as one nested object, for validation by the schema. */
  nested(): unknown {
    const root = emptySection();
    for (const { path, raw } of this.#settings.values()) {
      const above = this.#above(path);
      if (above !== undefined) {
        // If the parent is a section that was given a scalar, the schema reports that error. Report only the
        // other cases here.
        const { takes, items } = keyAt(above.path) ?? {};
        if ((takes ?? items) !== undefined) {
          this.problems.push(`${this.subject(path)} is not a key of the configuration.`);
        }
        continue;
      }
      let section = root;
      for (const part of path.slice(0, -1)) {
        section = (section[String(part)] ??= emptySection()) as typeof root;
      }
      section[String(path.at(-1))] = raw;
    }
    return root;
  }

  /**
   * Sets each secret `x` to the content of the file that `xFile` names, unless a source with a higher rank
   * sets `x` directly.
   */
  readSecrets(readFile: (path: string) => string): void {
    for (const [fileKey, file] of this.#settings) {
      const path = [...file.path.slice(0, -1), String(file.path.at(-1)).replace(/File$/, '')];
      if (dotted(path) === fileKey || keyAt(path)?.takes !== 'secret text') continue;
      const subject = this.subject(file.path);
      const secret = this.#settings.get(dotted(path));
      this.#settings.delete(fileKey);
      if (secret?.rank === file.rank) {
        this.problems.push(`${this.subject(path)} and ${subject} cannot both be set.`);
      } else if (typeof file.raw !== 'string') {
        this.problems.push(
          `${subject} ${missingQuotes(file.raw) ?? `must be a path, not ${show(file.raw)}`}.`,
        );
      } else if (hasEscapes(file.raw)) {
        this.problems.push(`${subject} ${escapesInPath}, not ${show(file.raw)}.`);
      } else if (secret === undefined || secret.rank < file.rank) {
        try {
          const origin = `${file.originOf(file.path)}, ${file.raw}`;
          const text = readFile(file.raw).trim();
          if (text === '') throw new Error('it is empty');
          if (text.includes('\n')) {
            this.problems.push(
              `${subject} names a file with several lines: it must contain only the secret.`,
            );
          }
          this.put(path, text, file.rank, () => origin);
          this.secretFiles.set(fileKey, file.raw);
        } catch (error) {
          this.#missingSecrets++;
          const { message, code = message } = error as NodeJS.ErrnoException;
          const why = looksLikePath(file.raw)
            ? message
            : `${code}. If the value is the secret itself, use ${dotted(path)}`;
          this.problems.push(`${subject} names a file that can't be read: ${why}.`);
        }
      }
    }
  }

  /** Finds a scalar or list that is set at an ancestor of `path`, where a section would be needed. */
  #above(path: Path): Setting | undefined {
    const above = path.slice(1).map((_, i) => this.#settings.get(dotted(path.slice(0, i + 1))));
    return above.find((setting) => setting !== undefined);
  }
}

/**
 * Drops final line breaks. An access list without a value becomes empty, because `principals:` is what
 * remains when the last name is removed. A misspelled one is left for the schema to report.
 */
function normalized(raw: unknown, path: Path): unknown {
  if (raw === null) return isAccessList(String(path.at(-1))) ? [] : null;
  if (Array.isArray(raw)) return raw.map((item, index) => normalized(item, [...path, index]));
  if (typeof raw === 'string') return withoutLineEnd(raw);
  if (typeof raw !== 'object') return raw;
  const kept = Object.entries(raw).filter(
    ([name, value]) => value !== null || isAccessList(name) || isKnown([...path, name]),
  );
  return Object.fromEntries(kept.map(([name, value]) => [name, normalized(value, [...path, name])]));
}

function isAccessList(name: string): boolean {
  return nearest(name, ['principals', 'readers']) !== undefined;
}

/** No message may show another name without a value, because YAML reads a secret in braces as such a name. */
function isKnown(path: Path): boolean {
  return Object.hasOwn(keyAt(path.slice(0, -1))?.keys ?? {}, String(path.at(-1)));
}

function blanksIn(raw: unknown, path: Path): Path[] {
  if (raw === null) return [path];
  if (typeof raw !== 'object') return [];
  return Object.entries(raw).flatMap(([name, value]) =>
    blanksIn(value, [...path, Array.isArray(raw) ? Number(name) : name]),
  );
}

/**
 * Creates an object without a prototype, so that names such as `constructor` are not mistaken for configured
 * keys.
 */
function emptySection(): Record<string, unknown> {
  return Object.create(null) as Record<string, unknown>;
}

/** Formats a value for an error message, on one line and with at most 80 characters. */
export function show(raw: unknown): string {
  // A wrong indentation can move a secret into any list or map.
  if (typeof raw === 'object' && raw !== null) return Array.isArray(raw) ? 'a list' : 'a map';
  const shown = JSON.stringify(raw);
  return shown.length > 80 ? `${shown.slice(0, 77)}…` : shown;
}
