import { randomUUID } from 'node:crypto';
import type { MemoryObjectStore } from '../../../src/adapters/memory/memory-object-store.js';
import { checksumOf } from '../../../src/core/uploads/part-checksum.js';
import { decodeAlgorithm } from '../../../src/rpc/checksums.js';
import type { DaemonClient } from './client.js';
import { bucket, staging } from './memory-daemon.js';
import type * as wire from './wire.js';

let count = 0;

/** A directory that no other test uses. */
export function newDestination(): string {
  return `s3a://${bucket}/tables/t${++count}`;
}

export interface TestJobOptions {
  readonly token?: string;
  readonly tokens?: readonly string[];
  readonly jobAttempt?: number;
  readonly destination?: string;
  readonly setupId?: string;
  /** Uploads a part. By default the part goes straight into the in-memory store, without HTTP. */
  readonly sendPart?: SendPart;
}

export type SendPart = (
  part: wire.SignedPart__Output,
  body: Uint8Array,
) => Promise<{ readonly etag: string }>;

/** Plays the driver and the executors of one job attempt, against one daemon. */
export class TestJob {
  readonly tokens: readonly string[];
  readonly jobAttempt: number;
  readonly destination: string;
  readonly setupId: string;
  readonly sendPart: SendPart;

  constructor(
    readonly client: DaemonClient,
    readonly memory: MemoryObjectStore,
    options: TestJobOptions = {},
  ) {
    this.tokens = options.tokens ?? [options.token ?? `job-${randomUUID()}`];
    this.jobAttempt = options.jobAttempt ?? 0;
    this.destination = options.destination ?? newDestination();
    this.setupId = options.setupId ?? randomUUID();
    this.sendPart = options.sendPart ?? (({ url }, body) => memory.putSigned(url, body));
  }

  get token(): string {
    return this.tokens[0]!;
  }

  get ref(): wire.JobRef {
    return { tokens: [...this.tokens], jobAttempt: this.jobAttempt, destination: this.destination };
  }

  /** Returns the same job with another daemon's client, or with other options. */
  through(client: DaemonClient, options: TestJobOptions = {}): TestJob {
    const { tokens, jobAttempt, destination, setupId, sendPart } = this;
    const own = { tokens, jobAttempt, destination, setupId, sendPart };
    return new TestJob(client, this.memory, { ...own, ...options });
  }

  /** Returns the next job attempt, as after a restart of the application master. */
  nextAttempt(by = 1): TestJob {
    return this.through(this.client, { jobAttempt: this.jobAttempt + by, setupId: randomUUID() });
  }

  setup(options: wire.JobOptions = {}, more: Partial<wire.SetupJobRequest> = {}): Promise<unknown> {
    return this.client.setupJob({
      job: this.ref,
      setupId: this.setupId,
      options,
      // The last release, which the test of the upgrade runs, needs this version for an idempotency key.
      protocolVersion: 3,
      ...more,
    });
  }

  attempt(task: number, number = 0, id?: string): TestAttempt {
    return new TestAttempt(this, task, number, id);
  }

  /** Writes files in one attempt and commits it. */
  async runTask(task: number, files: Readonly<Record<string, string>>, number = 0): Promise<TestAttempt> {
    const attempt = this.attempt(task, number);
    for (const [name, content] of Object.entries(files)) await attempt.write(name, content);
    await attempt.commit();
    return attempt;
  }

  commit(exact?: readonly TestAttempt[]): Promise<wire.CommitJobResponse__Output> {
    const exactWinners = exact === undefined ? null : { attempts: exact.map(({ ref }) => ref) };
    return this.client.commitJob({ job: this.ref, exactWinners });
  }

  /** Commits a `TASK_RECORDS_DRIVER` job with these pendingsets, one per message. */
  submit(...pendingsets: readonly Buffer[]): Promise<wire.CommitJobWithPendingsetsResponse__Output> {
    return this.client.commitJobWithPendingsets(
      this.ref,
      pendingsets.map((each) => [each]),
    );
  }

  /** Commits the attempts, and names what the job has read, with one directory per message. */
  async commitWithReads(
    attempts: readonly TestAttempt[],
    directories: readonly wire.ReadDirectory[],
    header: wire.CommitJobWithReadsHeader = {},
  ): Promise<wire.CommitJobResponse__Output> {
    const stream = this.client.commitWithReadsStream();
    for (const message of this.#withReads(attempts, directories, header)) stream.send(message);
    return (await stream.end()).commit!;
  }

  /** Returns the directories that {@link commitWithReads} would write. */
  async checkCommit(
    attempts: readonly TestAttempt[],
    directories: readonly wire.ReadDirectory[] = [],
  ): Promise<string[]> {
    const stream = this.client.checkCommitStream();
    for (const commit of this.#withReads(attempts, directories, {})) stream.send({ commit });
    return (await stream.end()).directories;
  }

  #withReads(
    attempts: readonly TestAttempt[],
    directories: readonly wire.ReadDirectory[],
    header: wire.CommitJobWithReadsHeader,
  ): wire.CommitJobWithReadsRequest[] {
    const commit = { job: this.ref, namesAttempts: true, pendingsetCount: attempts.length };
    const readCount = directories.reduce((sum, { files = [] }) => sum + 1 + files.length, 0);
    return [
      { header: { readCount, ...header, commit: { ...commit, ...header.commit } } },
      { batch: { attempts: attempts.map(({ ref }) => ref) } },
      ...directories.map((directory) => ({ reads: { directories: [directory] } })),
    ];
  }

  abort(request: Omit<wire.AbortJobRequest, 'job'> = {}): Promise<wire.AbortJobResponse__Output> {
    return this.client.abortJob({ job: this.ref, ...request });
  }

  recover(attempt: TestAttempt, succeeded = false): Promise<unknown> {
    return this.client.recoverTask({ job: this.ref, attempt: attempt.ref, succeeded });
  }

  /** Returns the content of each visible file in the destination, by name, without the success marker. */
  visible(): Record<string, string> {
    const prefix = `${this.destination.replace(`s3a://${bucket}/`, '')}/`;
    const files = this.memory
      .objects(bucket)
      .filter(({ key }) => key.startsWith(prefix) && key !== `${prefix}_SUCCESS`)
      .map(({ key, body }) => [key.slice(prefix.length), Buffer.from(body).toString()] as const);
    return Object.fromEntries(files);
  }

  /** Returns the text of the success marker, or `undefined` if there is none. */
  marker(): string | undefined {
    const key = `${this.destination.replace(`s3a://${bucket}/`, '')}/_SUCCESS`;
    const found = this.memory.objects(bucket).find((object) => object.key === key);
    return found === undefined ? undefined : Buffer.from(found.body).toString();
  }

  /** Uploads below the destination that a listing would show. */
  openUploads(): string[] {
    const prefix = `${this.destination.replace(`s3a://${bucket}/`, '')}/`;
    return this.memory
      .uploads(bucket)
      .filter(({ key }) => key.startsWith(prefix))
      .map(({ key }) => key.slice(prefix.length));
  }

  /** Returns the names of the job's state files in the staging root. */
  staged(): string[] {
    const prefix = `${staging}/${this.token}/`;
    return this.memory
      .objects(bucket)
      .filter(({ key }) => key.startsWith(prefix))
      .map(({ key }) => key.slice(prefix.length));
  }

  /** Returns the task records and ledger segments that background cleanup has not deleted. */
  recordsLeft(): string[] {
    return this.staged().filter((name) => /^\d+\/(tasks|opened|files|claims)\//.test(name));
  }

  /** Reads and parses one of this job attempt's state files, such as `decision.json`. */
  fact(name: string): Record<string, unknown> | undefined {
    const key = `${staging}/${this.token}/${this.jobAttempt}/${name}`;
    const found = this.memory.objects(bucket).find((object) => object.key === key);
    return found === undefined
      ? undefined
      : (JSON.parse(Buffer.from(found.body).toString()) as Record<string, unknown>);
  }
}

/** One attempt of a task. */
export class TestAttempt {
  readonly files: wire.ClosedFile[] = [];
  /** Files that were opened and never closed. */
  readonly unfinished: wire.PendingFile[] = [];
  readonly id: string;

  constructor(
    readonly job: TestJob,
    readonly task: number,
    readonly number: number,
    id?: string,
  ) {
    this.id = id ?? `attempt_${randomUUID()}_${task}_${number}`;
  }

  get ref(): wire.TaskAttemptRef {
    const task = `m-${String(this.task).padStart(6, '0')}`;
    return { task, attemptNumber: this.number, attemptId: this.id };
  }

  get header(): wire.CommitTaskHeader {
    return { job: this.job.ref, attempt: this.ref, fileCount: this.files.length };
  }

  /** Every upload that the attempt has opened, whether it was closed or not. */
  get pending(): wire.PendingFile[] {
    return [...this.files.map((file) => file.pending!), ...this.unfinished];
  }

  setup(): Promise<unknown> {
    return this.job.client.setupTask({ job: this.job.ref, attempt: this.ref });
  }

  async open(name: string, partsToSign = 0, sendsChecksums = false): Promise<wire.OpenFileResponse__Output> {
    const uri = name.includes('://') ? name : `${this.job.destination}/${name}`;
    const opened = await this.job.client.openFile({
      job: this.job.ref,
      attempt: this.ref,
      uri,
      partsToSign,
      sendsChecksums,
    });
    this.unfinished.push(opened.file!);
    return opened;
  }

  /** Opens a file, PUTs its parts to signed URLs, and closes it. */
  async write(name: string, content: string): Promise<wire.ClosedFile> {
    const bytes = Buffer.from(content);
    const { file, signedParts } = await this.open(name, 1, true);
    const request = { job: this.job.ref, attempt: this.ref, file: file!, count: 1 };
    const sign = async (firstPartNumber: number, checksums: wire.SignPartsRequest['checksums'] = []) =>
      (await this.job.client.signParts({ ...request, firstPartNumber, checksums })).signedParts[0]!;
    const algorithm = decodeAlgorithm(file!.partChecksum);
    const parts: wire.UploadedPart[] = [];
    let at = 0;
    let signed = signedParts[0]!;
    do {
      const body = bytes.subarray(at, at + Number(signed.sizeBytes));
      if (algorithm !== undefined) {
        const { value } = checksumOf(algorithm, body);
        signed = await sign(signed.partNumber, [{ algorithm: file!.partChecksum, value }]);
      }
      const { etag } = await this.job.sendPart(signed, body);
      parts.push({ partNumber: signed.partNumber, etag, sizeBytes: body.byteLength });
      at += body.byteLength;
      if (at < bytes.length) signed = await sign(signed.partNumber + 1);
    } while (at < bytes.length);
    const closed = { pending: file!, parts };
    this.unfinished.splice(this.unfinished.indexOf(file!), 1);
    this.files.push(closed);
    return closed;
  }

  /** Commits the attempt with one message per file, so that most tests exercise streams of several messages. */
  commit(files: readonly wire.ClosedFile[] = this.files): Promise<wire.CommitTaskResponse__Output> {
    return this.job.client.commitTask(this.header, ...files.map((file) => [file]));
  }

  abort(files: readonly wire.PendingFile[] = this.pending): Promise<unknown> {
    return this.job.client.abortTask({ job: this.job.ref, attempt: this.ref, files: [...files] });
  }

  abortFile(file: wire.PendingFile): Promise<unknown> {
    return this.job.client.abortFile({ job: this.job.ref, attempt: this.ref, file });
  }
}
