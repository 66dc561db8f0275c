import { isSuccessMarker } from '../../core/records/success-marker.js';
import {
  StoreError,
  type ListedObject,
  type ListPageOptions,
  type ObjectPage,
} from '../../ports/object-store.js';
import {
  children,
  dateOf,
  numberOf,
  optionalText,
  strongEtag,
  textOf,
  type XmlElement,
} from './rest-answers.js';
import { given, isTruncated, keyOf, MAX_PAGE, type Ask } from './rest-listings.js';

/** Asks for URL-encoded keys, because a key may contain characters that XML cannot represent. */
const ENCODED = { 'encoding-type': 'url' };
/** Begins the continuation token of a listing by {@link listWider}. */
const WIDER = 'wider ';

/** The arguments that all requests for one page share. */
interface Listing {
  readonly ask: Ask;
  readonly bucket: string;
  readonly etagElement: string;
}

/** Lists one page of objects. */
export async function listObjects(
  ask: Ask,
  bucket: string,
  prefix: string,
  page: ListPageOptions,
  etagElement = 'ETag',
): Promise<ObjectPage> {
  const listing = { ask, bucket, etagElement };
  if (page.continuation?.startsWith(WIDER) === true)
    return listWider(listing, prefix, { ...page, continuation: page.continuation.slice(WIDER.length) });
  const answer = await request(listing, prefix, page);
  if (page.continuation === undefined && beginsWithDirectory(listing, answer, prefix))
    return listWider(listing, prefix, page);
  const entries = children(answer, 'Contents');
  const objects = entries.flatMap((entry) => listedObject(answer, entry, etagElement, page));
  const prefixes = children(answer, 'CommonPrefixes').map((folded) => keyOf(answer, folded, 'Prefix'));
  if (!isTruncated(answer)) return { objects, prefixes };
  // If a page of a whole bucket ends with a directory, Ozone omits that directory's files from the next page.
  const maxKeys = entries.findLastIndex((entry) => !isRealDirectory(listing, answer, entry)) + 1;
  const isShorter = maxKeys > 0 && maxKeys < Math.min(entries.length, page.maxKeys ?? MAX_PAGE);
  if (prefix === '' && page.delimiter === undefined && isShorter)
    return listObjects(ask, bucket, prefix, { ...page, maxKeys }, etagElement);
  return { objects, prefixes, next: textOf(answer, 'NextContinuationToken') };
}

/**
 * If `p=1` is a directory, Ozone's file system buckets omit `p=10/a` from a flat listing of the prefix `p=1`.
 * This function lists the parent directory instead, from `p=1` to the last key with that prefix.
 */
async function listWider(listing: Listing, prefix: string, page: ListPageOptions): Promise<ObjectPage> {
  const parent = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  // With an empty prefix, Ozone skips the files of the directory at which a page starts.
  const wider = parent === '' ? Array.from(prefix).slice(0, -1).join('') : parent;
  const answer = await request(listing, wider, { startAfter: prefix, ...page });
  if (parent === '' && page.continuation === undefined && !beginsWithDirectory(listing, answer, prefix)) {
    throw new StoreError(
      'invalid',
      `the store cannot list all keys that start with ${prefix}, because it takes that prefix for a directory; list each directory instead`,
    );
  }
  const entries = children(answer, 'Contents');
  const matching = entries.filter((entry) => keyOf(answer, entry, 'Key').startsWith(prefix));
  const objects = matching.flatMap((entry) => listedObject(answer, entry, listing.etagElement, page));
  if (!isTruncated(answer) || matching.length < entries.length) return { objects, prefixes: [] };
  return { objects, prefixes: [], next: WIDER + textOf(answer, 'NextContinuationToken') };
}

function beginsWithDirectory(listing: Listing, answer: XmlElement, name: string): boolean {
  const [first] = children(answer, 'Contents');
  return (
    first !== undefined &&
    isRealDirectory(listing, answer, first) &&
    keyOf(answer, first, 'Key') === `${name}/`
  );
}

/** A real directory has no ETag, unlike a directory marker of S3. */
function isRealDirectory({ etagElement }: Listing, answer: XmlElement, entry: XmlElement): boolean {
  return optionalText(entry, etagElement) === undefined && keyOf(answer, entry, 'Key').endsWith('/');
}

async function request(
  { ask, bucket }: Listing,
  prefix: string,
  { continuation, startAfter, maxKeys, delimiter }: ListPageOptions,
): Promise<XmlElement> {
  const from = continuation === undefined ? { 'start-after': startAfter } : {};
  const query = given({
    'list-type': '2',
    prefix,
    delimiter,
    ...from,
    'continuation-token': continuation,
    'max-keys': String(maxKeys ?? MAX_PAGE),
  });
  const answer = await ask({ method: 'GET', bucket, query: { ...query, ...ENCODED } });
  return maybeEncoded(answer) ? ask({ method: 'GET', bucket, query }) : answer;
}

/**
 * Whether a listing has keys that look encoded, although it does not say that they are. The server either
 * ignored the option or encoded them silently. A wrong guess would make an overwrite miss old files, so the
 * caller asks for plain keys.
 */
function maybeEncoded(answer: XmlElement): boolean {
  if (answer['EncodingType'] === 'url') return false;
  const entries = [...children(answer, 'Contents'), ...children(answer, 'CommonPrefixes')];
  return entries.some((entry) =>
    /[%+]/.test(optionalText(entry, 'Key') ?? optionalText(entry, 'Prefix') ?? ''),
  );
}

/**
 * Converts a listing entry. Ozone lists the directories of a file system bucket without an ETag, and they do
 * not count as objects.
 */
function listedObject(
  answer: XmlElement,
  entry: XmlElement,
  etagElement: string,
  { directories, etagsOptional }: ListPageOptions,
): ListedObject[] {
  const key = keyOf(answer, entry, 'Key');
  const etag = strongEtag(optionalText(entry, etagElement));
  const isDirectory = key.endsWith('/');
  if (etag === undefined && !isDirectory && etagsOptional !== true && !isSuccessMarker(key)) {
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
