import { nearest } from '../config/nearest.js';
import { checkCommand } from './check/check.js';
import type { Command, CommandDeps } from './command.js';
import { completionCommand } from './completion/completion.js';
import { CommandError, type ExitCode, exitCodes } from './exit-codes.js';
import { reportFailure } from './failure.js';
import { gcCommand } from './gc.js';
import { helpOf, overview } from './help.js';
import { historyCommand } from './history/history.js';
import { undoCommand } from './history/undo.js';
import { print } from './io.js';
import { jobsCommand } from './jobs/jobs.js';
import { lsCommand } from './ls/ls.js';
import { parseCommand } from './options.js';
import { publishCommand } from './publish/publish.js';
import { serveCommand } from './serve/serve-command.js';
import { uploadsCommand } from './uploads.js';
import { versionCommand } from './version.js';

const commands: readonly Command[] = [
  publishCommand,
  lsCommand,
  serveCommand,
  checkCommand,
  jobsCommand,
  historyCommand,
  undoCommand,
  gcCommand,
  uploadsCommand,
  completionCommand(() => commands),
  versionCommand,
];

/** Runs one command line and returns its exit code. It never throws: errors are written to stderr. */
export async function runCli(args: readonly string[], deps: CommandDeps): Promise<ExitCode> {
  try {
    return await dispatch(args, deps);
  } catch (error) {
    return reportFailure(error, deps.io, isDaemon(args));
  }
}

/**
 * Returns true if the arguments ask to run the daemon. It does not parse them, so it also works if a flag is
 * invalid.
 */
function isDaemon([name, ...rest]: readonly string[]): boolean {
  return name === serveCommand.name && !rest.includes('--print-config');
}

async function dispatch(args: readonly string[], deps: CommandDeps): Promise<ExitCode> {
  const [name, ...rest] = args;
  if (name === undefined) throw new CommandError(exitCodes.usage, overview(commands));
  if (name === 'help' || name === '--help' || name === '-h') {
    const [about = '-', ...words] = rest;
    print(deps.io, about.startsWith('-') ? overview(commands) : helpOf(commandOf(about), words));
    return exitCodes.ok;
  }
  const command = commandOf(name === '--version' || name === '-v' ? versionCommand.name : name);
  if (rest.includes('--help') || rest.includes('-h')) {
    print(deps.io, helpOf(command, rest));
    return exitCodes.ok;
  }
  return command.run(parseCommand(rest, command.options, deps.io.env), deps);
}

function commandOf(name: string): Command {
  const command = commands.find((candidate) => candidate.name === name);
  if (command !== undefined) return command;
  const hint = nearest(name, [...commands.map((candidate) => candidate.name), '--help', '--version']);
  const didYouMean = hint === undefined ? '' : ` Did you mean ${hint}?`;
  throw new CommandError(
    exitCodes.usage,
    `There is no command ${name}.${didYouMean} See commitbridge --help.`,
  );
}
