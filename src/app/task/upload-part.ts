import { inHadoop } from '../../core/text/advice.js';
import { CommitterError, msg } from '../../core/errors.js';
import { crc32Bytes, verifyCrc32, type PartChecksum } from '../../core/uploads/part-checksum.js';
import type { CallSignal } from '../../ports/call-signal.js';
import type { Clock } from '../../ports/clock.js';
import { isStoreError, type PartInfo } from '../../ports/object-store.js';
import { crc32Of, type LazyBody, type PartBody } from '../../ports/part-body.js';
import { partChecksumOf, type StoreCapabilities } from '../../ports/store-capabilities.js';
import { batchLimits } from '../context.js';
import type { JobRef } from '../records/job-directory.js';
import { parseAttempt, type AttemptRef } from '../requests/attempt-ref.js';
import { parseFile, type FileRef } from '../requests/file-ref.js';
import { explainNameClash } from '../support/store-errors.js';
import type { TaskContext } from './context.js';
import { noteUpload } from './note-upload.js';

export interface UploadPartInput {
  readonly job: JobRef;
  readonly attempt: AttemptRef;
  readonly file: FileRef;
  readonly partNumber: number;
  readonly sizeBytes: number;
  /** The CRC-32 of the bytes that the client sent; 0 or absent if the client computed none. */
  readonly crc32?: number;
  /** Returns the next chunk of the part, or `undefined` after the last chunk. */
  readonly read: () => Promise<Uint8Array | undefined>;
  /** Cancels the request to the store, which may otherwise take as long as it makes progress. */
  readonly signal?: CallSignal;
  /** Called before each retry of the request to the store. */
  readonly onRepeat?: (() => void) | undefined;
}

type PartInput = Omit<UploadPartInput, 'read'>;

/** Each waiting call has buffered about a megabyte outside the memory budget, so their number is limited. */
const maxWaiting = 64;

/** A stalled client must not keep its share of the memory budget from other clients. */
const maxSilenceMs = 30_000;

/** Uploads a part that a client streams through the daemon. The part is buffered for retries. */
export function uploadPart(ctx: TaskContext, input: UploadPartInput, principal: string): Promise<PartInfo> {
  return storePart(ctx, input, principal, (send) => {
    if (ctx.partMemory.waiting >= maxWaiting) {
      throw new CommitterError(
        'STORE_UNAVAILABLE',
        msg`this daemon is overloaded, with ${maxWaiting} streamed parts waiting for memory: run more daemons, or send fewer parts at a time${inHadoop.parallelism}`,
      );
    }
    return ctx.partMemory.run(input.sizeBytes, () =>
      ctx.partBuffers.use(input.sizeBytes, async (buffer) => {
        const body = await receive(ctx.clock, input, buffer);
        verifyCrc32(body, input.crc32, `part ${input.partNumber} of ${input.file.uri}`);
        return send(body);
      }),
    );
  });
}

/** Uploads a part that a caller in this process can read again for a retry, and that needs no buffer. */
export function uploadLazyPart(
  ctx: TaskContext,
  input: PartInput,
  body: LazyBody,
  principal: string,
): Promise<PartInfo> {
  return storePart(ctx, input, principal, (send) => send(body));
}

async function storePart(
  ctx: TaskContext,
  input: PartInput,
  principal: string,
  withBody: (send: (body: PartBody) => Promise<PartInfo>) => Promise<PartInfo>,
): Promise<PartInfo> {
  const attempt = parseAttempt(input.attempt);
  const job = await ctx.jobs.find(input.job, principal);
  const upload = parseFile(ctx.roots, job, attempt, input.file);
  const store = ctx.roots.storeOf(upload);
  refuseOutOfRange(input, store.capabilities.maxParts);
  try {
    const part = await withBody(async (body) =>
      store.uploadPart(upload, input.partNumber, body, {
        checksum: await cheapChecksum(store.capabilities, body, input.crc32),
        ...(input.signal && { signal: input.signal }),
        ...(input.onRepeat && { onRepeat: input.onRepeat }),
      }),
    );
    await noteUpload(ctx, job);
    return part;
  } catch (cause) {
    if (!isStoreError(cause, 'no-such-upload')) throw explainNameClash(cause, input.file.uri);
    const why = 'the file, its task attempt or its job was already committed or aborted';
    throw new CommitterError('ATTEMPT_ABORTED', `the upload of ${input.file.uri} no longer exists: ${why}`, {
      cause,
    });
  }
}

/**
 * A CRC-32 takes a tenth of the CPU time of an MD5. If the client has sent one, the store verifies the bytes'
 * whole way.
 */
async function cheapChecksum(
  store: StoreCapabilities,
  body: PartBody,
  ofClient = 0,
): Promise<PartChecksum | undefined> {
  if (partChecksumOf(store) !== 'crc32') return undefined;
  return { algorithm: 'crc32', value: crc32Bytes(ofClient || (await crc32Of(body))) };
}

function refuseOutOfRange({ partNumber, sizeBytes }: PartInput, maxParts: number): void {
  if (partNumber < 1 || partNumber > maxParts || !(sizeBytes >= 0)) {
    throw new CommitterError(
      'INVALID_FIELD',
      `part_number must be between 1 and ${maxParts}, and size_bytes must be at least 0; got ${partNumber} and ${sizeBytes}`,
    );
  }
  if (sizeBytes > batchLimits.maxStreamedBytes) {
    throw new CommitterError(
      'LIMIT_EXCEEDED',
      `a part that is streamed through the daemon can have at most ${batchLimits.maxStreamedBytes} bytes; size_bytes is ${sizeBytes}`,
    );
  }
}

async function receive(
  clock: Clock,
  { sizeBytes, read }: UploadPartInput,
  buffer: Uint8Array,
): Promise<Uint8Array> {
  let body = buffer;
  for (let received = 0; ;) {
    const data = await unlessSilent(clock, read());
    if (data === undefined && received === sizeBytes) return body;
    // A stream that the client cancelled can look like one that ended normally. Only the size reveals the
    // difference.
    if (data === undefined || received + data.length > sizeBytes) {
      const came = data === undefined ? received : 'more';
      throw new CommitterError(
        'INVALID_FIELD',
        `size_bytes is ${sizeBytes}, but the daemon received ${came} bytes: nothing was written`,
      );
    }
    // A caller in this process passes the part in one piece, which needs no copy.
    if (data.length === sizeBytes) body = data;
    else buffer.set(data, received);
    received += data.length;
  }
}

function unlessSilent<T>(clock: Clock, next: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = clock.after(maxSilenceMs, () => {
      const text = `the client sent no data for ${maxSilenceMs / 1_000} s while uploading a part: send the part again`;
      reject(new CommitterError('STORE_UNAVAILABLE', text));
    });
    next.finally(stop).then(resolve, reject);
  });
}
