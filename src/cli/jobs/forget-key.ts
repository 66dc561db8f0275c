import type { ForgottenKey } from '../../app/operator/forget-key.js';
import { printable } from '../../core/text/printable.js';
import { quote } from '../../core/uri.js';
import type { CommandDeps } from '../command.js';
import { CommandError, type ExitCode, exitCodes } from '../exit-codes.js';
import { withTable } from '../history/with-table.js';
import { print, printJson } from '../io.js';
import type { ParsedCommand } from '../options.js';

/**
 * Runs `jobs forget-key`. An unused key is no error, so that a task can drop its partition and free its key
 * in every try.
 */
export async function runForgetKey(given: ParsedCommand, deps: CommandDeps): Promise<ExitCode> {
  const [, key, ...rest] = given.positionals;
  if (key === undefined || rest.length !== 1) {
    throw new CommandError(
      exitCodes.usage,
      'jobs forget-key takes an idempotency key and the destination of its job. For example: commitbridge jobs forget-key orders/2026-03-01 s3://lake/orders',
    );
  }
  const result = await withTable('jobs forget-key', given, deps, { isReadOnly: false }, ({ jobs }, table) =>
    jobs.forgetKey(key, table),
  );
  if (given.values['json'] === true) printJson(deps.io, result);
  else print(deps.io, printable(describe(result)));
  return exitCodes.ok;
}

function describe({ idempotencyKey, destination, root, forgotten, usedBy }: ForgottenKey): string {
  const key = `the key ${quote(idempotencyKey)} for ${destination}`;
  if (!forgotten)
    return `Nothing was changed, because no job in ${root} has used ${key}. If you expected one, name its exact destination and staging root.`;
  const job = usedBy === undefined ? 'the earlier job' : `job ${usedBy}`;
  return `Forgot ${key}. Its next run publishes, even if the table still has rows of ${job}.`;
}
