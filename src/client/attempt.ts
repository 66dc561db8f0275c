import { randomInt, randomUUID } from 'node:crypto';
import type { FileRef } from '../app/requests/file-ref.js';
import { eachLimit } from '../app/support/map-limit.js';
import type { ClosedFileRef } from '../app/task/commit-task.js';
import type { FileOptions, Receipt } from './api.js';
import type { FileRequest, Limits, TaskRef, Upload } from './connection.js';
import { failure } from './errors.js';
import { FileContent, type FileOwner } from './file-content.js';
import { OutputFile } from './output-file.js';
import type { Session } from './session.js';

/** Keeps an AbortTask message small. */
const abortedAtOnce = 500;

/** One task attempt: the files that it writes, and their commit as a whole. */
export class Attempt implements FileOwner {
  readonly #ref: TaskRef;
  readonly #open = new Set<OutputFile>();
  #closed: ClosedFileRef[] = [];
  #uploads: FileRef[] = [];
  #inlineBytesLeft: number;
  #commitsWithLastFile = false;
  #setup: Promise<Pick<Limits, 'maxInlineBytes'>> | undefined;
  #commit: Promise<Receipt> | undefined;

  constructor(
    private readonly session: Session,
    task: string,
  ) {
    // The commit names its winners, so the number only has to differ from those of other attempts.
    const attempt = { task, attemptNumber: randomInt(2 ** 31), attemptId: randomUUID() };
    this.#ref = { job: session.job, attempt };
    this.#inlineBytesLeft = session.limits.maxInlineBytesPerAttempt;
  }

  get fileCount(): number {
    return this.#open.size + this.#closed.length;
  }

  /** True if another small file may not fit inline. */
  get isInlineFull(): boolean {
    return this.#inlineBytesLeft < this.session.limits.maxInlineBytes;
  }

  setUp(): Promise<Pick<Limits, 'maxInlineBytes'>> {
    return (this.#setup ??= this.session.firstCall((connection) => connection.setupTask(this.#ref)));
  }

  open(uri: string, options: FileOptions): OutputFile {
    const content = new FileContent(this.session, this, uri, options);
    const file = new OutputFile(this.session, uri, content, async (closed) => {
      this.#closed.push(closed);
      this.#open.delete(file);
      if (this.#commitsWithLastFile && this.#open.size === 0) await this.commit();
    });
    this.#open.add(file);
    void this.session.track(file.settled);
    return file;
  }

  /**
   * The last open file finishes only after the commit, so a fast writer cannot pile up uncommitted attempts.
   */
  commitWithLastFile(): void {
    this.#commitsWithLastFile = true;
  }

  async openUpload(request: FileRequest): Promise<Upload> {
    await this.setUp();
    const upload = await this.session.call((connection) => connection.openFile(this.#ref, request));
    this.#uploads.push(upload.file);
    return upload;
  }

  reserveInline(bytes: number): boolean {
    if (bytes > Math.min(this.session.limits.maxInlineBytes, this.#inlineBytesLeft)) return false;
    this.#inlineBytesLeft -= bytes;
    return true;
  }

  /** Throws if the program has left a stream open, because that file may lack its end. */
  requireEndedFiles(): void {
    for (const { writableEnded, uri } of this.#open) {
      if (writableEnded) continue;
      throw failure(
        'INCOMPLETE_FILE',
        `${uri} is still open: end its stream, or await pipeline(), before the function returns`,
      );
    }
  }

  /** Call this after all files have finished. */
  commit(): Promise<Receipt> {
    return (this.#commit ??= this.#commitTask());
  }

  destroyFiles(error: unknown): void {
    for (const file of this.#open) file.destroy(error as Error);
  }

  /**
   * Call this after the session has become idle. If the call fails, the uploads are aborted when the job
   * ends.
   */
  async abort(): Promise<void> {
    while (this.#uploads.length > 0) {
      try {
        await this.session.connection.abortTask(this.#ref, this.#uploads.splice(0, abortedAtOnce));
      } catch {
        return;
      }
    }
  }

  async #commitTask(): Promise<Receipt> {
    await this.setUp();
    const { files, bytes } = await this.session.call((connection) =>
      connection.commitTask(this.#ref, this.#closed),
    );
    // The task's record in the store now names these files.
    this.#closed = [];
    this.#uploads = [];
    return { token: this.session.token, ...this.#ref.attempt, files, bytes };
  }
}

/** Waits for the files of all attempts after the program's work has returned. */
export async function finishFiles(session: Session, attempts: readonly Attempt[]): Promise<void> {
  session.signal.throwIfAborted();
  for (const attempt of attempts) attempt.requireEndedFiles();
  await session.idle();
  session.signal.throwIfAborted();
}

const attemptsAtOnce = 8;

/** Stops all files, and aborts their uploads once no request can open or extend one any more. */
export async function discardFiles(
  session: Session,
  attempts: readonly Attempt[],
  error: unknown,
): Promise<void> {
  session.fail(error);
  for (const attempt of attempts) attempt.destroyFiles(error);
  await session.idle();
  await eachLimit(attempts, attemptsAtOnce, (attempt) => attempt.abort());
}
