import {
  isStoreError,
  type LifecycleRule,
  type ListPageOptions,
  type ObjectPage,
  type PartPage,
  type PartPageOptions,
  type UploadPage,
  type UploadPageOptions,
  type UploadRef,
} from '../../ports/object-store.js';
import { decodeContinuation, encodeContinuation } from '../requests/continuation.js';
import { children, dateOf, numberOf, optionalText, textOf, type XmlElement } from './rest-answers.js';
import type { RestRequest } from './rest-connection.js';

/** What is in a bucket, and its rules: one page a call. */

/** Sends a request whose answer is XML. */
export type Ask = (request: RestRequest) => Promise<XmlElement>;

/** OSS itself gives 100 objects a page unless it is asked for more. */
const MAX_PAGE = 1_000;
/** XML can't hold all that a key can. */
const ENCODED = { 'encoding-type': 'url' };

export async function listObjects(
  ask: Ask,
  bucket: string,
  prefix: string,
  { continuation, startAfter, maxKeys, delimiter }: ListPageOptions,
  etagElement = 'ETag',
): Promise<ObjectPage> {
  const from = continuation === undefined ? { 'start-after': startAfter } : {};
  const query = given({
    ...{ 'list-type': '2', prefix, delimiter, ...from },
    ...{ 'continuation-token': continuation, 'max-keys': String(maxKeys ?? MAX_PAGE) },
  });
  const answer = await ask({ method: 'GET', bucket, query: { ...query, ...ENCODED } });
  const objects = children(answer, 'Contents').map((object) => ({
    key: keyOf(answer, object, 'Key'),
    etag: textOf(object, etagElement),
    sizeBytes: numberOf(object, 'Size'),
    lastModifiedMs: dateOf(object, 'LastModified'),
  }));
  const prefixes = children(answer, 'CommonPrefixes').map((folded) => keyOf(answer, folded, 'Prefix'));
  if (!isTruncated(answer)) return { objects, prefixes };
  return { objects, prefixes, next: textOf(answer, 'NextContinuationToken') };
}

export async function listUploads(
  ask: Ask,
  bucket: string,
  prefix: string,
  { continuation, maxUploads }: UploadPageOptions,
): Promise<UploadPage> {
  const [keyMarker, uploadIdMarker] = continuation === undefined ? [] : decodeContinuation(continuation);
  const query = given({
    ...{ prefix, 'max-uploads': String(maxUploads ?? MAX_PAGE) },
    ...{ 'key-marker': keyMarker, 'upload-id-marker': uploadIdMarker },
  });
  const answer = await ask({ method: 'GET', bucket, query: { uploads: '', ...query, ...ENCODED } });
  const uploads = children(answer, 'Upload').map((upload) => ({
    key: keyOf(answer, upload, 'Key'),
    uploadId: textOf(upload, 'UploadId'),
    initiatedMs: dateOf(upload, 'Initiated'),
  }));
  if (!isTruncated(answer)) return { uploads };
  // versitygw 1.8.0 refuses each marker of an upload. So a page ends with the last key of which it surely has all.
  const lastKey = uploads.at(-1)?.key;
  const whole = uploads.slice(0, uploads.findLastIndex(({ key }) => key !== lastKey) + 1);
  const end = whole.at(-1);
  if (end !== undefined) return { uploads: whole, next: encodeContinuation([end.key]) };
  const next = [keyOf(answer, answer, 'NextKeyMarker'), optionalText(answer, 'NextUploadIdMarker') ?? ''];
  return { uploads, next: encodeContinuation(next) };
}

export async function listParts(
  ask: Ask,
  { bucket, key, uploadId }: UploadRef,
  { continuation, maxParts }: PartPageOptions,
): Promise<PartPage> {
  const query = given({ 'max-parts': String(maxParts ?? MAX_PAGE), 'part-number-marker': continuation });
  const answer = await ask({ method: 'GET', bucket, key, query: { uploadId, ...query } });
  const parts = children(answer, 'Part').map((part) => ({
    partNumber: numberOf(part, 'PartNumber'),
    etag: textOf(part, 'ETag'),
    sizeBytes: numberOf(part, 'Size'),
  }));
  if (!isTruncated(answer)) return { parts };
  return { parts, next: textOf(answer, 'NextPartNumberMarker') };
}

/** S3 had the prefix of a rule outside of a filter once, and OSS has it there still. */
export async function lifecycleOf(ask: Ask, bucket: string): Promise<readonly LifecycleRule[] | undefined> {
  try {
    const answer = await ask({ method: 'GET', bucket, query: { lifecycle: '' } });
    return children(answer, 'Rule').flatMap((rule) => {
      const filters = children(rule, 'Filter');
      const places = [...filters, ...filters.flatMap((filter) => children(filter, 'And')), rule];
      const [prefix = ''] = places.flatMap((place) => optionalText(place, 'Prefix') ?? []);
      const daysAfterInitiation = daysOf(rule, ['AbortIncompleteMultipartUpload', 'AbortMultipartUpload']);
      // Nothing that the daemon writes has tags.
      const isForTagged = places.some((place) => children(place, 'Tag').length > 0);
      const expirationDays = isForTagged ? undefined : daysOf(rule, ['Expiration']);
      if (textOf(rule, 'Status') !== 'Enabled') return [];
      if (daysAfterInitiation === undefined && expirationDays === undefined) return [];
      return [
        {
          prefix,
          ...(daysAfterInitiation !== undefined && { daysAfterInitiation }),
          ...(expirationDays !== undefined && { expirationDays }),
        },
      ];
    });
  } catch (error) {
    if (isStoreError(error) && /^NoSuchLifecycle(Configuration)?$/.test(error.details.code ?? '')) return [];
    if (isStoreError(error, 'unsupported', 'access-denied')) return undefined;
    throw error;
  }
}

/** Of an action of a rule, which S3 and OSS give other names. */
function daysOf(rule: XmlElement, names: readonly string[]): number | undefined {
  const [action] = names.flatMap((name) => children(rule, name));
  if (action === undefined) return undefined;
  const days = optionalText(action, 'DaysAfterInitiation') ?? optionalText(action, 'Days');
  if (days !== undefined) return Number(days);
  const date = optionalText(action, 'Date') ?? optionalText(action, 'CreatedBeforeDate');
  return date === undefined ? undefined : 0;
}

function isTruncated(answer: XmlElement): boolean {
  return textOf(answer, 'IsTruncated') === 'true';
}

/** A server may ignore that it was asked for encoded keys. */
export function keyOf(answer: XmlElement, element: XmlElement, name: string): string {
  const key = textOf(element, name);
  return answer['EncodingType'] === 'url' ? decodeURIComponent(key.replaceAll('+', '%20')) : key;
}

function given(query: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const filled = Object.entries(query).filter((entry): entry is [string, string] => Boolean(entry[1]));
  return Object.fromEntries(filled);
}
