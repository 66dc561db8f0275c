import { isAbsolute, resolve } from 'node:path';
import { defaultStagingKey } from '../core/layout/staging-layout.js';
import { formatUri } from '../core/uri.js';
import type { Config } from './config.js';
import { keyAt } from './keys.js';
import type { ConfigFlag, LoadedConfig } from './load.js';

interface Sources {
  readonly file?: string | undefined;
  readonly endpoint?: string | undefined;
  readonly staging?: string | undefined;
  /** Each is the argument of a `--set`. */
  readonly settings?: readonly string[];
}

/** Adds the options with which a recommended `commitbridge` command finds the jobs of this configuration. */
export function withCommandOptions(
  config: Config,
  { file, endpoint, staging, settings = [] }: Sources,
): Config {
  const options = { '--config': file && resolve(file), '--endpoint-url': endpoint, '--staging': staging };
  const commandOptions = Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [name, value],
  );
  return { ...config, commandOptions: [...commandOptions, ...settings.flatMap((each) => ['--set', each])] };
}

/**
 * The settings of stores and roots that another process would miss: those from flags, and paths that depend
 * on the working directory. Secrets are left out.
 */
export function settingsToRepeat(
  { effective, secretFiles }: LoadedConfig,
  flags: readonly ConfigFlag[],
): string[] {
  const files = Array.from(secretFiles, ([path, shown]) => ({ path, shown, origin: '' }));
  const ofStores = [...effective, ...files].flatMap(({ path, shown, origin }) => {
    const takes = path.startsWith('stores.') ? keyAt(path.split('.'))?.takes : undefined;
    const isFlag = flags.some((flag) => `${path}.`.startsWith(`${flag.path}.`));
    if (takes === undefined || takes === 'secret text') return [];
    const text = typeof shown === 'string' ? shown : JSON.stringify(shown);
    if (takes === 'path' && !isAbsolute(text)) return `${path}=${resolve(text)}`;
    return isFlag && origin !== 'default' ? `${path}=${text}` : [];
  });
  const roots = flags.findLast(({ path }) => path === 'roots');
  return roots === undefined ? ofStores : [...ofStores, `roots=${roots.value}`];
}

/** For a daemon that a program has configured in a way that its user cannot repeat. */
export function sourcesLike({ roots: [root], stores }: Config): Sources {
  if (root === undefined) return {};
  const { staging, location } = root;
  const isFound = staging.bucket === location.bucket && staging.key.endsWith(defaultStagingKey);
  return { endpoint: stores.get(root.store)?.endpoint, staging: isFound ? undefined : formatUri(staging) };
}
