import { extname } from 'node:path';
import type { Daemon, JobOptions } from '../../client/api.js';
import { attributesOf } from '../../client/attributes.js';
import { parseDestination, spellDestination } from '../../config/destination/destination.js';
import { homeKeyOf } from '../../config/destination/home.js';
import { harmOfOverwrite } from '../../core/destination/wide-overwrite.js';
import { checkIdempotencyKey } from '../../core/job/idempotency-key.js';
import { quote, type StoreUri } from '../../core/uri.js';
import { daemonOf } from '../client-commands.js';
import { CommandError, exitCodes } from '../exit-codes.js';
import type { CliIo } from '../io.js';
import type { ParsedCommand } from '../options.js';
import { locateSource, type Source } from './source.js';

/** The command line of `publish`, parsed. */
export interface PublishRequest {
  readonly source: Source;
  /** As a URI. */
  readonly destination: string;
  readonly daemon: Daemon | undefined;
  readonly options: JobOptions;
  /** Whether a single file overwrites a directory without `--force`. */
  readonly mayMeanOneFile: boolean;
}

/** `replace` is the name that the libraries and the jar use. */
const modes = { append: 'append', overwrite: 'replace', replace: 'replace', fail: 'fail' } as const;
const scopes = { destination: 'destination', partitions: 'partitions' } as const;

export function parseRequest(parsed: ParsedCommand, { env }: CliIo): PublishRequest {
  const { values } = parsed;
  const [path = '', written, stray] = parsed.positionals;
  if (path === '' || written === undefined || stray !== undefined) {
    throw new CommandError(
      exitCodes.usage,
      'publish takes a directory or file and a destination, for example: commitbridge publish ./out s3://my-bucket/table',
    );
  }
  const idempotencyKey = values['idempotency-key']?.toString();
  checkIdempotencyKey(idempotencyKey);
  const partitions = parsed.lists['partition'] ?? [];
  const isNamed = partitions.length > 0;
  const options = {
    ...(isNamed && { replacePartitions: partitions }),
    ...(idempotencyKey !== undefined && { idempotencyKey }),
    conflictMode: choice('mode', values['mode'] ?? (isNamed ? 'overwrite' : 'append'), modes),
    conflictScope: choice('scope', values['scope'] ?? 'destination', scopes),
    successMarker: values['success-marker'] !== false,
    publishManifest: values['manifest'] === true,
    contentType: values['content-type']?.toString(),
    contentEncoding: values['content-encoding']?.toString(),
    cacheControl: values['cache-control']?.toString(),
    tags: keyValues('tag', parsed),
    metadata: keyValues('metadata', parsed),
    description: `commitbridge publish ${path}`,
    // This guard is for programs that write past their job by mistake, which `publish` never does.
    ignoreOtherWriters: true,
  };
  // Validate the attributes here, because a dry run sets up no job.
  attributesOf(options);
  const daemon = daemonOf(parsed, written, env);
  const uri = parseDestination(written, env, daemon === undefined);
  const isUnforcedOverwrite = options.conflictMode === 'replace' && !isNamed && values['force'] !== true;
  if (isUnforcedOverwrite) refuseWideOverwrite(uri, env);
  const source = { ...locateSource(path), destination: uri, skipsHidden: values['skip-hidden'] === true };
  refuseFileAsDestination(source, written);
  const mayMeanOneFile = isUnforcedOverwrite && source.fileName !== undefined;
  return { source, destination: spellDestination(uri, written), daemon, options, mayMeanOneFile };
}

/** A user of `cp` would expect `publish a.csv s3://bucket/b.csv` to create that object, not a directory. */
function refuseFileAsDestination({ fileName }: Source, written: string): void {
  const extension = extname(fileName ?? '');
  if (extension === '' || !written.endsWith(extension)) return;
  throw new CommandError(
    exitCodes.usage,
    `${quote(written)} looks like a file, but the destination is the directory that gets the file. Name that directory, or end the destination with a slash.`,
  );
}

function refuseWideOverwrite(destination: StoreUri, env: CliIo['env']): void {
  const harm = harmOfOverwrite(destination, homeKeyOf(env));
  if (harm !== undefined)
    throw new CommandError(exitCodes.usage, `An ${harm}. Name a table's directory, or add --force.`);
}

function keyValues(name: string, { lists }: ParsedCommand): Record<string, string> {
  const entries = new Map<string, string>();
  for (const text of lists[name] ?? []) {
    const [, key, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    if (key === undefined || value === undefined)
      throw new CommandError(exitCodes.usage, `--${name} takes KEY=VALUE, not ${quote(text)}.`);
    if (entries.has(key))
      throw new CommandError(exitCodes.usage, `--${name} sets ${quote(key)} twice. Remove one.`);
    entries.set(key, value);
  }
  return Object.fromEntries(entries);
}

function choice<T>(name: string, given: string | boolean, known: Readonly<Record<string, T>>): T {
  const word = String(given).toLowerCase();
  if (Object.hasOwn(known, word)) return known[word] as T;
  throw new CommandError(
    exitCodes.usage,
    `--${name} must be one of ${Object.keys(known).join(', ')}, not ${quote(String(given))}.`,
  );
}
