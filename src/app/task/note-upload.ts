import type { Job } from '../records/job.js';
import { heartbeatIntervalMs } from '../records/ledger.js';
import type { TaskContext } from './context.js';

/** A part leaves no trace in the staging root, so `gc` would take a job with one slow upload for idle. */
export async function noteUpload({ clock, ledger }: TaskContext, job: Job): Promise<void> {
  // Most jobs end within one interval, and should not pay for the request.
  if (clock.nowMs() - Date.parse(job.record.createdAt) >= heartbeatIntervalMs)
    await ledger.writeHeartbeat(job);
}
