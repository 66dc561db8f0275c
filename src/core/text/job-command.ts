import { runnable } from './advice.js';
import type { Message } from './message.js';

/**
 * Formats a `commitbridge jobs` command that an operator can paste into a shell.
 *
 * @param where the arguments that locate the job, such as its destination or `--config FILE`.
 */
export function jobCommand(action: string, token: string, where: readonly string[]): string {
  return commandLine('jobs', action, token, ...where);
}

export function commandLine(...words: readonly string[]): string {
  return ['commitbridge', ...words].map(quoted).join(' ');
}

function quoted(word: string): string {
  return /^[\w./:@%+=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

interface Configured {
  readonly options: { readonly commandOptions?: readonly string[] | undefined };
}

interface NamedJob {
  readonly token: string;
  readonly destination: string;
}

/**
 * The command that messages recommend for a job that has not ended, in backquotes. It chooses the ending
 * when it runs, so the advice stays safe even if the table changes before then.
 */
export function repairCommand(ctx: Configured, job: NamedJob): Message {
  return commandFor(ctx, 'repair', job);
}

/** A `jobs` command in backquotes, with the options that locate the job. */
export function commandFor(
  { options }: Configured,
  action: 'repair' | 'show',
  { token, destination }: NamedJob,
  ...flags: readonly string[]
): Message {
  return runnable(jobCommand(action, token, [destination, ...(options.commandOptions ?? []), ...flags]));
}

/** A commit may still wait on a daemon that has not noticed the loss of its driver. */
export const rerunAdvice =
  'An undecided job can still be published, even if its driver is dead. Abort the job first, and rerun it only if it has ended as aborted or rolled-back.';

/** The command that frees an idempotency key, in backquotes. */
export function forgetKeyCommand({ options }: Configured, key: string, destination: string): Message {
  const flags = options.commandOptions ?? [];
  // A key that begins with a dash would be taken for an option.
  const [first, ...rest] = key.startsWith('-')
    ? [...flags, '--', key, destination]
    : [key, destination, ...flags];
  return runnable(jobCommand('forget-key', first, rest));
}
