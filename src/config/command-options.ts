import { resolve } from 'node:path';
import { defaultStagingKey } from '../core/layout/staging-layout.js';
import { formatUri } from '../core/uri.js';
import type { Config } from './config.js';

interface Sources {
  readonly file?: string | undefined;
  readonly endpoint?: string | undefined;
  readonly staging?: string | undefined;
}

/** Adds the options with which a recommended `commitbridge` command finds the jobs of this configuration. */
export function withCommandOptions(config: Config, { file, endpoint, staging }: Sources): Config {
  const options = { '--config': file && resolve(file), '--endpoint-url': endpoint, '--staging': staging };
  const commandOptions = Object.entries(options).flatMap(([name, value]) =>
    value === undefined ? [] : [name, value],
  );
  return { ...config, commandOptions };
}

/** For a daemon that a program has configured in a way that its user cannot repeat. */
export function sourcesLike({ roots: [root], stores }: Config): Sources {
  if (root === undefined) return {};
  const { staging, location } = root;
  const isFound = staging.bucket === location.bucket && staging.key.endsWith(defaultStagingKey);
  return { endpoint: stores.get(root.store)?.endpoint, staging: isFound ? undefined : formatUri(staging) };
}
