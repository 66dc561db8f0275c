import { hash } from 'node:crypto';
import {
  isStoreError,
  StoreError,
  type ObjectRef,
  type PutOptions,
  type PutResult,
  type UploadRef,
} from '../../ports/object-store.js';
import { headerOf, type HttpAnswer } from '../http/lean-transport.js';
import type { Dialect } from './dialect.js';
import { etagOf } from './rest-answers.js';
import type { Headers, RestRequest } from './rest-connection.js';
import { as } from './rest-refusals.js';

/**
 * Returns the Content-MD5 header, which buckets with Object Lock require. Hashing is cheap, because the daemon's bodies
 * are small.
 */
export function digestOf(body: Uint8Array): Headers {
  return { 'content-md5': hash('md5', body, 'base64') };
}

export function partRequest({ bucket, key, uploadId }: UploadRef, partNumber: number): RestRequest {
  const query = { partNumber: String(partNumber), uploadId };
  return { method: 'PUT', bucket, key, query, isPart: true };
}

/** Interprets the response to the PUT of an object. */
export async function putResult(
  dialect: Dialect,
  { bucket }: ObjectRef,
  { oneShot, ifMatch, isDirectory }: PutOptions,
  sent: Promise<HttpAnswer>,
): Promise<PutResult> {
  const answer = await sent.catch((error: unknown) => {
    // S3 returns NoSuchKey for If-Match on a missing key. ObjectStore reports every failed condition as
    // `precondition-failed`.
    throw ifMatch !== undefined && isStoreError(error, 'not-found')
      ? as('precondition-failed', error)
      : error;
  });
  const why = oneShot === true ? dialect.ignoredCondition?.(answer) : undefined;
  if (why !== undefined) throw new StoreError('unsupported', `bucket ${bucket} ${why}`);
  // A directory of Ozone has no ETag.
  const etag = isDirectory === true ? '' : etagOf(answer, dialect);
  // Some servers send the version ID `null` without versioning.
  const version = headerOf(answer, 'x-amz-version-id') ?? 'null';
  return version === 'null' ? { etag } : { etag, isVersioned: true };
}
