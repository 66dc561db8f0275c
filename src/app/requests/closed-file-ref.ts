import { CommitterError } from '../../core/errors.js';
import type { TaskAttempt } from '../../core/ids.js';
import type { PendingFile } from '../../core/records/attempt-record.js';
import { quote } from '../../core/uri.js';
import type { RecordsContext } from '../records/context.js';
import { parseFile, type FileRef } from './file-ref.js';
import type { Job } from '../records/job.js';

export interface PartRef {
  readonly partNumber: number;
  readonly etag: string;
  readonly sizeBytes: number;
}

/** A fully uploaded file as a client describes it in a request, before validation. */
export interface UploadedFileRef {
  readonly pending: FileRef;
  readonly parts: readonly PartRef[];
  readonly inline?: undefined;
}

const etagPattern = /^[\x21-\x7e]{1,256}$/;

/** @throws CommitterError INVALID_PARTS, or any error of {@link parseFile} */
export function parseClosedFile(
  ctx: RecordsContext,
  job: Job,
  attempt: TaskAttempt,
  { pending, parts }: UploadedFileRef,
): PendingFile {
  const identity = parseFile(ctx.roots, job, attempt, pending);
  const { capabilities } = ctx.roots.storeOf(identity);
  const { minPartBytes, maxPartBytes, maxParts, maxObjectBytes, emptyParts, equalParts } = capabilities;
  const invalid = (why: string): CommitterError =>
    new CommitterError(
      'INVALID_PARTS',
      `the parts of ${quote(pending.uri)} do not form a valid file: ${why}`,
    );
  if (parts.length === 0) throw invalid('no parts were given; an empty file needs one part of 0 bytes');
  if (parts.length > maxParts)
    throw invalid(`there are ${parts.length} parts, and the store allows at most ${maxParts}`);
  let lengthBytes = 0;
  parts.forEach((part, index) => {
    if (part.partNumber !== index + 1) throw invalid(`part ${index + 1} is missing or out of order`);
    if (!etagPattern.test(part.etag)) throw invalid(`part ${part.partNumber} has no ETag`);
    const isLast = index === parts.length - 1;
    const least = isLast ? (parts.length === 1 && emptyParts ? 0 : 1) : minPartBytes;
    if (!Number.isSafeInteger(part.sizeBytes) || part.sizeBytes < least || part.sizeBytes > maxPartBytes) {
      throw invalid(
        `part ${part.partNumber} has ${part.sizeBytes} bytes, but must have between ${least} and ${maxPartBytes} bytes`,
      );
    }
    const firstBytes = parts[0]?.sizeBytes ?? 0;
    if (equalParts && (isLast ? part.sizeBytes > firstBytes : part.sizeBytes !== firstBytes)) {
      throw invalid(
        `part ${part.partNumber} has ${part.sizeBytes} bytes and part 1 has ${firstBytes}; this store requires parts of equal size, and only the last may be smaller`,
      );
    }
    lengthBytes += part.sizeBytes;
  });
  if (lengthBytes > maxObjectBytes)
    throw invalid(
      `they total ${lengthBytes} bytes, and the store's maximum object size is ${maxObjectBytes}`,
    );
  return { lengthBytes, etags: parts.map(({ etag }) => etag), ...identity };
}
