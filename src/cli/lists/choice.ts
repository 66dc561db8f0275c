import { isCommitterError } from '../../core/errors.js';
import { parseUri, type StoreUri } from '../../core/uri.js';
import { CommandError, exitCodes } from '../exit-codes.js';
import type { Option, Options, ParsedCommand } from '../options.js';
import { prefixOf } from '../root-argument.js';

/** The filter options that `jobs list` and `uploads list` share. */
export function choiceOptions(what: string, states: readonly string[]): Options {
  const of = ['list'];
  const age: Pick<Option, 'type' | 'placeholder' | 'of'> = { type: 'string', placeholder: 'AGE', of };
  return {
    state: {
      type: 'string',
      placeholder: 'STATE',
      words: states,
      of,
      doc: `Only list ${what} in one of these states, separated by commas: ${states.join(', ')}.`,
    },
    'newer-than': { ...age, doc: `Only list entries newer than this age, such as 45m, 12h or 7d.` },
    limit: { type: 'string', placeholder: 'NUMBER', of, doc: 'List at most this many entries.' },
  };
}

/** Returns the states given with `--state`, or `undefined` if the option was not given. */
export function parseStates(
  { values }: ParsedCommand,
  states: readonly string[],
): ReadonlySet<string> | undefined {
  const text = values['state'];
  if (typeof text !== 'string') return undefined;
  const given = text.split(',').map((word) => word.trim().toLowerCase());
  const unknown = given.find((word) => !states.includes(word));
  if (unknown === undefined) return new Set(given);
  throw new CommandError(
    exitCodes.usage,
    `--state takes ${states.join(', ')}, or a comma-separated list of them, not "${unknown}".`,
  );
}

export function parsePrefix(parsed: ParsedCommand): StoreUri | undefined {
  const text = prefixOf(parsed);
  if (text === undefined) return undefined;
  try {
    return parseUri(text, '--prefix');
  } catch (error) {
    if (!isCommitterError(error)) throw error;
    throw new CommandError(exitCodes.usage, `${error.message}.`);
  }
}

/** Returns the value of `--limit`, or `Infinity` if the option was not given. */
export function parseLimit({ values }: ParsedCommand): number {
  const text = values['limit'];
  if (typeof text !== 'string') return Infinity;
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new CommandError(exitCodes.usage, `--limit takes a positive whole number, not "${text}".`);
}
