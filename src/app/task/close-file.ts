import { includesUpload } from '../../core/uploads/abort-rule.js';
import { attemptStep, type AttemptStep } from '../../core/task/attempt-rules.js';
import { CommitterError } from '../../core/errors.js';
import { jobRefusal, jobStep } from '../../core/job/job-rules.js';
import { jobState } from '../../core/job/job-state.js';
import { uploadsIn } from '../../core/records/attempt-record.js';
import type { ClosedFileRecord } from '../../core/records/closed-file.js';
import { quote } from '../../core/uri.js';
import { hasEndedElsewhere } from '../cleanup/late-writes.js';
import type { JobRef } from '../records/job-directory.js';
import type { Job } from '../records/job.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { parseClosedFile, type UploadedFileRef } from '../requests/closed-file-ref.js';
import { checkCloseFile, removeClosedFile } from '../task-records/closed-files.js';
import type { TaskContext } from './context.js';

export interface CloseFileInput {
  readonly job: JobRef;
  readonly attempt: AttemptRef;
  readonly file: UploadedFileRef;
}

/**
 * Records a closed file, so that a CommitTask from another process can include it. Like CommitTask, it writes
 * its record first and then checks the attempt and the decision. A concurrent AbortTask or end of the job
 * therefore either sees the record or is seen by that check.
 */
export async function closeFile(ctx: TaskContext, input: CloseFileInput, principal: string): Promise<void> {
  const attempt = parseAttempt(input.attempt);
  const job = await ctx.jobs.find(input.job, principal);
  checkCloseFile(job, input.file.pending.uri);
  const file = parseClosedFile(ctx, job, attempt, input.file);
  const record: ClosedFileRecord = { token: job.token, attempt, file };
  if ((await job.createClosedFile(record)).status === 'exists') {
    throw new CommitterError(
      'ATTEMPT_EXISTS',
      `${quote(input.file.pending.uri)} was already closed with different parts by task attempt ${attempt.id}`,
    );
  }
  await settle(ctx, job, record);
}

/**
 * Keeps or discards the new record. The decision must be read before the attempt's record: if that record
 * lacks the file, no earlier decision can publish the file, so its upload is safe to abort. In the opposite
 * order, CommitTask and CommitJob could both run between the two reads, and this call would abort a winner's
 * upload.
 */
async function settle(ctx: TaskContext, job: Job, record: ClosedFileRecord): Promise<void> {
  const { attempt, file } = record;
  const now = jobStep('closeFile', jobState(await job.readDecision(), undefined));
  const stored = await job.readRecord(attempt.task, attempt.number);
  const found = attemptStep('closeFile', stored?.value, attempt);
  const isHeld =
    (found.state === 'committed' || found.state === 'aborted') &&
    includesUpload(uploadsIn(found.record), file);
  if (isHeld && found.step === 'succeed if in the pendingset') {
    // This call is a retry after CommitTask. If the job is decided, its cleanup may miss the new record, so
    // delete it here.
    if (now.state !== 'undecided') await removeClosedFile(job, record);
    return;
  }
  if (found.step !== 'keep') {
    if (!isHeld) await discard(ctx, job, record);
    throw refusal(record, found);
  }
  if (now.step === 'discard') {
    await discard(ctx, job, record);
    ctx.jobs.forget(job);
    throw jobRefusal(job.token, now, 'it accepts no more files');
  }
  if (await hasEndedElsewhere(job, now)) await discard(ctx, job, record);
  if (now.step === 'leave to the successor') throw jobRefusal(job.token, now);
  ctx.ledger.remove(job, [file]);
}

function refusal(
  { attempt, file }: ClosedFileRecord,
  found: Exclude<AttemptStep<'closeFile'>, { state: 'absent' }>,
): CommitterError {
  if (found.step === 'ATTEMPT_ABORTED')
    return new CommitterError(found.step, `task attempt ${attempt.id} was aborted; it accepts no more files`);
  return new CommitterError(
    'ATTEMPT_EXISTS',
    `cannot close ${quote(file.key)}: attempt number ${attempt.number} of task ${attempt.task} was already committed without this file by task attempt ${found.record.attempt.id}`,
  );
}

async function discard(ctx: TaskContext, job: Job, record: ClosedFileRecord): Promise<void> {
  await ctx.roots.storeOf(record.file).abort(record.file);
  await removeClosedFile(job, record);
  ctx.ledger.remove(job, [record.file]);
}
