import { CommitbridgeError, engineFailure } from '../../client/errors.js';
import { ConfigError } from '../../config/config.js';
import { parseDestination, spellDestination } from '../../config/destination/destination.js';
import { isCommitterError } from '../../core/errors.js';
import type { RelativeFile } from '../../core/destination/file-list.js';
import { printable } from '../../core/text/printable.js';
import type { StoreUri } from '../../core/uri.js';
import { readDirectly } from '../../staging/read-directly.js';
import { checkDaemonStore, daemonOf, exitCodeOf } from '../client-commands.js';
import type { CommandDeps } from '../command.js';
import { CommandError, type ExitCode, exitCodes } from '../exit-codes.js';
import { printNotice, type CliIo } from '../io.js';
import { loadCommandConfig } from '../load-config.js';
import { openClientLogger } from '../open-logger.js';
import type { ParsedCommand } from '../options.js';
import { withConfiguration, withoutConfiguration } from '../wording.js';
import { printFiles } from './print-files.js';

export async function runLs(parsed: ParsedCommand, deps: CommandDeps): Promise<ExitCode> {
  const { io } = deps;
  const [written, stray] = parsed.positionals;
  if (written === undefined || stray !== undefined)
    throw new CommandError(
      exitCodes.usage,
      'ls takes one directory, for example: commitbridge ls s3://my-bucket/table',
    );
  try {
    const daemon = daemonOf(parsed, written, io.env);
    const location = parseDestination(written, io.env, daemon === undefined);
    const uri = spellDestination(location, written);
    await checkDaemonStore(daemon, uri, io.env, { readOnly: true });
    const files = await (daemon === undefined
      ? read(location, parsed, deps)
      : (await import('../../client/daemon/read-through-daemon.js')).readThroughDaemon(
          daemon,
          uri,
          warnOn(io),
        ));
    await printFiles(io, uri, files, parsed.values['json'] === true);
    return exitCodes.ok;
  } catch (error) {
    if (error instanceof ConfigError) throw new CommandError(exitCodes.usage, error.message);
    if (!(error instanceof CommitbridgeError) && !isCommitterError(error)) throw error;
    throw new CommandError(exitCodeOf(error.reason), `${error.message} (${error.reason})`);
  }
}

function warnOn(io: CliIo): (warnings: readonly string[]) => void {
  return (warnings) => {
    for (const warning of warnings) printNotice(io, printable(warning));
  };
}

async function read(
  location: StoreUri,
  parsed: ParsedCommand,
  deps: CommandDeps,
): Promise<Iterable<RelativeFile>> {
  const { config, isDerived } = loadCommandConfig(
    { ...parsed, root: { location, isExact: false, isReader: true } },
    deps,
  );
  const wording = isDerived ? withoutConfiguration : withConfiguration;
  const logger = openClientLogger(config, deps.io, wording);
  try {
    return await readDirectly(config, location, { buildApp: deps.buildApp, logger, warn: warnOn(deps.io) });
  } catch (error) {
    throw isCommitterError(error) ? engineFailure(error, wording, error) : error;
  } finally {
    await logger.close();
  }
}
