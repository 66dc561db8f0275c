import { CommitterError } from '../../core/errors.js';
import { sha256Hex } from '../../core/canonical-json.js';
import { openDriverRecord } from '../../core/handle.js';
import type { TaskAttempt, TaskName } from '../../core/ids.js';
import { decodeAttemptRecord } from '../../core/records/attempt-record.js';
import { decodeClaimedPendingset } from '../../core/records/claimed-pendingset.js';
import { refuseTwoOfOneTask } from '../../core/winners.js';
import type { CallSignal } from '../../ports/call-signal.js';
import { commitSetUpJob, type CommitJobResult } from './commit-job.js';
import type { AppContext } from '../context.js';
import type { DriverPendingset } from '../records/claims.js';
import { heldBytesOf } from '../records/files-of.js';
import type { JobRef } from '../records/job-directory.js';
import type { Job } from '../records/job.js';

const maxPendingsets = 1_000_000;

/** One CommitJobWithPendingsets: pendingsets are added in batches, and nothing is written before {@link commit}. */
export class CommitWithPendingsets {
  readonly #submitted: DriverPendingset[] = [];
  readonly #byTask = new Map<TaskName, TaskAttempt>();
  #heldBytes = 0;

  private constructor(
    private readonly ctx: AppContext,
    private readonly job: Job,
    private readonly count: number,
  ) {}

  static async begin(
    ctx: AppContext,
    input: { readonly job: JobRef; readonly pendingsetCount: number },
    principal: string,
  ): Promise<CommitWithPendingsets> {
    const { pendingsetCount: count } = input;
    if (!Number.isSafeInteger(count) || count < 0) {
      throw new CommitterError(
        'INVALID_FIELD',
        `pendingset_count must be a non-negative integer; got ${count}`,
      );
    }
    if (count > maxPendingsets) {
      throw new CommitterError(
        'LIMIT_EXCEEDED',
        `a driver can submit at most ${maxPendingsets} pendingsets (task records); got ${count}. Set commitbridge.task-records to client`,
      );
    }
    const job = await ctx.jobs.find(input.job, principal);
    if (job.record.options.taskRecords !== 'driver') {
      throw new CommitterError(
        'UNSUPPORTED',
        `job ${job.token} does not use TASK_RECORDS_DRIVER, so its task records are in the store: call CommitJob instead`,
      );
    }
    return new CommitWithPendingsets(ctx, job, count);
  }

  /** @throws CommitterError FORGED_HANDLE */
  async add(pendingsets: readonly Uint8Array[]): Promise<void> {
    for (const sealed of pendingsets) {
      const opened = await this.ctx.throttle.run(() => this.#open(sealed));
      const { attempt } = opened;
      // Reject duplicates immediately, so that a client cannot fill the memory by resending one pendingset.
      const earlier = this.#byTask.get(attempt.task);
      if (earlier !== undefined) refuseTwoOfOneTask([earlier, attempt], 'the driver submitted');
      this.#byTask.set(attempt.task, attempt);
      this.#submitted.push(opened);
    }
    if (this.#submitted.length > this.count) this.#refuseCount();
  }

  #open(sealed: Uint8Array): DriverPendingset {
    const { token, number, hmacKey } = this.job;
    const record = openDriverRecord(hmacKey, 'pendingset', sealed);
    if (record !== undefined) {
      const set = decodeAttemptRecord(record, 'of a driver');
      if (set.kind !== 'pendingset' || set.token !== token)
        throw new CommitterError('FORGED_HANDLE', `a pendingset does not belong to job ${token}`);
      this.#heldBytes += heldBytesOf(set);
      const isHeld = this.#heldBytes <= this.ctx.options.heldBytes;
      return { attempt: set.attempt, record, set: isHeld ? set : undefined };
    }
    const name = openDriverRecord(hmacKey, 'claimed-pendingset', sealed);
    if (name === undefined) {
      throw new CommitterError(
        'FORGED_HANDLE',
        `a pendingset of ${sealed.length} bytes was not created by CommitTask of job ${token}, job attempt ${number}. Submit the bytes that CommitTask returned, unchanged`,
      );
    }
    const claimed = decodeClaimedPendingset(name, 'of a driver');
    if (claimed.token !== token)
      throw new CommitterError('FORGED_HANDLE', `a pendingset does not belong to job ${token}`);
    return { attempt: claimed.attempt, record: name, claimed };
  }

  commit(cancelled?: CallSignal): Promise<CommitJobResult> {
    const { ctx, job } = this;
    const submitted = this.#submitted;
    if (submitted.length !== this.count) this.#refuseCount();
    // Sort by task, so that a retry writes identical claims.
    submitted.sort((a, b) => (a.attempt.task < b.attempt.task ? -1 : 1));
    const digests = submitted.map(({ record }) => sha256Hex(record)).join('');
    return ctx.commits.callers.attend(job.token, cancelled, () =>
      ctx.singleFlight.run(`commit ${job.name} ${sha256Hex(digests)}`, () =>
        commitSetUpJob(ctx, job, { submitted }),
      ),
    );
  }

  /** A cancelled stream can look like one that ended normally. Only the count shows that pendingsets are missing. */
  #refuseCount(): never {
    throw new CommitterError(
      'INVALID_FIELD',
      `pendingset_count is ${this.count}, but the daemon received ${this.#submitted.length} pendingsets. Nothing was committed`,
    );
  }
}
