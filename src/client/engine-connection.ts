import type { AppContext } from '../app/app.js';
import { previewCommit } from '../app/decision/preview-commit.js';
import { withSpaceHolders } from '../app/gc/space-holders.js';
import { abortJob } from '../app/job/abort-job.js';
import { commitJob } from '../app/job/commit-job.js';
import { getCommitStatus } from '../app/job/commit-status.js';
import { listFiles } from '../app/job/list-files.js';
import { withFirstPartitions } from '../app/job/published-partitions.js';
import { repairDestination } from '../app/job/repair-destination.js';
import { previewSetup, setupJob } from '../app/job/setup-job.js';
import { serverInfo } from '../app/server-info.js';
import { listAll } from '../app/support/list-all.js';
import { mapAhead } from '../app/support/map-limit.js';
import { toError } from '../app/support/store-errors.js';
import { abortTask } from '../app/task/abort-task.js';
import { TaskCommit } from '../app/task/commit-task.js';
import { openFile } from '../app/task/open-file.js';
import { setupTask } from '../app/task/setup-task.js';
import { uploadLazyPart, uploadPart } from '../app/task/upload-part.js';
import { isDataObject } from '../core/destination/data-objects.js';
import type { Partitions } from '../core/destination/partitions.js';
import { isCommitterError } from '../core/errors.js';
import type { Wording } from '../core/text/message.js';
import { parseUri } from '../core/uri.js';
import { isStoreError } from '../ports/object-store.js';
import { isLazy } from '../ports/part-body.js';
import type { Connection, FileRequest, TaskRef, Upload } from './connection.js';
import { emitWarnings, engineFailure, failure, messageOf } from './errors.js';
import { withoutDaemon } from './wording.js';

/** The name that a daemon gives to callers on its Unix socket. */
const principal = 'local';

/** Calls an engine in this process. Closing the connection closes the engine. */
export function connectToEngine(
  app: { readonly engine: AppContext; close(): Promise<void> },
  wording: Wording = withoutDaemon,
): Connection {
  const ctx = app.engine;
  const call = callerWith(ctx, wording);
  return {
    commandOptions: ctx.options.commandOptions,
    limits: (destination) => call(destination, async () => serverInfo(ctx, destination, principal).limits),
    setupJob: (job, setup, signal) =>
      call(job.destination, () =>
        setupJob(ctx, { job, ...setup, isCancelled: () => signal?.aborted === true }, principal).then(
          (answer) => withFirstPartitions(ctx, { job, ...setup }, answer),
        ),
      ),
    commitJob: (job, exactWinners, listPaths) =>
      call(job.destination, () => commitJob(ctx, { job, exactWinners, listPaths }, principal)),
    explainWait: (job) =>
      call(job.destination, async () => (await getCommitStatus(ctx, job, principal)).explanation),
    abortJob: (job, reason) =>
      call(job.destination, async () => {
        const { published } = await abortJob(ctx, { job, scope: 'this-and-earlier', reason }, principal);
        return published;
      }),
    listFiles: (job, query) => call(job.destination, () => listFiles(ctx, { job, ...query }, principal)),
    setupTask: (task) => call(task.job.destination, () => setupTask(ctx, task, principal)),
    commitTask: (task, files) =>
      call(task.job.destination, async () => {
        const commit = await TaskCommit.begin(ctx, { fileCount: files.length, ...task }, principal);
        commit.add(files);
        return commit.commit();
      }),
    abortTask: (task, files) =>
      call(task.job.destination, () => abortTask(ctx, { files, ...task }, principal)),
    openFile: (task, file) => call(file.uri, () => openUpload(ctx, call, task, file)),
    repairDestination: (job, signal) =>
      call(job.destination, () => repairDestination(ctx, job, principal, () => signal.aborted)),
    dataFiles: (destination, only) => dataFiles(ctx, destination, only, wording),
    previewSetup: (destination, options, isEmpty) =>
      call(destination, () => previewSetup(ctx, destination, options, principal, isEmpty)),
    previewCommit: (destination, options, paths) =>
      call(destination, () =>
        previewCommit(
          ctx,
          { destination: parseUri(destination, 'destination'), record: { options, principal } },
          paths,
        ),
      ),
    // The caller would take an error here to mean that its job is not published.
    close: () =>
      app.close().catch((error: unknown) => emitWarnings([`the cleanup failed: ${messageOf(error)}`])),
  };
}

/**
 * The engine sends the parts itself, so they get its checksums, retries, proxy and certificate authorities.
 */
async function openUpload(ctx: AppContext, call: Call, task: TaskRef, request: FileRequest): Promise<Upload> {
  const input = { partsToSign: 1, stream: 'always', ...task, ...request } as const;
  const { file, signedParts } = await openFile(ctx, input, principal);
  return {
    file,
    partBytes: signedParts[0]?.sizeBytes ?? request.partBytes,
    takesLazyParts: ctx.roots.storeOf(parseUri(file.uri, 'uri')).capabilities.lazyParts === true,
    sendPart: (partNumber, body, signal, onRepeat) =>
      call(request.uri, async () => {
        const part = { file, partNumber, sizeBytes: body.byteLength, signal, onRepeat, ...task };
        if (isLazy(body)) return (await uploadLazyPart(ctx, part, body, principal)).etag;
        const pieces = [body];
        const read = async (): Promise<Uint8Array | undefined> => pieces.pop();
        return (await uploadPart(ctx, { read, ...part }, principal)).etag;
      }),
  };
}

async function* dataFiles(
  { roots, options }: AppContext,
  destination: string,
  only: Pick<Partitions, 'outermost'> | undefined,
  wording: Wording,
): AsyncGenerator<string> {
  try {
    const uri = parseUri(destination, 'destination');
    const { store } = roots.resolve(uri, principal);
    const base = uri.key && `${uri.key}/`;
    const filesIn = async function* (directory: string, isShallow: boolean): AsyncGenerator<string> {
      const prefix = base + (directory && `${directory}/`);
      for await (const { key } of listAll(store, uri.bucket, prefix, isShallow ? { delimiter: '/' } : {})) {
        if (isDataObject(uri.key, key) && roots.mayUse({ ...uri, key }, principal))
          yield key.slice(base.length);
      }
    };
    // Only the first page of each directory is read ahead, because mode `fail` stops at the first file.
    const directories = only?.outermost() ?? [{ key: '', isShallow: false }];
    const listings = mapAhead(directories, options.recordConcurrency, async ({ key, isShallow }) => {
      const rest = filesIn(key, isShallow);
      return { first: await rest.next(), rest };
    });
    for await (const { first, rest } of listings) {
      if (first.done !== true) yield first.value;
      yield* rest;
    }
  } catch (error) {
    throw converted(error, destination, wording);
  }
}

/** Runs a use case of the engine, and converts its error. */
type Call = <T>(where: string, work: () => Promise<T>) => Promise<T>;

function callerWith(ctx: AppContext, wording: Wording): Call {
  return async (where, work) => {
    try {
      return await work();
    } catch (error) {
      throw converted(await withSpaceHolders(ctx, error, where), where, wording);
    }
  };
}

function converted(error: unknown, where: string, wording: Wording): Error {
  if (!isCommitterError(error) && !isStoreError(error)) return failure('INTERNAL', messageOf(error), error);
  return engineFailure(toError(error, where), wording, error);
}
