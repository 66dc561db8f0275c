import type * as z from 'zod';
import { pushAll } from '../core/collections/push-all.js';
import { allKeys, dotted, type Key, keyAt, type Path } from './keys.js';
import { nearest } from './nearest.js';
import { missingQuotes } from './quotes.js';
import { schema, type SchemaValues } from './schema.js';
import { type Settings, show } from './settings.js';

/** The final value of one key and its source, for `--print-config`. */
export interface Effective {
  readonly path: string;
  /** The value as a user would write it, or `***` for a secret. */
  readonly shown: unknown;
  readonly origin: string;
}

export interface Resolved {
  /** `undefined` if schema validation failed. */
  readonly values: SchemaValues | undefined;
  readonly effective: readonly Effective[];
}

/** The value types that are plain strings, for which missing quotes are a likely mistake. */
const texts: ReadonlySet<string | undefined> = new Set(['text', 'secret text', 'path']);

export function resolve(settings: Settings, problems: string[]): Resolved {
  const input = settings.nested();
  const { data, error } = schema.safeParse(input);
  for (const issue of error?.issues ?? []) pushAll(problems, messagesForIssue(issue, input, settings));
  return { values: data, effective: effectiveOf(allKeys, input, [], settings) };
}

function messagesForIssue(issue: z.core.$ZodIssue, input: unknown, settings: Settings): string[] {
  const { path } = issue;
  const key = keyAt(path);
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((name) => {
      if (name.includes('.'))
        return `${settings.subject([...path, name])} is not a key of the configuration. Write it as nested YAML, without the dots that --print-config shows.`;
      const hint = nearest(name, Object.keys(key?.keys ?? {}));
      const didYouMean = hint === undefined ? '' : ` Did you mean ${dotted([...path, hint])}?`;
      return `${settings.subject([...path, name])} is not a key of the configuration.${didYouMean}`;
    });
  }
  const subject = settings.subject(path);
  if (issue.code === 'invalid_key') return [`${subject} ${issue.issues[0]?.message ?? ''}.`];
  const raw = path.reduce<unknown>(valueIn, input);
  if (raw === undefined) {
    const description = key?.description ?? '';
    return [`${dotted(path)} is missing: ${description.charAt(0).toLowerCase()}${description.slice(1)}`];
  }
  if (key?.keys !== undefined) return [`${subject} must be a map of keys and values.`];
  if (key?.named !== undefined) return [`${subject} must be a map of names, each with its own keys.`];
  if (key?.items !== undefined) return [`${subject} must be a list, not ${show(raw)}.`];
  const quotes = texts.has(key?.takes) ? missingQuotes(raw) : undefined;
  if (quotes !== undefined) return [`${subject} ${quotes}.`];
  return [`${subject} ${issue.message}${key?.takes === 'secret text' ? '' : `, not ${show(raw)}`}.`];
}

function effectiveOf(key: Key, value: unknown, path: Path, settings: Settings): Effective[] {
  const { keys, named, items } = key;
  const below = (child: Key, name: PropertyKey): Effective[] =>
    effectiveOf(child, valueIn(value, name), [...path, name], settings);
  if (keys !== undefined) {
    return Object.entries(keys).flatMap(([name, child]) => below(child, name));
  }
  if (named !== undefined) {
    return Object.keys(value ?? {}).flatMap((name) => below(named, name));
  }
  if (items?.keys !== undefined) {
    return Array.isArray(value) ? value.flatMap((_, i) => below(items, i)) : [];
  }
  const shown = key.takes === 'secret text' && value !== undefined ? '***' : plain(value ?? key.default);
  const origin = value === undefined ? 'default' : settings.originOf(path);
  return shown === undefined ? [] : [{ path: dotted(path), shown, origin }];
}

function valueIn(value: unknown, name: PropertyKey): unknown {
  return (value as Readonly<Record<PropertyKey, unknown>> | undefined)?.[name];
}

/** Converts numeric and boolean strings, so that they are printed without quotes. */
function plain(value: unknown): unknown {
  return typeof value === 'string' && /^(\d+|true|false)$/.test(value) ? JSON.parse(value) : value;
}
