/**
 * Formats a `commitbridge jobs` command that an operator can paste into a shell.
 *
 * @param where the arguments that locate the job's staging root, such as its destination or `--config FILE`.
 */
export function jobCommand(action: string, token: string, where: readonly string[]): string {
  return ['commitbridge', 'jobs', action, token, ...where].map(quoted).join(' ');
}

/** Matches what {@link jobCommand} returns, and nothing that a shell would take for more than one command. */
export const jobCommandSyntax = /commitbridge jobs(?: (?:[\w./:@%+=-]+|'[^']*'(?:\\''[^']*')*))+/;

function quoted(word: string): string {
  return /^[\w./:@%+=-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
