// An overwrite replaces a directory, even if the source is one file. A user of `cp` expects otherwise.
import type { Connection } from '../../client/connection.js';
import { printable } from '../../core/text/printable.js';
import { quote } from '../../core/uri.js';
import { CommandError, exitCodes } from '../exit-codes.js';
import type { CliIo } from '../io.js';
import { plannedChanges } from './dry-run.js';
import type { PublishRequest } from './request.js';

const advice = 'To replace only the file of the same name, leave out --mode.';

/**
 * Returns the request to run. It deletes other files only with `--force`, or with the user's consent.
 *
 * @throws CommandError
 */
export async function guardOtherFiles(
  connection: Connection,
  request: PublishRequest,
  confirm: CliIo['confirm'],
): Promise<PublishRequest> {
  if (!request.mayMeanOneFile) return request;
  const others = await otherFiles(connection, request);
  // Another writer may add a file between this listing and the commit. An append keeps that file.
  if (others === undefined) return { ...request, options: { ...request.options, conflictMode: 'append' } };
  const problem = `The source is a single file, but the overwrite of ${request.destination} deletes ${others}. ${advice}`;
  if (await confirm?.(printable(`${problem} Continue?`))) return request;
  const why =
    confirm === undefined ? `${problem} To delete them, add --force.` : 'The overwrite was not confirmed.';
  throw new CommandError(exitCodes.expectation, `${why} Nothing was published.`);
}

async function otherFiles(
  connection: Connection,
  { source, options }: PublishRequest,
): Promise<string | undefined> {
  // A daemon lists files only for a running job.
  if (connection.dataFiles === undefined) return 'any other files there';
  for await (const { action, path } of plannedChanges(connection, source, options))
    if (action === 'delete') return `the other files there, such as ${quote(path)}`;
  return undefined;
}
