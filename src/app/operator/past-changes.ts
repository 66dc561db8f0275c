import { describePastJob, type JobInHistory } from '../../core/history/changes.js';
import { hasEnded, type JobState } from '../../core/job/job-state.js';
import { showShortAge } from '../../core/text/amounts.js';
import { parseUri } from '../../core/uri.js';
import { readOwnRecord } from '../history/read-history.js';
import type { JobAttempt } from '../records/job-attempt.js';
import { isUnreadable } from '../support/refusals.js';
import { fallback } from '../support/store-errors.js';

export interface PastChanges extends Partial<
  Pick<JobInHistory, 'endedAt' | 'endedBy' | 'written' | 'emptied' | 'wereVisible'>
> {
  /** For how long readers could see a part of the job. */
  readonly window?: string;
}

/** What the history says about a commit that has ended. */
export async function pastChanges(
  deciding: JobAttempt,
  destination: string,
  state: JobState,
): Promise<PastChanges> {
  if (!('decision' in state) || !hasEnded(state) || destination === '') return {};
  const { decidedAt, files } = state.decision;
  const job = await readOwnRecord(deciding, parseUri(destination, 'destination'), decidedAt).catch(
    fallback(isUnreadable, undefined),
  );
  if (job === undefined) return {};
  const { endedAt, endedBy, written, emptied, wereVisible, result } = describePastJob(job);
  const time = `at most ${showShortAge(Math.max(0, Date.parse(endedAt) - Date.parse(decidedAt)) + 999)}, from ${decidedAt} to ${endedAt}`;
  const visible = Object.values(wereVisible ?? {}).reduce((sum, count) => sum + count, 0);
  const windows = {
    committed: time,
    'rolled-back': `${time}, with at least ${visible} of ${files} files visible`,
    left: `since ${decidedAt}`,
  };
  return {
    endedAt,
    endedBy,
    window: windows[result],
    ...(result === 'committed' && { written, emptied }),
    ...(wereVisible && { wereVisible }),
  };
}
