import { uploadName } from '../../core/abort-rule.js';
import { attemptStep, type AttemptStep } from '../../core/attempt-rules.js';
import { CommitterError } from '../../core/errors.js';
import { jobRefusal, jobStep } from '../../core/job-rules.js';
import { hasEnded, jobState } from '../../core/job-state.js';
import { uploadsIn } from '../../core/records/attempt-record.js';
import type { ClosedFileRecord } from '../../core/records/closed-file.js';
import { quote } from '../../core/uri.js';
import type { AppContext } from '../context.js';
import { removeClosedFile } from '../records/closed-files.js';
import type { JobAttempt } from '../records/job-attempt.js';
import type { JobRef } from '../records/job-directory.js';
import type { Job } from '../records/job.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { parseClosedFile, type UploadedFileRef } from '../requests/closed-file-ref.js';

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
export async function closeFile(ctx: AppContext, input: CloseFileInput, principal: string): Promise<void> {
  const attempt = parseAttempt(input.attempt);
  const job = await ctx.jobs.find(input.job, principal);
  if (job.record.options.taskRecords !== 'store') {
    throw new CommitterError(
      'UNSUPPORTED',
      `CloseFile is not available, because job ${job.token} was set up without TASK_RECORDS_STORE: pass ${quote(input.file.pending.uri)} to CommitTask instead`,
    );
  }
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
async function settle(ctx: AppContext, job: Job, record: ClosedFileRecord): Promise<void> {
  const { attempt, file } = record;
  const now = jobStep('closeFile', jobState(await job.readDecision(), undefined));
  const stored = await job.readRecord(attempt.task, attempt.number);
  const found = attemptStep('closeFile', stored?.value, attempt);
  const isHeld =
    (found.state === 'committed' || found.state === 'aborted') &&
    uploadsIn(found.record).some((upload) => uploadName(upload) === uploadName(file));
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
  switch (now.step) {
    case 'keep':
      // In a job attempt that adopted an earlier commit, rerun tasks must not fail, so discard the file
      // without an error.
      if (job.decidedBy !== job) await discardIfEnded(ctx, job, record, job.decidedBy);
      ctx.ledger.remove(job, [file]);
      return;
    case 'discard':
      await discard(ctx, job, record);
      ctx.jobs.forget(job);
      throw jobRefusal(job.token, now, 'it accepts no more files');
    case 'leave to the successor':
      await discardIfEnded(ctx, job, record, await job.at(now.by).deciding());
      throw jobRefusal(job.token, now);
  }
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

async function discardIfEnded(
  ctx: AppContext,
  job: Job,
  record: ClosedFileRecord,
  deciding: JobAttempt,
): Promise<void> {
  if (hasEnded(await deciding.readState())) await discard(ctx, job, record);
}

async function discard(ctx: AppContext, job: Job, record: ClosedFileRecord): Promise<void> {
  await ctx.roots.storeOf(record.file).abort(record.file);
  await removeClosedFile(job, record);
  ctx.ledger.remove(job, [record.file]);
}
