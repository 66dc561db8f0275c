import { prefixOf } from '../../core/uri.js';
import { dataDirectories } from '../decision/compare-reads.js';
import { judge, refuseSeveralFiles } from '../decision/decide.js';
import { findWinners } from '../decision/find-winners.js';
import { refuseUsedToken } from '../records/refuse-used-token.js';
import { Predecessors } from '../repair/repair-first.js';
import { checkRerun } from '../reruns/check-rerun.js';
import type { NamedWinners } from '../task-records/task-records.js';
import type { Begun } from './commit-job.js';

/**
 * Raises the refusal that the job's commit would get now, and decides nothing. It stays out of the queue, so
 * that a driver which dies after this call makes no other job wait.
 *
 * @returns the directories below the destination that would get data files, relative to it.
 */
export async function checkCommit(
  { ctx, job, read, readFiles }: Begun,
  named: NamedWinners,
): Promise<string[]> {
  refuseUsedToken(job.token, await job.readState());
  // The commit would wait for these jobs, and fail if one cannot be repaired.
  const { root, token, destination } = job;
  const { predecessors } = await Predecessors.find(ctx, { root, token, destination });
  await Promise.all(predecessors.map((each) => each.beforeReading()));
  const winners = await findWinners(ctx, job, named);
  refuseSeveralFiles(job, winners);
  await winners.keys.refuseClashes();
  await checkRerun(ctx, job, { key: undefined }, read);
  await judge(ctx, job, { storeNowMs: ctx.clock.nowMs() }, winners, readFiles);
  const prefix = prefixOf(destination);
  return [...(await dataDirectories(job, winners.keys))]
    .filter((key) => key !== '' && key.startsWith(prefix))
    .map((key) => key.slice(prefix.length));
}
