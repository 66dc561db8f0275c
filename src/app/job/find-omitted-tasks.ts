import { fileCount } from '../records/files-of.js';
import type { JobRef } from '../records/job-directory.js';
import { loadRecord } from '../records/load-records.js';
import { eachLimit } from '../support/map-limit.js';
import type { JobContext } from './context.js';

/** The result is used in an error message, so a few tasks are enough. */
const maxTasks = 10;

/** Finds tasks that have committed files and that the driver does not know of. */
export async function findOmittedTasks(
  ctx: JobContext,
  input: { readonly job: JobRef; readonly knownTasks: readonly string[] },
  principal: string,
): Promise<string[]> {
  const job = await ctx.jobs.find(input.job, principal);
  const known = new Set(input.knownTasks);
  const omitted = new Set<string>();
  await eachLimit(job.listRecords(), ctx.options.recordConcurrency, async (listed) => {
    if (known.has(listed.task) || omitted.size >= maxTasks) return;
    const record = (await loadRecord(job, listed))?.value;
    if (record?.kind === 'pendingset' && fileCount(record) > 0) omitted.add(listed.task);
  });
  return [...omitted].sort().slice(0, maxTasks);
}
