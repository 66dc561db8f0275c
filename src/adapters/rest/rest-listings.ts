import {
  isStoreError,
  StoreError,
  type LifecycleRule,
  type ListedObject,
  type ListPageOptions,
  type ObjectPage,
  type PartPage,
  type PartPageOptions,
  type UploadRef,
} from '../../ports/object-store.js';
import { children, dateOf, numberOf, optionalText, textOf, type XmlElement } from './rest-answers.js';
import type { RestRequest } from './rest-connection.js';

/** Requests that list objects, parts and lifecycle rules. Each call returns one page. */

/** Sends a request and parses its XML response. */
export type Ask = (request: RestRequest) => Promise<XmlElement>;

/** Always sent explicitly, because OSS returns only 100 objects per page by default. */
export const MAX_PAGE = 1_000;
/** Asks for URL-encoded keys, because a key may contain characters that XML cannot represent. */
const ENCODED = { 'encoding-type': 'url' };

export async function listObjects(
  ask: Ask,
  bucket: string,
  prefix: string,
  { continuation, startAfter, maxKeys, delimiter, directories, etagsOptional }: ListPageOptions,
  etagElement = 'ETag',
): Promise<ObjectPage> {
  const from = continuation === undefined ? { 'start-after': startAfter } : {};
  const query = given({
    'list-type': '2',
    prefix,
    delimiter,
    ...from,
    'continuation-token': continuation,
    'max-keys': String(maxKeys ?? MAX_PAGE),
  });
  let answer = await ask({ method: 'GET', bucket, query: { ...query, ...ENCODED } });
  if (maybeEncoded(answer)) answer = await ask({ method: 'GET', bucket, query });
  const objects = children(answer, 'Contents').flatMap((entry) =>
    listedObject(answer, entry, etagElement, { directories, etagsOptional }),
  );
  const prefixes = children(answer, 'CommonPrefixes').map((folded) => keyOf(answer, folded, 'Prefix'));
  if (!isTruncated(answer)) return { objects, prefixes };
  return { objects, prefixes, next: textOf(answer, 'NextContinuationToken') };
}

/**
 * Whether a listing has keys that look encoded, although it does not say that they are. The server either ignored the
 * option or encoded them silently. A wrong guess would make an overwrite miss old files, so the caller asks for plain keys.
 */
function maybeEncoded(answer: XmlElement): boolean {
  if (answer['EncodingType'] === 'url') return false;
  const entries = [...children(answer, 'Contents'), ...children(answer, 'CommonPrefixes')];
  return entries.some((entry) =>
    /[%+]/.test(optionalText(entry, 'Key') ?? optionalText(entry, 'Prefix') ?? ''),
  );
}

/**
 * Converts a listing entry. Ozone lists the directories of a file system bucket without an ETag, and they do not count
 * as objects.
 */
function listedObject(
  answer: XmlElement,
  entry: XmlElement,
  etagElement: string,
  { directories, etagsOptional }: Readonly<Record<'directories' | 'etagsOptional', true | undefined>>,
): ListedObject[] {
  const key = keyOf(answer, entry, 'Key');
  const etag = optionalText(entry, etagElement);
  const isDirectory = key.endsWith('/');
  if (etag === undefined && !isDirectory && etagsOptional !== true) {
    // The error is transient, because s3proxy lists the temporary file of an in-flight PUT without an ETag.
    throw new StoreError(
      'unavailable',
      `the store lists ${key} without an ETag; if the file was written without the S3 API, remove it or write to another directory`,
      { status: 200 },
    );
  }
  if (etag === undefined && isDirectory && directories !== true) return [];
  return [
    {
      key,
      etag: etag ?? '',
      sizeBytes: numberOf(entry, 'Size'),
      lastModifiedMs: dateOf(entry, 'LastModified'),
    },
  ];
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

/**
 * Reads a bucket's lifecycle rules. A rule's prefix is in its filter, or directly in the rule on OSS and in S3's older
 * format.
 */
export async function lifecycleOf(ask: Ask, bucket: string): Promise<readonly LifecycleRule[] | undefined> {
  try {
    const answer = await ask({ method: 'GET', bucket, query: { lifecycle: '' } });
    return children(answer, 'Rule').flatMap((rule) => {
      const filters = children(rule, 'Filter');
      const places = [...filters, ...filters.flatMap((filter) => children(filter, 'And')), rule];
      const [prefix = ''] = places.flatMap((place) => optionalText(place, 'Prefix') ?? []);
      const daysAfterInitiation = daysOf(rule, ['AbortIncompleteMultipartUpload', 'AbortMultipartUpload']);
      // Ignore expiration rules that filter by tag, because job state has no tags.
      const isForTagged = places.some((place) => children(place, 'Tag').length > 0);
      const expirationDays = isForTagged ? undefined : daysOf(rule, ['Expiration']);
      const isForAll = !isForTagged && !places.some((place) => 'ObjectSizeGreaterThan' in place);
      const removesOldVersions =
        isForAll &&
        children(rule, 'NoncurrentVersionExpiration').some(
          (action) => !('NewerNoncurrentVersions' in action),
        );
      const removesDeleteMarkers = children(rule, 'Expiration').some(
        (action) => optionalText(action, 'ExpiredObjectDeleteMarker') === 'true',
      );
      const actions = {
        ...(daysAfterInitiation !== undefined && { daysAfterInitiation }),
        ...(expirationDays !== undefined && { expirationDays }),
        ...(removesOldVersions && { removesOldVersions }),
        ...(removesDeleteMarkers && { removesDeleteMarkers }),
      };
      return textOf(rule, 'Status') === 'Enabled' && Object.keys(actions).length > 0
        ? [{ prefix, ...actions }]
        : [];
    });
  } catch (error) {
    if (isStoreError(error) && /^NoSuchLifecycle(Configuration)?$/.test(error.details.code ?? '')) return [];
    // Garage's 404 for a bucket without rules has no body, so it proves nothing.
    if (isStoreError(error, 'invalid') && error.details.status === 404) return undefined;
    if (isStoreError(error, 'unsupported', 'access-denied')) return undefined;
    throw error;
  }
}

/** Returns the number of days after which a rule's action applies. `names` holds the action's names in S3 and OSS. */
function daysOf(rule: XmlElement, names: readonly string[]): number | undefined {
  const [action] = names.flatMap((name) => children(rule, name));
  if (action === undefined) return undefined;
  const days = optionalText(action, 'DaysAfterInitiation') ?? optionalText(action, 'Days');
  if (days !== undefined) return Number(days);
  const date = optionalText(action, 'Date') ?? optionalText(action, 'CreatedBeforeDate');
  return date === undefined ? undefined : 0;
}

export function isTruncated(answer: XmlElement): boolean {
  return textOf(answer, 'IsTruncated') === 'true';
}

/**
 * Reads a key from a listing. It is decoded only if the response says that it is encoded, since some servers ignore the
 * option.
 */
export function keyOf(answer: XmlElement, element: XmlElement, name: string): string {
  const key = textOf(element, name);
  return answer['EncodingType'] === 'url' ? decodeURIComponent(key.replaceAll('+', '%20')) : key;
}

export function given(query: Readonly<Record<string, string | undefined>>): Record<string, string> {
  const filled = Object.entries(query).filter((entry): entry is [string, string] => Boolean(entry[1]));
  return Object.fromEntries(filled);
}
