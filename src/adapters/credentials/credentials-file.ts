/** Reads credentials files of any store. No error quotes a file's content, because that is secret. */
import { readFile } from 'node:fs/promises';
import { textOf } from '../../core/text/text-file.js';
import { storeKey } from '../../core/text/advice.js';
import { msg, ErrorWithParts, type Text } from '../../core/text/message.js';
import { StoreError } from '../../ports/object-store.js';

export const CREDENTIALS_FILE_SETTING = storeKey('credentials.file');

/**
 * A problem with the content of a credentials file. `readCredentialsFile` adds the file's path to the
 * message.
 */
export class MalformedCredentials extends ErrorWithParts {}

/**
 * Reads and parses a credentials file.
 *
 * @param setting the configuration key or environment variable that names the file.
 * @throws StoreError that names the file, the setting and the cause.
 */
export async function readCredentialsFile<T>(
  path: string,
  setting: Text,
  parse: (text: string) => T,
): Promise<T> {
  const failure = (why: Text): StoreError =>
    new StoreError('no-credentials', msg`cannot use the credentials file ${path} (${setting}): ${why}`);
  const text = await readFile(path)
    .then((bytes) => textOf(bytes, 'it'))
    .catch((error: unknown) => {
      throw failure((error as Error).message);
    });
  if (text.trim() === '') throw failure('it is empty');
  try {
    return parse(text);
  } catch (error) {
    throw error instanceof MalformedCredentials ? failure(error) : error;
  }
}

/** Parses a JSON object, and trims the whitespace that pasting leaves around its names and string values. */
export function parseJsonObject(text: string): Readonly<Record<string, unknown>> {
  let json: unknown;
  try {
    json = JSON.parse(text.trim(), trimmed);
  } catch (error) {
    // Take only the position from the parser's message, because the rest may quote the secret.
    const position = / at position (\d+)(?: \(line \d+ column \d+\))?$/.exec((error as Error).message)?.[1];
    const before = text.slice(0, text.search(/\S/) + Number(position));
    const line = position === undefined ? '' : ` (line ${before.split('\n').length})`;
    throw new MalformedCredentials(`it is not valid JSON${line}`);
  }
  if (!isObject(json)) throw new MalformedCredentials('it must hold a single JSON object');
  return json;
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function trimmed(_name: string, value: unknown): unknown {
  if (typeof value === 'string') return value.trim();
  if (!isObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name.trim(), field]));
}

/**
 * Returns a single-line string field of a JSON object, or `undefined` if the field is missing, null or empty.
 */
export function stringField(json: Readonly<Record<string, unknown>>, name: string): string | undefined {
  const value = json[name] ?? '';
  if (typeof value !== 'string') throw new MalformedCredentials(`${name} must be a string in quotes`);
  // Spaces inside a value are allowed, because some S3-compatible servers accept passphrases as secrets.
  if (/[\p{C}\ufffd]/u.test(value))
    throw new MalformedCredentials(`${name} holds a line break or an invisible character: remove it`);
  return value === '' ? undefined : value;
}
