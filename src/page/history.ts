import { newestJobs } from '../app/history/read-history.js';
import type { RecordsContext } from '../app/records/context.js';
import { toError } from '../app/support/store-errors.js';
import { describePastJob, type JobInHistory } from '../core/history/changes.js';
import { commandLine } from '../core/text/job-command.js';
import { formatUri, hideCredentials, parseUri } from '../core/uri.js';

export interface HistoryView {
  readonly table: string;
  /** Newest first. */
  readonly jobs: readonly (JobInHistory & {
    readonly next: readonly { readonly does: string; readonly command: string }[];
  })[];
  readonly problems: readonly string[];
  /** The command that lists the older jobs, if there are any. */
  readonly more?: string;
}

const shownJobs = 50;
/** The store's retries can take minutes, and a user is waiting. */
const patienceMs = 10_000;

/** Reads the history of a table that a visitor has named. It reports a failure in the view. */
export async function historyOf(
  ctx: RecordsContext,
  typed: string,
  options: readonly string[],
): Promise<HistoryView> {
  let cancelTimer = (): void => undefined;
  try {
    const uri = parseUri(typed.startsWith('/') ? `file://${typed}` : typed, 'The table');
    const table = formatUri(uri);
    const found = await Promise.race([
      newestJobs(ctx, uri, shownJobs + 1),
      new Promise<undefined>(
        (resolve) => (cancelTimer = ctx.clock.after(patienceMs, () => resolve(undefined))),
      ),
    ]);
    if (found === undefined)
      return { table, jobs: [], problems: ['The store has not sent the history in time.'] };
    const jobs = found.jobs.slice(0, shownJobs).map((job) => {
      const step = (does: string, name: string) => ({
        does,
        command: commandLine(name, job.token, table, ...options),
      });
      const undo = job.result === 'committed' ? [step('See what an undo would do', 'undo')] : [];
      return { ...describePastJob(job), next: [step('List its files', 'history'), ...undo] };
    });
    const more =
      found.jobs.length > shownJobs && commandLine('history', table, ...options, '--limit', '1000');
    return { table, jobs, problems: found.problems, ...(more !== false && { more }) };
  } catch (error) {
    const table = hideCredentials(typed);
    return { table, jobs: [], problems: [toError(error, table).message] };
  } finally {
    cancelTimer();
  }
}
