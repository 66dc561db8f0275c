import { jobCommand } from '../../core/text/job-command.js';
import type { AppContext } from '../context.js';

/**
 * The command that messages recommend for a job that has not ended, in backquotes. It chooses the ending when it runs,
 * so the advice stays safe however the table changes until then.
 */
export function repairCommand(
  { options }: Pick<AppContext, 'options'>,
  { token, destination }: { readonly token: string; readonly destination: string },
): string {
  return `\`${jobCommand('repair', token, [destination, ...(options.commandOptions ?? [])])}\``;
}
