import { parseDestination } from '../../config/destination/destination.js';
import type { StoreUri } from '../../core/uri.js';
import type { App } from '../app.js';
import type { CommandDeps } from '../command.js';
import type { ParsedCommand } from '../options.js';
import { withRootArgument } from '../root-argument.js';
import { withApp, type AppUse } from '../with-app.js';

/** Runs a command whose last argument is a table, and gives it that table as jobs name it. */
export function withTable<T>(
  command: string,
  given: ParsedCommand,
  deps: CommandDeps,
  how: AppUse,
  work: (app: App, table: StoreUri) => Promise<T>,
): Promise<T> {
  const text = given.positionals.at(-1) ?? '';
  const parsed = withRootArgument(command, given, [text], deps.io);
  const run = (app: App): Promise<T> => {
    const location = parsed.root?.location;
    // A configured root may be a symbolic link. Its jobs then have a destination that is not resolved.
    const isResolved = location !== undefined && app.engine.roots.rootOf(location) !== undefined;
    return work(app, isResolved ? location : parseDestination(text, deps.io.env, false));
  };
  return withApp(parsed, deps, run, how);
}
