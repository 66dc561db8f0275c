import { randomUUID } from 'node:crypto';
import type { AttemptRef } from '../app/requests/attempt-ref.js';
import { readerPath } from '../core/destination/file-list.js';
import { noChanges } from '../core/job/file-changes.js';
import { jobCommand } from '../core/text/job-command.js';
import { quote } from '../core/uri.js';
import type { Job, JobOptions, Published, Task } from './api.js';
import type { Committed, Connection, JobAnswer } from './connection.js';
import { emitWarnings, failure, hasReason, messageOf, recommendsCommand } from './errors.js';
import { fileWriter, type OutputFiles } from './file-writer.js';
import { replacedDirectories, setupOf, shortened } from './job-options.js';
import { JobOutput } from './job-output.js';
import { watchForOtherWriters } from './other-writers.js';
import { retryJobEnd } from './retry.js';
import { Session } from './session.js';

export interface JobRequest {
  /** A URI without a trailing slash. */
  readonly destination: string;
  readonly options: JobOptions;
  /** The start of the job's token, which tells operators what started the job. */
  readonly client: string;
  /**
   * Runs before the setup of a job in mode `fail` with the scope `partitions`, if its partitions are known.
   */
  readonly refuseExistingPartitions?: () => Promise<void>;
  /** Receives an explanation of each long wait. */
  readonly onWait?: (explanation: string) => void;
  /** Whether the job may replace a whole bucket or the home directory. */
  readonly allowWideOverwrite?: boolean;
  /** Whether the result needs `paths` and `partitions`. */
  readonly listPaths?: boolean;
  /** How other processes reach the job. */
  readonly access?: Pick<Task, 'daemon' | 'store' | 'staging'>;
}

type Work = (job: OutputFiles & Job) => unknown;

/** A job that was not decided publishes nothing, so its abort is not worth a long wait. */
const undecidedAbortPatienceMs = 10_000;

/** Sets up a job, runs the work, and commits. After any failure it aborts the job. */
export async function runJobOn(connection: Connection, request: JobRequest, work: Work): Promise<Published> {
  const { destination, options } = request;
  const token = `${request.client}-${randomUUID()}`;
  const session = await Session.begin(connection, token, destination, options.signal);
  const stopReports = request.onWait && reportWaits(session, request.onWait);
  try {
    const earlier = await setUp(session, request);
    const committed =
      earlier.committedBy === undefined
        ? await commit(session, await write(session, request, work), request)
        : await discardRepeated(session, earlier);
    emitWarnings(committed.warnings);
    return resultOf(token, request, committed);
  } finally {
    stopReports?.();
    session.close();
  }
}

function resultOf(token: string, { destination, options }: JobRequest, committed: Committed): Published {
  const { files, bytes, committedBy, changes, publishedPaths, publishedPartitions } = committed;
  const isRepeated = committedBy !== undefined;
  const result = {
    token,
    destination,
    files,
    bytes,
    ...(options.idempotencyKey !== undefined && { alreadyCommitted: isRepeated }),
    ...(isRepeated && { committedBy }),
  };
  const paths = publishedPaths?.paths.map((path) => readerPath(destination, path)).sort();
  const partitions = publishedPartitions?.partitions.map(({ directory, values }) => ({
    directory: readerPath(destination, directory).replace(/\/$/, ''),
    values: Object.fromEntries(values.map(({ column, value = null }) => [column, value])),
  }));
  const counts = changes && { added: changes.added, replaced: changes.replaced, deleted: changes.deleted };
  // These are not enumerable, because programs compare, log and store the whole result.
  return Object.defineProperties(result, {
    changes: { value: isRepeated ? { ...noChanges } : counts },
    paths: { value: isRepeated ? [] : paths },
    partitions: { value: partitions },
  });
}

const statusIntervalMs = 2_000;

/** Reports each wait of the job once, until the returned function is called. */
function reportWaits({ connection, job }: Session, report: (explanation: string) => void): () => void {
  let last = '';
  const poll = async (): Promise<void> => {
    const explanation = await connection.explainWait(job).catch(() => '');
    if (explanation !== '' && explanation !== last) report((last = explanation));
  };
  const timer = setInterval(() => void poll(), statusIntervalMs).unref();
  return () => clearInterval(timer);
}

async function setUp(session: Session, request: JobRequest): Promise<JobAnswer> {
  const { job, signal } = session;
  try {
    await refuseExistingData(session, request);
    const setup = {
      ...setupOf(request.options),
      allowWideOverwrite: request.allowWideOverwrite === true,
      listPartitions: request.listPaths === true,
    };
    const answer = await session.firstCall((connection) => connection.setupJob(job, setup, signal));
    emitWarnings(answer.warnings);
    return answer;
  } catch (error) {
    throw signal.aborted ? signal.reason : error;
  }
}

/** Never commits: if the key expired first, an overwrite without files would empty the table. */
async function discardRepeated(session: Session, earlier: JobAnswer): Promise<Committed> {
  const warnings = await abort(
    session,
    `already committed by job ${earlier.committedBy}`,
    undecidedAbortPatienceMs,
  ).then(
    () => [],
    (error: unknown) => [`job ${session.token} stays open until gc aborts it: ${messageOf(error)}`],
  );
  return { ...earlier, files: 0, bytes: 0, warnings };
}

/** Only the commit decides. This earlier check saves the upload. */
async function refuseExistingData(
  session: Session,
  { options, refuseExistingPartitions }: JobRequest,
): Promise<void> {
  // With a key, the data may come from another run of this job, which is no error.
  if (options.conflictMode !== 'fail' || options.idempotencyKey !== undefined) return;
  const { destination } = session.job;
  await session.firstCall(async (connection) => {
    await connection.repairDestination?.(session.job, session.signal);
    if (options.conflictScope === 'partitions') return refuseExistingPartitions?.();
    for await (const path of connection.dataFiles?.(destination) ?? []) throw existingData(destination, path);
  });
}

export function existingData(destination: string, path: string): Error {
  return failure(
    'DESTINATION_EXISTS',
    `${destination} already holds data, such as ${quote(path)}: choose an empty destination or another mode`,
  );
}

/** Returns the task attempts to publish. */
async function write(session: Session, { options, access }: JobRequest, work: Work): Promise<AttemptRef[]> {
  const { token } = session;
  const { destination } = session.job;
  const output = new JobOutput(session);
  const job: OutputFiles & Job = {
    token,
    destination,
    ...fileWriter(session, (uri, fileOptions) => output.open(uri, fileOptions)),
    task: (number) => ({ token, destination, name: output.declare(number), ...access }),
    add: (receipt) => output.add(receipt),
    skip: (task) => output.skip(task),
  };
  try {
    const watched = options.ignoreOtherWriters === true ? [] : replacedDirectories(options);
    const checkOtherWriters = await watchForOtherWriters(session, watched);
    await session.run(() => work(job));
    const winners = await output.finish();
    await checkOtherWriters();
    session.signal.throwIfAborted();
    return winners;
  } catch (error) {
    await output.discard(error);
    // If the abort fails too, `gc` ends the job later. The first error is the one that the caller needs.
    await abort(session, error, undecidedAbortPatienceMs).catch(() => undefined);
    throw error;
  }
}

/** Rejects only if nothing is published, or with the reason OUTCOME_UNKNOWN. */
async function commit(
  session: Session,
  winners: readonly AttemptRef[],
  { listPaths = false }: JobRequest,
): Promise<Committed> {
  const { connection, job, signal, token } = session;
  const commitJob = (): Promise<Committed> => connection.commitJob(job, winners, listPaths);
  // A commit may wait for minutes for its turn. An abort races it in the store, and exactly one of them wins.
  let interruption: Promise<unknown> | undefined;
  const interrupt = (): void => {
    interruption = abort(session, signal.reason, 0).catch(() => undefined);
  };
  signal.addEventListener('abort', interrupt);
  try {
    return await retryJobEnd(connection, commitJob, { signal });
  } catch (error) {
    await interruption;
    try {
      const mustFinish = await abort(session, error).catch((refusal: unknown) => {
        if (hasReason(refusal, 'OVERWROTE_OBJECTS')) return true;
        throw refusal;
      });
      // Either only the commit's response was lost, or the job has replaced files and cannot be rolled back.
      if (mustFinish) return await retryJobEnd(connection, commitJob);
    } catch (cause) {
      const repair = jobCommand('repair', token, [job.destination, ...(connection.commandOptions ?? [])]);
      // The engine's own advice also has the options that locate the job.
      const advice = recommendsCommand(cause)
        ? ''
        : `. Run the job again if it has an idempotency key, or end it now with \`${repair}\``;
      throw failure(
        'OUTCOME_UNKNOWN',
        `job ${token} could be neither committed nor aborted, so it may be partly published or complete: ${messageOf(cause)}${advice}`,
        cause,
      );
    }
    throw signal.aborted ? signal.reason : error;
  } finally {
    signal.removeEventListener('abort', interrupt);
    await interruption;
  }
}

/**
 * Aborts the job, with retries. Returns true if the job had already been published, so nothing was aborted.
 */
function abort({ connection, job }: Session, cause: unknown, patienceMs?: number): Promise<boolean> {
  return retryJobEnd(connection, () => connection.abortJob(job, shortened(messageOf(cause))), { patienceMs });
}
