import { readThroughDaemon } from '../../client/daemon/read-through-daemon.js';
import { CommitbridgeError } from '../../client/errors.js';
import { ConfigError } from '../../config/config.js';
import { parseDestination, spellDestination } from '../../config/destination/destination.js';
import { isCommitterError } from '../../core/errors.js';
import { fileList, type FileListEntry, type RelativeFile } from '../../core/destination/file-list.js';
import type { StoreUri } from '../../core/uri.js';
import { readDirectly } from '../../staging/read-directly.js';
import { daemonOf, exitCodeOf } from '../client-commands.js';
import type { CommandDeps } from '../command.js';
import { CommandError, type ExitCode, exitCodes } from '../exit-codes.js';
import { printLine, type CliIo } from '../io.js';
import { loadCommandConfig } from '../load-config.js';
import { openQuietLogger } from '../open-logger.js';
import type { ParsedCommand } from '../options.js';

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
    const files = await (daemon === undefined
      ? read(location, parsed, deps)
      : readThroughDaemon(daemon, uri));
    const list = fileList(uri, files);
    if (parsed.values['json'] === true) for (const file of list) printLine(io, JSON.stringify(file));
    else printNames(io, list);
    // The process is ended soon after its command, and a slow reader of the pipe must still get the whole list.
    await new Promise((resolve) => io.stdout.write('', resolve));
    return exitCodes.ok;
  } catch (error) {
    if (error instanceof ConfigError) throw new CommandError(exitCodes.usage, error.message);
    if (!(error instanceof CommitbridgeError) && !isCommitterError(error)) throw error;
    throw new CommandError(exitCodeOf(error.reason), `${error.message} (${error.reason})`);
  }
}

/** A terminal gets escaped names. A program needs the exact ones. */
function printNames(io: CliIo, files: readonly FileListEntry[]): void {
  if (io.screenRows !== undefined) {
    for (const { uri } of files) printLine(io, uri);
    return;
  }
  const broken = files.find(({ uri }) => /[\r\n]/.test(uri));
  if (broken !== undefined)
    throw new CommandError(
      exitCodes.failed,
      `Cannot print one file per line, because ${JSON.stringify(broken.uri)} contains a line break. Use --json.`,
    );
  for (const { uri } of files) io.stdout.write(`${uri}\n`);
}

async function read(
  location: StoreUri,
  parsed: ParsedCommand,
  deps: CommandDeps,
): Promise<Iterable<RelativeFile>> {
  const { config } = loadCommandConfig(
    { ...parsed, root: { location, isExact: false, isReader: true } },
    deps,
  );
  const logger = openQuietLogger(config, deps.io);
  try {
    return await readDirectly(config, location, { buildApp: deps.buildApp, logger });
  } finally {
    await logger.close();
  }
}
