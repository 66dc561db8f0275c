import { toCommitterError } from '../app/support/store-errors.js';
import { type CommitterError, type ErrorReasonName, isCommitterError } from '../core/errors.js';
import type { Config } from '../config/config.js';
import { printable } from '../core/text/printable.js';
import { isStoreError } from '../ports/object-store.js';
import { resolveStagings } from '../staging/resolve-stagings.js';
import type { App } from './app.js';
import type { CommandDeps } from './command.js';
import { CommandError, type ExitCode, exitCodes } from './exit-codes.js';
import { Progress } from './lists/progress.js';
import { loadCommandConfig } from './load-config.js';
import { openLogger, openQuietLogger } from './open-logger.js';
import type { ParsedCommand } from './options.js';

/** Errors of a job recommend these commands, also to teams that have nothing but a token. */
const whoCanRun =
  "This command does not go through a daemon, so it needs the daemon's configuration and store credentials. If you have only a token, ask the daemon's operator to run it.";

export interface AppUse {
  readonly isReadOnly: boolean;
  /** The command is the driver of a job, and reports on that job itself. */
  readonly runsJob?: boolean;
}

/**
 * Runs a command that accesses the stores directly, without a daemon. It maps engine errors to exit codes.
 */
export async function withApp<T>(
  parsed: ParsedCommand,
  deps: CommandDeps,
  work: (app: App, config: Config) => Promise<T>,
  { isReadOnly, runsJob = false }: AppUse,
): Promise<T> {
  const loaded = loadOperatorConfig(parsed, deps);
  const logger = (runsJob ? openQuietLogger : openLogger)(loaded, deps.io);
  const progress = new Progress(deps.io);
  let app: App | undefined;
  try {
    const destination = parsed.root?.location;
    const config = await resolveStagings(loaded, {
      buildApp: deps.buildApp,
      logger,
      destination,
      isReadOnly,
    });
    // With its driver's process, the next command on this host can end a killed job without waiting.
    const driverPid = runsJob ? process.pid : undefined;
    app = await deps.buildApp({ config, logger, metrics: progress, isReadOnly, driverPid });
    return await work(app, config);
  } catch (thrown) {
    const error = isStoreError(thrown) ? toCommitterError(thrown, 'the configured roots') : thrown;
    if (!isCommitterError(error)) throw error;
    throw commandErrorOf(error);
  } finally {
    progress.end();
    await app?.close();
    await logger.close();
  }
}

function loadOperatorConfig(parsed: ParsedCommand, deps: CommandDeps): Config {
  try {
    return loadCommandConfig(parsed, deps).config;
  } catch (error) {
    // A command that an error recommends always names its destination, and never sets a configuration key.
    const mayBeRecommended = parsed.root !== undefined && parsed.configFlags.length === 0;
    if (!(error instanceof CommandError) || !mayBeRecommended) throw error;
    throw new CommandError(error.exitCode, `${error.message}\n${whoCanRun}`);
  }
}

export function commandErrorOf({ reason, message }: CommitterError): CommandError {
  const advice = reason === 'STORE_ACCESS_DENIED' ? `\n${whoCanRun}` : '';
  return new CommandError(exitCodeOf(reason), `${printable(message)} (${reason})${advice}`);
}

function exitCodeOf(reason: ErrorReasonName): ExitCode {
  switch (reason) {
    case 'STORE_UNAVAILABLE':
      return exitCodes.unreachable;
    case 'INVALID_FIELD':
    case 'OUTSIDE_ROOTS':
      return exitCodes.usage;
    case 'JOB_NOT_FOUND':
    case 'JOB_ABORTED':
    case 'JOB_COMMITTED':
    case 'JOB_SUPERSEDED':
    case 'KEY_IN_DOUBT':
    case 'OVERWROTE_OBJECTS':
    case 'TABLE_DAMAGED':
    case 'UNSUPPORTED':
      return exitCodes.expectation;
    default:
      return exitCodes.failed;
  }
}
