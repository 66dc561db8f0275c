import { groupsOf } from '../../core/collections/groups-of.js';
import { formatUri } from '../../core/uri.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { JobRef } from '../records/job-directory.js';
import type { AttemptRef } from '../requests/attempt-ref.js';
import type { UploadedFileRef } from '../requests/closed-file-ref.js';
import { Limit } from '../support/limit.js';
import { mapLimit } from '../support/map-limit.js';
import { TaskCommit } from '../task/commit-task.js';
import type { TaskContext } from '../task/context.js';
import { noteUpload } from '../task/note-upload.js';
import { openFile } from '../task/open-file.js';
import type { OldVersion } from './old-versions.js';

export interface Restoring {
  readonly job: JobRef;
  readonly principal: string;
  readonly stop: CallSignal;
  /** Called after each part, with the number of files that the part has finished. */
  readonly onCopied: (bytes: number, files: number) => void;
}

const filesPerTask = 500;
/** A store copies this much well within the timeout of one request. */
const partBytes = 128 * 1024 * 1024;
const copiesAtOnce = 32;

/** Copies old versions into the uploads of a job's tasks, and returns the attempts that it has committed. */
export async function restoreFiles(
  ctx: TaskContext,
  restoring: Restoring,
  versions: readonly OldVersion[],
): Promise<AttemptRef[]> {
  const { job, principal } = restoring;
  const attempts: AttemptRef[] = [];
  const limit = new Limit(copiesAtOnce);
  for (const group of groupsOf(versions, filesPerTask)) {
    const attempt = { task: `u-${attempts.length}`, attemptNumber: 0, attemptId: 'undo' };
    const files = await mapLimit(group, copiesAtOnce, (old) => copy(ctx, restoring, attempt, old, limit));
    const commit = await TaskCommit.begin(ctx, { job, attempt, fileCount: files.length }, principal);
    commit.add(files);
    await commit.commit();
    attempts.push(attempt);
  }
  return attempts;
}

async function copy(
  ctx: TaskContext,
  { job, principal, stop, onCopied }: Restoring,
  attempt: AttemptRef,
  { version, sizeBytes, id = '' }: OldVersion,
  limit: Limit,
): Promise<UploadedFileRef> {
  stop.throwIfAborted();
  const store = ctx.roots.storeOf(version);
  const restores = { like: await store.describeVersion?.(version), id: /^[0-9a-f]*$/.test(id) ? id : '' };
  const input = { job, attempt, uri: formatUri(version), partsToSign: 0, contentType: '', restores };
  const { file } = await openFile(ctx, { ...input, stream: 'always' }, principal);
  const upload = { ...version, uploadId: file.uploadId };
  const size = Math.max(partBytes, Math.ceil(sizeBytes / store.capabilities.maxParts));
  const starts = Array.from({ length: Math.max(1, Math.ceil(sizeBytes / size)) }, (_, index) => index * size);
  const parts = await mapLimit(starts, copiesAtOnce, async (start, index) => {
    const [partNumber, end] = [index + 1, Math.min(sizeBytes, start + size)];
    const etag = await limit.run(async () => {
      stop.throwIfAborted();
      if (sizeBytes === 0) return (await store.uploadPart(upload, 1, new Uint8Array())).etag;
      return store.copyPart?.(upload, partNumber, {
        ...version,
        start,
        end: starts.length > 1 ? end : Infinity,
      });
    });
    await noteUpload(ctx, await ctx.jobs.find(job, principal));
    onCopied(end - start, Number(end === sizeBytes));
    return { partNumber, etag: etag ?? '', sizeBytes: end - start };
  });
  return { pending: file, parts };
}
