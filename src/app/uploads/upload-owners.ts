import { uploadName } from '../../core/uploads/abort-rule.js';
import type { JobToken } from '../../core/ids.js';
import type { DirectoriesContext } from '../directories/context.js';
import { stagedJobs } from '../records/staged-jobs.js';
import { readStates } from '../records/deciding-states.js';
import { filesOf } from '../records/files-of.js';
import { JobAttempt } from '../records/job-attempt.js';
import type { Root } from '../records/roots.js';
import { stagingRoots } from '../records/staging-roots.js';
import { eachLimit } from '../support/map-limit.js';
import { isUnreadable } from '../support/refusals.js';
import { readContent, scanRecords } from '../task-records/scan.js';

/** This is low, because each job reads many of its records at once. */
const jobsAtOnce = 4;

/** The job whose record or ledger segment lists an upload. */
export interface UploadOwner {
  readonly token: JobToken;
  /** True if the job has not ended, so the upload may still be published. */
  readonly isRunning: boolean;
}

export interface UploadOwners {
  /** The owner of each upload, keyed by {@link uploadName}. */
  readonly byName: ReadonlyMap<string, UploadOwner>;
  /** The jobs that have an unreadable record. If there are any, `byName` may be incomplete. */
  readonly unreadable: readonly JobToken[];
}

/** Finds the owners of the wanted uploads by reading every job that still has records or ledger segments. */
export async function findOwners(
  ctx: DirectoriesContext,
  wanted: ReadonlySet<string>,
  teamRoots: readonly Root[] = [],
): Promise<UploadOwners> {
  const byName = new Map<string, UploadOwner>();
  const unreadable: JobToken[] = [];
  if (wanted.size === 0) return { byName, unreadable };
  for (const root of stagingRoots([...ctx.roots.all, ...teamRoots])) {
    const jobs = stagedJobs(root, () => undefined);
    await eachLimit(jobs, jobsAtOnce, async ({ token, jobAttempts, hasRecords }) => {
      if (!hasRecords) return;
      const attempts = jobAttempts.map((number) => new JobAttempt(root, token, number));
      const [job] = attempts;
      if (job === undefined) return;
      try {
        const states = await readStates(attempts);
        await scanRecords(ctx, job, async (listed) => {
          const isOver = states.get(listed.jobAttempt)?.isOver ?? false;
          const { sets = [], uploads = [] } = (await readContent(ctx, job, listed)) ?? {};
          for (const upload of [...filesOf(sets), ...uploads]) {
            const name = uploadName(upload);
            // If two job attempts list the upload, it counts as running if either attempt is running.
            const isRunning = !isOver || (byName.get(name)?.isRunning ?? false);
            if (wanted.has(name)) byName.set(name, { token, isRunning });
          }
        });
      } catch (error) {
        if (!isUnreadable(error)) throw error;
        ctx.logger.warn('cannot identify the uploads of a job, because a record is unreadable', {
          job: token,
          error,
        });
        unreadable.push(token);
      }
    });
  }
  return { byName, unreadable: unreadable.sort() };
}
