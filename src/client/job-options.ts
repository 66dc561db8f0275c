import { randomUUID } from 'node:crypto';
import { directoriesAbove } from '../core/destination/directories.js';
import { protocolVersion } from '../core/protocol-version.js';
import type { JobOptions } from './api.js';
import { attributesOf } from './attributes.js';
import type { JobSetup } from './connection.js';
import { failure } from './errors.js';

const flag = [true, false];

/** The values that each option takes. `undefined` stands for values that are checked where they are used. */
const choices: Readonly<Record<keyof JobOptions, readonly unknown[] | undefined>> = {
  conflictMode: ['append', 'replace', 'overwrite', 'fail'],
  conflictScope: ['destination', 'partitions'],
  replacePartitions: undefined,
  successMarker: [...flag, 'json'],
  publishManifest: flag,
  ignoreOtherWriters: flag,
  idempotencyKey: undefined,
  contentType: undefined,
  contentEncoding: undefined,
  cacheControl: undefined,
  tags: undefined,
  metadata: undefined,
  description: undefined,
  daemon: undefined,
  store: undefined,
  staging: undefined,
  signal: undefined,
};

/** JavaScript programs have no type check. A misspelled option must not turn an overwrite into an append. */
export function checkJobOptions(options: JobOptions): void {
  // An unset variable of `process.env` is undefined, which must not turn the key off.
  if ('idempotencyKey' in options && typeof options.idempotencyKey !== 'string') {
    throw failure(
      'INVALID_FIELD',
      `idempotencyKey must be a string, but its type is ${typeof options.idempotencyKey}: check that its variable is set, or omit the option`,
    );
  }
  // Without its names, an overwrite would replace the whole table.
  const names: unknown = 'replacePartitions' in options ? options.replacePartitions : [];
  if (!Array.isArray(names) || names.some((name) => typeof name !== 'string'))
    throw failure('INVALID_FIELD', "replacePartitions must be an array of strings, such as ['day=1']");
  for (const [name, value] of Object.entries(options) as [keyof JobOptions, unknown][]) {
    if (!Object.hasOwn(choices, name))
      throw failure('INVALID_FIELD', `${name} is not a job option: use ${Object.keys(choices).join(', ')}`);
    const allowed = choices[name];
    if (value === undefined || allowed === undefined || allowed.includes(value)) continue;
    throw failure(
      'INVALID_FIELD',
      `${name} must be one of ${allowed.join(', ')}, not ${JSON.stringify(value)}`,
    );
  }
}

function conflictModeOf(options: JobOptions): JobSetup['options']['conflictMode'] {
  const { conflictMode = options.replacePartitions === undefined ? 'append' : 'replace' } = options;
  return conflictMode === 'overwrite' ? 'replace' : conflictMode;
}

/** The directories that the job replaces whatever it writes, without those that are inside another. */
export function replacedDirectories(options: JobOptions): readonly string[] {
  if (conflictModeOf(options) !== 'replace') return [];
  const names = new Set(options.replacePartitions ?? (options.conflictScope === 'partitions' ? [] : ['']));
  return [...names].filter((name) => ![...directoriesAbove(name)].some((above) => names.has(above)));
}

export function setupOf(options: JobOptions): JobSetup {
  const { conflictScope = 'destination', successMarker = true } = options;
  const { idempotencyKey, replacePartitions } = options;
  const attributes = attributesOf(options);
  const parsed: JobSetup['options'] = {
    conflictMode: conflictModeOf(options),
    conflictScope: replacePartitions === undefined ? conflictScope : 'named',
    ...(replacePartitions !== undefined && { replacePartitions }),
    conflictPaths: [],
    allowOtherLocations: false,
    successMarker: successMarker !== false,
    ...(successMarker !== 'json' && { emptySuccessMarker: true }),
    ...(options.publishManifest === true && { publishManifest: true }),
    ...(attributes !== undefined && { attributes }),
    ...(idempotencyKey !== undefined && { idempotencyKey }),
  };
  return {
    setupId: randomUUID(),
    protocolVersion,
    description: shortened(options.description ?? ''),
    options: parsed,
  };
}

/** Fits a description or an abort reason into the protocol's 1,024 bytes. */
export function shortened(text: string): string {
  return Array.from(text.slice(0, 500)).slice(0, 250).join('');
}
