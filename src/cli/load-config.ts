import { settingsToRepeat, sourcesLike, withCommandOptions } from '../config/command-options.js';
import { ConfigError } from '../config/config.js';
import { deriveKeys } from '../config/destination/derive.js';
import { type ConfigSources, type LoadedConfig, loadConfig } from '../config/load.js';
import type { CommandDeps } from './command.js';
import { CommandError, exitCodes } from './exit-codes.js';
import type { ParsedCommand } from './options.js';

const nothingConfigured = `No root was given. Add a bucket or a directory as the last argument, or use --config FILE. For example:

  commitbridge serve s3://my-bucket
  commitbridge jobs list ./lake`;

/**
 * Loads a command's configuration. An invalid one ends the command with exit code 2, or with 1 if a retry may
 * succeed.
 */
export function loadCommandConfig(parsed: ParsedCommand, { io: { env } }: CommandDeps): LoadedConfig {
  const { configFile: file, configFlags: flags, root } = parsed;
  const endpoint = parsed.values['endpoint-url']?.toString();
  const staging = parsed.values['staging']?.toString();
  const derive: ConfigSources['derive'] = (hasStores, credentials) => {
    if (root !== undefined)
      return deriveKeys(root.location, env, { ...root, endpoint, staging, credentials });
    if (file === undefined && !hasStores) throw new ConfigError([nothingConfigured]);
    return undefined;
  };
  try {
    const loaded = loadConfig({ file, env, flags, derive });
    if (!loaded.isDerived) refuseIgnoredArguments(parsed);
    // The Python package deletes its daemon's file, and the Spark plugin may configure its daemon without
    // one.
    const isPrivate =
      env[file === undefined ? '_COMMITBRIDGE_DRIVER_PID' : '_COMMITBRIDGE_TEMPORARY_CONFIG'] !== undefined;
    const settings = settingsToRepeat(loaded, flags);
    const sources = isPrivate ? sourcesLike(loaded.config) : { file, endpoint, staging, settings };
    return { ...loaded, config: withCommandOptions(loaded.config, sources) };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new CommandError(error.isTransient ? exitCodes.failed : exitCodes.usage, error.message);
  }
}

function refuseIgnoredArguments({ root, values }: ParsedCommand): void {
  if (root?.isExact === true)
    throw new ConfigError(['The configuration already has roots. Remove them, or remove the root argument.']);
  if (values['staging'] !== undefined)
    throw new ConfigError([
      'The configuration already has roots, so --staging does not apply. Set roots[].staging instead.',
    ]);
  if (values['endpoint-url'] !== undefined) {
    throw new ConfigError([
      'The configuration already has roots, so --endpoint-url does not apply. Set stores.NAME.endpoint instead.',
    ]);
  }
}
