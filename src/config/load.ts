import { readFileSync } from 'node:fs';
import { basename, resolve as absolute } from 'node:path';
import { textOf } from '../core/text/text-file.js';
import { type Config, ConfigError } from './config.js';
import { refuseContradictions } from './contradictions.js';
import type { StoreKeys } from './destination/cloud-stores.js';
import type { DerivedKeys } from './destination/derive.js';
import { type Effective, resolve } from './resolve.js';
import { ranks, Settings } from './settings.js';
import { putEnv, putFile, putText } from './sources.js';
import { validate } from './validate.js';

export interface ConfigSources {
  /** Path of the YAML file. */
  readonly file?: string | undefined;
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly flags?: readonly ConfigFlag[];
  /** Called if no source has `roots`. Every other source overrides the keys that it returns. */
  readonly derive?: (hasStores: boolean, credentials: StoreKeys) => DerivedKeys | undefined;
}

export interface ConfigFlag {
  /** The key's dotted path, such as `log.level`. */
  readonly path: string;
  readonly value: string;
  /** Where the value came from, for messages, such as `flag --log-level`. */
  readonly origin: string;
}

export interface LoadedConfig {
  readonly config: Config;
  readonly effective: readonly Effective[];
  readonly secretFiles: ReadonlyMap<string, string>;
  /** True if the roots came from `derive`. */
  readonly isDerived: boolean;
}

/**
 * Loads the configuration. For each key, flags override the environment, which overrides the file and the
 * defaults. Throws a {@link ConfigError} that lists every problem.
 */
export function loadConfig(sources: ConfigSources): LoadedConfig {
  const problems: string[] = [];
  const settings = new Settings(problems);
  if (sources.file !== undefined) {
    putFile(settings, readConfigFile(sources.file), basename(sources.file), problems);
  }
  for (const { path, value, origin } of sources.flags ?? []) {
    putText(settings, path.split('.'), value, ranks.flag, origin, problems);
  }
  putEnv(settings, sources.env ?? {}, problems);
  const derived =
    settings.has('roots') || problems.length > 0
      ? undefined
      : sources.derive?.(settings.has('stores'), settings.section('stores.main.credentials'));
  settings.put([], derived, ranks.derived, () => 'derived from the destination');
  const misplaced = settings.misplacedSecrets();
  if (misplaced.length > 0) throw new ConfigError([...problems, ...misplaced]);
  const blank = settings.blankKeys();
  if (blank.length > 0) throw new ConfigError([...problems, ...blank]);
  settings.readSecrets(readText);
  const { values, effective } = resolve(settings, problems);
  if (values === undefined || problems.length > 0) {
    throw new ConfigError(problems, problems.length === settings.missingSecrets);
  }
  const config = validate(values, problems, sources.env ?? {});
  refuseContradictions(effective, problems);
  if (problems.length > 0) throw new ConfigError(problems);
  return { config, effective, secretFiles: settings.secretFiles, isDerived: derived !== undefined };
}

function readConfigFile(path: string): string {
  try {
    return readText(path);
  } catch (error) {
    throw new ConfigError([`The configuration file can't be read: ${(error as Error).message}.`]);
  }
}

/** Resolves the path first, so that Node's error message shows the absolute path. */
function readText(path: string): string {
  return textOf(readFileSync(absolute(path)), absolute(path));
}
