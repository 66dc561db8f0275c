// For the commands that work either through a daemon or without one.
import type { Daemon } from '../client/api.js';
import { chooseDaemon } from '../client/daemon/daemon-options.js';
import { CommandError, type ExitCode, exitCodes } from './exit-codes.js';
import type { CliIo } from './io.js';
import type { ParsedCommand } from './options.js';

/** Options that configure a store take precedence over a daemon in the environment. */
export function daemonOf(
  { values, configFlags }: ParsedCommand,
  destination: string,
  env: CliIo['env'],
): Daemon | undefined {
  const address = typeof values['daemon'] === 'string' ? values['daemon'] : undefined;
  const isConfigured =
    values['config'] !== undefined ||
    values['endpoint-url'] !== undefined ||
    values['staging'] !== undefined ||
    configFlags.some(({ path }) => /^(?:stores|roots)\b/.test(path));
  if (!isConfigured) return chooseDaemon(address, destination, env);
  if (address === undefined) return undefined;
  throw new CommandError(
    exitCodes.usage,
    'A daemon uses its own configuration. Remove --daemon, or remove --config, --endpoint-url, --staging and the keys of stores and roots.',
  );
}

/** Refuses a daemon whose store is not the one that the environment names. */
export async function checkDaemonStore(
  daemon: Daemon | undefined,
  directory: string,
  env: CliIo['env'],
  access: { readonly readOnly: boolean },
): Promise<void> {
  if (daemon !== undefined)
    await (await import('../wiring/same-store.js')).requireSameStore(daemon, directory, env, access);
}

export function exitCodeOf(reason: string): ExitCode {
  switch (reason) {
    case 'DESTINATION_EXISTS':
      return exitCodes.expectation;
    case 'STORE_UNAVAILABLE':
    case 'DAEMON_UNREACHABLE':
      return exitCodes.unreachable;
    case 'INVALID_FIELD':
    case 'OUTSIDE_ROOTS':
    case 'KEY_TOO_LONG':
      return exitCodes.usage;
    default:
      return exitCodes.failed;
  }
}
