import type { JobToken } from '../../core/ids.js';
import { jobRefusal, jobStep } from '../../core/job/job-rules.js';
import type { JobState } from '../../core/job/job-state.js';
import { refuseOperatorsDecision } from './operator-decision.js';

/**
 * Throws if the job is already decided. A token can be used only once, even if `gc` has deleted its job.json.
 */
export function refuseUsedToken(token: JobToken, state: JobState): void {
  const now = jobStep('setUp', state);
  if (now.step === 'proceed') return;
  if (now.step === 'JOB_COMMITTED') refuseOperatorsDecision(token, now);
  throw jobRefusal(token, now, now.step === 'JOB_SUPERSEDED' ? '' : 'use a new token');
}
