// How the stored records describe one file of a job.
import * as z from 'zod';
import type { Json } from './canonical-json.js';
import { canonicalScheme, formatUri } from '../uri.js';

/**
 * The metadata key that holds a file's Commitbridge ID. It is set on the upload, and the completed object
 * inherits it.
 */
export const commitbridgeIdName = 'commitbridge-id';

/** Identifies an upload. These fields are enough to abort it, and to prove that an object came from it. */
export interface UploadIdentity {
  /**
   * The canonical scheme. Together with the bucket and key, it determines the root and therefore the store.
   */
  readonly scheme: string;
  readonly bucket: string;
  readonly key: string;
  readonly uploadId: string;
  readonly commitbridgeId: string;
}

/** An upload whose parts have all been sent, but which has not been completed yet. */
export interface PendingFile extends UploadIdentity {
  readonly lengthBytes: number;
  /** The ETags of the parts, in order from part 1. */
  readonly etags: readonly string[];
}

/** An output file of a job, either uploaded in parts or inline. */
export interface OutputFile {
  readonly scheme: string;
  readonly bucket: string;
  readonly key: string;
  readonly commitbridgeId: string;
  readonly lengthBytes: number;
}

/**
 * A small file whose content is stored in the task record. The job commit writes it to its final key with one
 * PUT.
 */
export interface InlineFile extends OutputFile {
  readonly contentType: string;
  /** The SHA-256 of the content, in hex. */
  readonly sha256: string;
  /** Dropped to save memory when many records are loaded. The stored record always has the content. */
  readonly content?: Uint8Array | undefined;
}

/** S3A's format version, so that S3A's tools can read these pendingsets. */
export const s3aVersion = 3;

export const identitySchema = z.object({
  scheme: z.string().min(1),
  bucket: z.string().min(1),
  key: z.string().min(1),
  uploadId: z.string().min(1),
  commitbridgeId: z.string().min(1),
});
export const commitSchema = z.object({
  version: z.literal(s3aVersion),
  bucket: z.string().min(1),
  destinationKey: z.string().min(1),
  uri: z.string().min(1),
  uploadId: z.string().min(1),
  length: z.int().nonnegative(),
  etags: z.array(z.object({ etag: z.string().min(1) })).min(1),
  extraData: z.object({ 'commitbridge-id': z.string().min(1) }),
});

/** Encodes a file in the format that S3A's tools read. */
export function commitJson(file: PendingFile): Record<string, Json> {
  return {
    bucket: file.bucket,
    destinationKey: file.key,
    etags: file.etags.map((etag) => ({ etag })),
    extraData: { 'commitbridge-id': file.commitbridgeId },
    length: file.lengthBytes,
    uploadId: file.uploadId,
    uri: uriOf(file),
    version: s3aVersion,
  };
}

export function pendingFileOf(commit: z.infer<typeof commitSchema>): PendingFile {
  return {
    scheme: schemeOf(commit.uri),
    bucket: commit.bucket,
    key: commit.destinationKey,
    uploadId: commit.uploadId,
    commitbridgeId: commit.extraData['commitbridge-id'],
    lengthBytes: commit.length,
    etags: commit.etags.map(({ etag }) => etag),
  };
}

export function schemeOf(uri: string): string {
  return canonicalScheme(uri.split(':', 1)[0] ?? '');
}

/** Formats a file's URI. For S3 it uses `s3a`, the scheme that S3A's tools expect. */
export function uriOf(file: {
  readonly scheme: string;
  readonly bucket: string;
  readonly key: string;
}): string {
  const { scheme, bucket, key } = file;
  return formatUri({ scheme: scheme === 's3' ? 's3a' : scheme, bucket, key });
}

export function identityJson({ scheme, bucket, key, uploadId, commitbridgeId }: UploadIdentity): Json {
  return { scheme, bucket, key, uploadId, commitbridgeId };
}
