import type { AppContext } from '../../src/app/app.js';
import { CommitWithPendingsets } from '../../src/app/job/commit-with-pendingsets.js';
import { CommitWithNames } from '../../src/app/job/commit-with-names.js';
import { abortJob } from '../../src/app/job/abort-job.js';
import { abortTask } from '../../src/app/task/abort-task.js';
import type { AttemptRef } from '../../src/app/requests/attempt-ref.js';
import { commitJob } from '../../src/app/job/commit-job.js';
import { TaskCommit, type InlineFileRef } from '../../src/app/task/commit-task.js';
import type { PartRef } from '../../src/app/requests/closed-file-ref.js';
import type { FileRef } from '../../src/app/requests/file-ref.js';
import type { JobRef } from '../../src/app/records/job-directory.js';
import { needsTaskCommit } from '../../src/app/task/needs-task-commit.js';
import { openFile } from '../../src/app/task/open-file.js';
import { recoverTask } from '../../src/app/task/recover-task.js';
import { setupJob, type SetupJobInput } from '../../src/app/job/setup-job.js';
import { isCommitterError, type CommitterError } from '../../src/core/errors.js';
import type { ReadFiles } from '../../src/core/job/read-files.js';
import type { OwnDeletion } from '../../src/core/job/own-deletions.js';
import type { ReadAge } from '../../src/core/job/stale-read.js';
import type { JobOptions } from '../../src/core/records/job-record.js';
import { isStoreError } from '../../src/ports/object-store.js';
import { bucket, DaemonDied, isRepeatable, type World } from './world.js';

export const principal = 'local';
const plain: JobOptions = {
  conflictMode: 'append',
  conflictScope: 'destination',
  conflictPaths: [],
  allowOtherLocations: false,
  successMarker: true,
};

/** Returns the content of a task attempt's file. The content identifies the attempt that wrote it. */
export function contentOf(token: string, task: string, number: number, name: string): string {
  return `${token} ${task} ${number} ${name}`;
}

export interface DriverOptions {
  readonly token: string;
  readonly destination?: string;
  readonly jobAttempt?: number;
  readonly options?: Partial<JobOptions>;
  /** The index of the running daemon that the driver calls. */
  readonly daemon?: number;
  /** Whether each successful call is sent a second time. */
  readonly repeats?: boolean;
  /** Whether commitJob lists the winning attempts. commitTask then announces that it will. */
  readonly namesWinners?: boolean;
  /** Whether commitTask also writes record groups. Applies only with `TASK_RECORDS_DRIVER`. */
  readonly recordGroups?: true | undefined;
  /**
   * Whether the driver calls commitJob while tasks still commit, which no real framework does. A task that commits
   * after that call need not be published.
   */
  readonly isReckless?: boolean;
  /** When the job read its destination, in virtual time. */
  readonly read?: { readonly atMs: number; readonly consistent: boolean; readonly levelsAbove?: number };
  readonly writeName?: string;
  /** What the jar reports about a MapReduce job. */
  readonly mapReduce?: Pick<SetupJobInput, 'overlapGuard' | 'skippedTaskPrefix'>;
  /** What the job has read of the data that it replaces. */
  readonly readFiles?: ReadFiles;
  /** When the application emptied the destination, in virtual time. */
  readonly deletion?: { readonly atMs: number };
}

/** Thrown if the driver dies together with the daemon that it was calling. */
export class DriverDied extends Error {
  override readonly name = 'DriverDied';
}

/** Simulates the framework's side of one job attempt. It retries calls as the jar does, and records the results. */
export class Driver {
  readonly ref: JobRef;
  readonly destination: string;
  private readonly setupId: string;
  /** The attempts whose commitTask succeeded, in the order of the responses. */
  readonly committedAttempts: TaskAttempt[] = [];
  /** The ids of the attempts that the framework aborted. Their commits no longer count. */
  readonly givenUp = new Set<string>();
  private hasBegunToCommit = false;
  /** The ids of the attempts whose commitTask succeeded only after the driver had called commitJob. */
  readonly toldTooLate = new Set<string>();
  /** The job's result, as reported to the driver. */
  told: 'committed' | 'aborted' | 'failed' | undefined;
  failure: CommitterError | undefined;
  /** The job that the daemon has named as published with the same idempotency key. */
  committedBy: string | undefined;

  constructor(
    readonly world: World,
    readonly options: DriverOptions,
  ) {
    this.destination = options.destination ?? 'out';
    this.ref = {
      tokens: [options.token],
      jobAttempt: options.jobAttempt ?? 0,
      destination: `s3a://${bucket}/${this.destination}`,
    };
    this.setupId = `driver-${options.token}-${options.jobAttempt ?? 0}-${world.random.below(2 ** 31)}`;
  }

  async call<T>(
    work: (ctx: AppContext) => Promise<T>,
    daemon = this.options.daemon,
    mayRepeat = isRepeatable,
  ): Promise<T> {
    const once = async (): Promise<T> => {
      for (let tries = 0; ; tries++) {
        try {
          return await this.world.daemon(daemon).run(({ context }) => work(context));
        } catch (error) {
          if (error instanceof DaemonDied && this.world.driversDieToo) throw new DriverDied();
          if (!mayRepeat(error) || tries > 20) throw error;
          await this.world.pass(Math.min(200 * 2 ** tries, 60_000));
        }
      }
    };
    this.world.activeCalls++;
    try {
      const result = await once();
      return this.options.repeats === true ? await once() : result;
    } finally {
      this.world.activeCalls--;
    }
  }

  private get readAge(): ReadAge | undefined {
    const { read } = this.options;
    return read && { ...read, millis: this.world.time.nowMs - read.atMs };
  }

  private get ownDeletions(): OwnDeletion[] {
    const { deletion } = this.options;
    if (deletion === undefined) return [];
    const ageMillis = this.world.time.nowMs - deletion.atMs;
    return [{ directory: this.ref.destination, ageMillis }];
  }

  async setup(): Promise<void> {
    const asked = { ...plain, ...this.options.options };
    const options =
      asked.taskRecords === 'driver' ? { ...asked, recordGroups: this.options.recordGroups } : asked;
    const input = { job: this.ref, setupId: this.setupId, options, description: '', protocolVersion: 3 };
    const { writeName, mapReduce } = this.options;
    const answer = await this.call((ctx) =>
      setupJob(
        ctx,
        { ...input, ...mapReduce, writeName, readAge: this.readAge, ownDeletions: this.ownDeletions },
        principal,
      ),
    );
    this.committedBy = answer.committedBy;
  }

  /** Calls setupJob, and returns its error instead of throwing it. */
  async trySetup(): Promise<CommitterError | undefined> {
    try {
      await this.setup();
      return undefined;
    } catch (error) {
      if (!isCommitterError(error) || error.reason === 'INTERNAL') throw error;
      return error;
    }
  }

  attempt(task: number, number = 0, daemon?: number): TaskAttempt {
    return new TaskAttempt(this, task, number, daemon);
  }

  /** Runs a task attempt: writes its files and commits it. */
  async runTask(task: number, files: readonly string[], number = 0): Promise<TaskAttempt> {
    const attempt = this.attempt(task, number);
    for (const name of files) await attempt.write(name);
    await attempt.commit();
    return attempt;
  }

  /** Records that CommitTask or RecoverTask succeeded for the attempt. */
  count(attempt: TaskAttempt): void {
    this.committedAttempts.push(attempt);
    if (this.options.isReckless === true && this.hasBegunToCommit)
      this.toldTooLate.add(attempt.ref.attemptId);
  }

  async commit(exact?: readonly TaskAttempt[]): Promise<void> {
    const named = this.options.namesWinners === true ? this.lastAttempts() : undefined;
    const exactWinners = (exact ?? named)?.map(({ ref }) => ref);
    this.hasBegunToCommit = true;
    if (this.options.options?.taskRecords === 'driver') {
      await this.submit((exact ?? this.lastAttempts()).map(({ pendingset }) => pendingset));
      return;
    }
    try {
      const { committedBy } = await this.call(async (ctx) => {
        const { readFiles } = this.options;
        const input = { job: this.ref, readAge: this.readAge };
        if (readFiles === undefined) return commitJob(ctx, { ...input, exactWinners }, principal);
        const attempts = this.lastAttempts().map(({ ref }) => ref);
        const header = { ...input, readFiles, pendingsetCount: attempts.length };
        const commit = await CommitWithNames.begin(ctx, header, principal);
        commit.add(attempts);
        return commit.commit();
      });
      this.committedBy = committedBy;
      this.told = committedBy === undefined ? 'committed' : 'aborted';
    } catch (error) {
      this.fail(error);
    }
  }

  /** Commits the job with the given pendingsets, as a driver does with `TASK_RECORDS_DRIVER`. */
  async submit(pendingsets: readonly Uint8Array[]): Promise<void> {
    this.hasBegunToCommit = true;
    try {
      await this.call(async (ctx) => {
        const input = { job: this.ref, pendingsetCount: pendingsets.length };
        const commit = await CommitWithPendingsets.begin(ctx, input, principal);
        commit.add(pendingsets);
        return commit.commit();
      });
      this.told = 'committed';
    } catch (error) {
      this.fail(error);
    }
  }

  /** Returns each task's last attempt that was committed and not aborted. */
  private lastAttempts(): TaskAttempt[] {
    const last = new Map<string, TaskAttempt>();
    for (const attempt of this.committedAttempts) {
      const known = last.get(attempt.task);
      const isLater = known === undefined || attempt.number > known.number;
      if (isLater && !this.givenUp.has(attempt.ref.attemptId)) last.set(attempt.task, attempt);
    }
    return [...last.values()];
  }

  async abort(
    scope: 'this-and-earlier' | 'earlier' = 'this-and-earlier',
    daemon?: number,
  ): Promise<boolean | undefined> {
    const input = { job: this.ref, scope, reason: 'FAILED' };
    try {
      const { published } = await this.call((ctx) => abortJob(ctx, input, principal), daemon);
      if (scope === 'this-and-earlier') this.told ??= published ? 'committed' : 'aborted';
      return published;
    } catch (error) {
      this.fail(error);
      return undefined;
    }
  }

  recover(attempt: TaskAttempt, succeeded = true): Promise<void> {
    return this.call((ctx) =>
      recoverTask(ctx, { job: this.ref, attempt: attempt.ref, succeeded }, principal),
    );
  }

  private fail(error: unknown): void {
    if (!isCommitterError(error)) throw error;
    if (error.reason === 'INTERNAL') throw error;
    this.told ??= 'failed';
    this.failure ??= error;
  }
}

/** A file of a task attempt that was uploaded and closed. */
export interface UploadedFile {
  readonly pending: FileRef;
  readonly parts: readonly PartRef[];
}

/** One attempt of a task. */
export class TaskAttempt {
  readonly ref: AttemptRef;
  readonly task: string;
  readonly closed: UploadedFile[] = [];
  readonly inline: InlineFileRef[] = [];
  readonly names: string[] = [];
  refused: CommitterError | undefined;
  /** The pendingset that the last commitTask returned, with `TASK_RECORDS_DRIVER`. */
  pendingset: Uint8Array = new Uint8Array();

  constructor(
    private readonly driver: Driver,
    task: number,
    readonly number: number,
    private readonly daemon: number | undefined,
  ) {
    this.task = `m-${String(task).padStart(6, '0')}`;
    const { token } = driver.options;
    this.ref = {
      task: this.task,
      attemptNumber: number,
      attemptId: `attempt_${token}_${this.task}_${number}`,
    };
    driver.world.attempts.set(this.ref.attemptId, this);
  }

  isOf(driver: Driver): boolean {
    return this.driver === driver;
  }

  get ofToken(): string {
    return this.driver.options.token;
  }

  async open(name: string): Promise<FileRef> {
    const { driver } = this;
    const uri = `${driver.ref.destination}/${name}`;
    const input = { job: driver.ref, attempt: this.ref, uri, partsToSign: 1, contentType: '' };
    return (
      await driver.call((ctx) => openFile(ctx, { ...input, stream: 'where needed' }, principal), this.daemon)
    ).file;
  }

  /**
   * Opens, uploads and closes a file. The part is sent after `slowMs`. It reaches the store `landsAfterMs` later, even
   * if its upload is aborted in the meantime. Returns false if the job no longer accepts files.
   */
  async write(name: string, { slowMs = 0, landsAfterMs = 0 } = {}): Promise<boolean> {
    const { driver } = this;
    try {
      const file = await this.open(name);
      const key = file.uri.slice(`s3://${bucket}/`.length);
      const body = Buffer.from(contentOf(driver.options.token, this.task, this.number, name));
      driver.world.partDelays.set(file.uploadId, landsAfterMs);
      await driver.world.pass(slowMs);
      const part = await driver.world.raw.uploadPart({ bucket, key, uploadId: file.uploadId }, 1, body);
      const closed = { pending: file, parts: [{ partNumber: 1, etag: part.etag, sizeBytes: body.length }] };
      this.closed.push(closed);
      this.names.push(name);
      return true;
    } catch (error) {
      if (isStoreError(error, 'no-such-upload')) return false;
      if (!isCommitterError(error)) throw error;
      this.refused = error;
      return false;
    }
  }

  /** Uploads the parts of the closed files again, as a client does after a timeout. */
  async sendAgain({ landsAfterMs }: { readonly landsAfterMs: number }): Promise<void> {
    const { world } = this.driver;
    await Promise.all(
      this.closed.map(async ({ pending: { uri, uploadId } }) => {
        const key = uri.slice(`s3://${bucket}/`.length);
        world.partDelays.set(uploadId, landsAfterMs);
        await world.raw.uploadPart({ bucket, key, uploadId }, 1, Buffer.from('again')).catch(() => undefined);
      }),
    );
  }

  /** Adds an inline file, whose bytes are sent in commitTask. */
  writeInline(name: string): void {
    const { driver } = this;
    const content = Buffer.from(contentOf(driver.options.token, this.task, this.number, name));
    this.inline.push({ uri: `${driver.ref.destination}/${name}`, content, contentType: '' });
    this.names.push(name);
  }

  /** Calls needsTaskCommit, and allows commitTask to respond before the record is stored. */
  async announce(): Promise<void> {
    const input = { job: this.driver.ref, attempt: this.ref, mayDeferRecord: true };
    await this.driver.call((ctx) => needsTaskCommit(ctx, input, principal), this.daemon);
  }

  /** Calls commitTask. Returns false if the daemon rejected it with an error that is not retryable. */
  async commit(daemon = this.daemon): Promise<boolean> {
    const { driver } = this;
    this.refused = undefined;
    try {
      const { pendingset } = await driver.call(async (ctx) => {
        const fileCount = this.closed.length + this.inline.length;
        const commit = await TaskCommit.begin(
          ctx,
          { job: driver.ref, attempt: this.ref, fileCount, winnersAreNamed: driver.options.namesWinners },
          principal,
        );
        commit.add([...this.closed, ...this.inline.map((inline) => ({ inline }))]);
        return commit.commit();
      }, daemon);
      if (pendingset !== undefined) this.pendingset = pendingset;
      driver.count(this);
      return true;
    } catch (error) {
      if (!isCommitterError(error)) throw error;
      this.refused = error;
      return false;
    }
  }

  /**
   * Calls abortTask. With `blind`, the call lists no files, as if it came from a process that knows only the attempt's
   * id.
   */
  async abort(blind = false): Promise<void> {
    await this.abortFiles(blind ? [] : this.closed.map(({ pending }) => pending));
  }

  async abortFiles(files: readonly FileRef[]): Promise<void> {
    const { driver } = this;
    driver.givenUp.add(this.ref.attemptId);
    try {
      await driver.call(
        (ctx) => abortTask(ctx, { job: driver.ref, attempt: this.ref, files }, principal),
        this.daemon,
      );
    } catch (error) {
      if (!isCommitterError(error, 'JOB_NOT_FOUND')) throw error;
    }
  }
}
