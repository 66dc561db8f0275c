import { homedir } from 'node:os';
import { isCommitterError } from '../../core/errors.js';
import { canonicalScheme, formatUri, parseUri, quote, type StoreUri } from '../../core/uri.js';
import { ConfigError } from '../config.js';
import type { Environment } from '../credentials.js';
import { secretInAddress, withoutCredentials } from '../secret-in-address.js';
import { searchedStaging } from '../staging.js';
import { azureAccountOf, azureCloudOf } from './cloud-stores.js';
import { realPathOf } from './local-paths.js';

/** The names that fsspec gives to some schemes. The Python package takes them too. */
const aliases: Readonly<Record<string, string>> = { az: 'abfss', gcs: 'gs', local: 'file' };
const schemes = ['s3', 'gs', 'abfss', 'oss', 'file'];
const examples = 'a directory, or an s3://, gs://, abfs:// or oss:// URI';

export interface Destination extends StoreUri {
  /** The authority of an OSS URI, if it names an endpoint after the bucket. */
  readonly ossHost?: string;
}

/** Formats a destination so that it still selects the same endpoint when it is parsed again. */
export function formatDestination(uri: Destination): string {
  return formatUri({ ...uri, bucket: uri.ossHost ?? uri.bucket });
}

/** True for a path without a scheme, which means something only on this machine. */
export function isPlainPath(text: string): boolean {
  return !/^(?:[a-z][a-z0-9+.-]*:\/\/|file:\/)/i.test(text);
}

/**
 * Reads a destination as people write it.
 *
 * @param isLocal whether a `file:` URI names a directory of this machine. The engine follows no symbolic link
 * below its root, so such a URI is resolved like a plain path.
 * @throws ConfigError
 */
export function parseDestination(text: string, env: Environment, isLocal = true): Destination {
  try {
    if (isPlainPath(text)) return requireUtf8(parsePath(text));
    const secret = secretInAddress(text);
    if (secret !== undefined)
      throw new ConfigError([
        `The destination must not contain ${secret}. Put credentials in the environment.`,
      ]);
    const uri = parseUri(withKnownScheme(text, env), 'The destination');
    const authority = text.split('/')[2] ?? '';
    if (uri.scheme === 'oss' && authority !== uri.bucket) return { ...requireUtf8(uri), ossHost: authority };
    return requireUtf8(uri.scheme === 'file' && isLocal ? parsePath(`/${uri.key}`) : uri);
  } catch (error) {
    if (isCommitterError(error)) throw new ConfigError([`${error.message}.`]);
    if (error instanceof ConfigError) throw error;
    throw new ConfigError([`Cannot use ${quote(text)} as a destination: ${(error as Error).message}.`]);
  }
}

/**
 * Reads a staging option as a URI. Returns `undefined` if it leaves the choice to the search.
 *
 * @throws ConfigError
 */
export function chosenStaging(text: string | undefined, env: Environment): string | undefined {
  if (text === undefined || text === searchedStaging) return undefined;
  try {
    return formatUri(parseDestination(text, env));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new ConfigError([`The staging root must be written like a destination. ${error.message}`]);
  }
}

/** Keeps a scheme such as `s3a` as it was written, because manifests repeat it for their readers. */
export function spellDestination(uri: Destination, written: string): string {
  const scheme = written.split(':')[0]?.toLowerCase() ?? '';
  const text = formatDestination(uri);
  return canonicalScheme(scheme) === uri.scheme && !isPlainPath(written)
    ? scheme + text.slice(uri.scheme.length)
    : text;
}

/** Node decodes invalid UTF-8 in arguments and paths as U+FFFD. The result names another directory. */
function requireUtf8(uri: StoreUri): StoreUri {
  if (!uri.key.includes('\ufffd')) return uri;
  throw new ConfigError([
    `The path of ${quote(formatUri(uri))} is not UTF-8. Rename the directory, or choose another destination.`,
  ]);
}

function parsePath(path: string): StoreUri {
  if (path === '') throw new ConfigError([`The destination is empty: name ${examples}.`]);
  if (process.platform === 'win32')
    throw new ConfigError([
      `Cannot write to the directory ${quote(path)}, because Windows is not supported. Run the program in WSL.`,
    ]);
  // Without this check, a mistyped URI would publish to a local directory called `s3` or `hdfs:`.
  if (
    /:\/\/|^\s*(?:file:|[a-z][a-z0-9]+:\/|(?:s3[an]?|gs|gcs|abfss?|wasbs?|az|oss)(?::|[^\w/]?\/\/))/i.test(
      path,
    )
  ) {
    throw new ConfigError([
      `${quote(withoutCredentials(path))} looks like a mistyped URI. A URI starts with a scheme, a colon and two slashes, as in s3://my-bucket. For a local directory, put ./ before its name.`,
    ]);
  }
  const expanded = path.replace(/^~(?=\/|$)/, () => homedir());
  return parseUri(`file://${realPathOf(expanded)}`, 'The destination');
}

function withKnownScheme(text: string, env: Environment): string {
  const colon = text.indexOf(':');
  const written = text.slice(0, colon).toLowerCase();
  const scheme = Object.hasOwn(aliases, written) ? (aliases[written] ?? '') : canonicalScheme(written);
  if (!schemes.includes(scheme)) throw new ConfigError([`Cannot use ${quote(text)}: name ${examples}.`]);
  const rest = text.slice(colon);
  const account = scheme === 'abfss' ? azureAccountOf(env) : undefined;
  if (account === undefined) return scheme + rest;
  return (
    scheme + rest.replace(/^:\/\/[^/@]+(?=\/|$)/, (start) => `${start}@${account}.dfs.${azureCloudOf(env)}`)
  );
}
