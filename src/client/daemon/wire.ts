import { crc32 } from 'node:zlib';
import type { JobRef } from '../../app/records/job-directory.js';
import type { ClosedFileRef } from '../../app/task/commit-task.js';
import type { ObjectAttributes } from '../../core/records/object-attributes.js';
import type { JobOptions } from '../../core/records/job-record.js';
import { conflictModes, conflictScopes } from '../../rpc/encode.js';
import type { AdminServiceDefinition } from '../../rpc/generated/commitbridge/v1/AdminService.js';
import type { ClosedFile } from '../../rpc/generated/commitbridge/v1/ClosedFile.js';
import type { CommitTaskRequest } from '../../rpc/generated/commitbridge/v1/CommitTaskRequest.js';
import type { JobOptions as WireJobOptions } from '../../rpc/generated/commitbridge/v1/JobOptions.js';
import type { JobRef as WireJobRef } from '../../rpc/generated/commitbridge/v1/JobRef.js';
import type { JobServiceDefinition } from '../../rpc/generated/commitbridge/v1/JobService.js';
import type { ObjectAttributes as WireAttributes } from '../../rpc/generated/commitbridge/v1/ObjectAttributes.js';
import type { TaskAttemptRef } from '../../rpc/generated/commitbridge/v1/TaskAttemptRef.js';
import type { UploadServiceDefinition } from '../../rpc/generated/commitbridge/v1/UploadService.js';
import { serviceDefinition } from '../../rpc/proto.js';
import type { TaskRef } from '../connection.js';

export const adminService = serviceDefinition(
  'commitbridge.v1.AdminService',
) as unknown as AdminServiceDefinition;
export const jobService = serviceDefinition('commitbridge.v1.JobService') as unknown as JobServiceDefinition;
export const uploadService = serviceDefinition(
  'commitbridge.v1.UploadService',
) as unknown as UploadServiceDefinition;

/** Half of the batch size that every daemon takes. */
const batchBytes = 512 * 1024;

export function wireJob(job: JobRef): WireJobRef {
  return { ...job, tokens: [...job.tokens] };
}

export function wireTask({ job, attempt }: TaskRef): { job: WireJobRef; attempt: TaskAttemptRef } {
  return { job: wireJob(job), attempt };
}

export function wireOptions(options: JobOptions): WireJobOptions {
  return {
    conflictMode: conflictModes[options.conflictMode],
    conflictScope: conflictScopes[options.conflictScope],
    replacePartitions: [...(options.replacePartitions ?? [])],
    skipSuccessMarker: !options.successMarker,
    emptySuccessMarker: options.emptySuccessMarker === true,
    publishManifest: options.publishManifest === true,
    objectAttributes: options.attributes === undefined ? null : wireAttributes(options.attributes),
    ...(options.idempotencyKey !== undefined && { idempotencyKey: options.idempotencyKey }),
  };
}

function wireAttributes(attributes: ObjectAttributes): WireAttributes {
  const { contentType = '', contentEncoding = '', cacheControl = '', tags = [], metadata = [] } = attributes;
  return { contentType, contentEncoding, cacheControl, tags: [...tags], metadata: [...metadata] };
}

export function* commitTaskMessages(
  task: TaskRef,
  files: readonly ClosedFileRef[],
): Generator<CommitTaskRequest> {
  yield { header: { ...wireTask(task), fileCount: files.length } };
  let batch: ClosedFile[] = [];
  let bytes = 0;
  for (const file of files) {
    const wire =
      file.inline === undefined
        ? { pending: file.pending, parts: [...file.parts] }
        : { inline: { ...file.inline, crc32: crc32(file.inline.content) } };
    const fileBytes = jobService.CommitTask.requestSerialize({ files: { files: [wire] } }).length;
    if (batch.length > 0 && bytes + fileBytes > batchBytes) {
      yield { files: { files: batch } };
      [batch, bytes] = [[], 0];
    }
    batch.push(wire);
    bytes += fileBytes;
  }
  if (batch.length > 0) yield { files: { files: batch } };
}
