import { canonicalBucket, localBucket, unfitBucket } from './bucket-name.js';
import { CommitterError } from './errors.js';
import { utf8Length } from './text/utf8.js';

/**
 * A location in a store: `scheme://bucket/key`, without percent-encoding. The key has no leading or trailing
 * slash.
 *
 * This is the identity of a directory or a file. `parseUri` gives every spelling of a location the same
 * value, so the functions of this file can compare locations, and `formatUri` gives each one a single text.
 * The cases are in test/golden/directory-identity.json.
 */
export interface StoreUri {
  /** The canonical scheme: s3a and s3n become `s3`, and abfs, wasb and wasbs become `abfss`. */
  readonly scheme: string;
  readonly bucket: string;
  /** An empty key means the bucket itself. */
  readonly key: string;
}

const pattern = /^([a-z][a-z0-9+.-]*):\/\/([^/]+)(?:\/(.*))?$/is;
/** `file:///path`, and `file:/path` as Hadoop writes it. */
const withoutHost = /^file:(?:\/\/\/|\/(?!\/))/i;
/** `scheme://key:secret@`. A secret can contain slashes. Azure's `container@account` has no colon. */
const withCredentials = /^([a-z][a-z0-9+.-]*:\/\/)(?!arn:)[^/:@]*:[^@]*@/i;
const maxUriBytes = 2_048;

/**
 * Parses a URI in the form that Hadoop's `Path.toString()` writes. Percent escapes are not decoded.
 *
 * @throws CommitterError INVALID_FIELD if the text is not a valid URI. The message refers to it as `field`.
 */
export function parseUri(text: string, field: string): StoreUri {
  if (withCredentials.test(text)) {
    throw new CommitterError(
      'INVALID_FIELD',
      `${field} has credentials in its URI (${hideCredentials(text)}), which would be stored and logged with the job. Remove them from the URI. The daemon uses the credentials of its own configuration`,
    );
  }
  const match = pattern.exec(text.replace(withoutHost, `file://${localBucket}/`));
  if (match === null || utf8Length(text) > maxUriBytes) {
    throw new CommitterError(
      'INVALID_FIELD',
      `${field} must be a URI like s3a://bucket/path, at most ${maxUriBytes} bytes; got ${quote(text)}`,
    );
  }
  const [, written = '', authority = '', rest = ''] = match;
  const scheme = canonicalScheme(written);
  const unfit = unfitBucket(scheme, authority);
  if (unfit !== undefined) {
    throw new CommitterError('INVALID_FIELD', `${field} names ${quote(authority)}, which ${unfit}`);
  }
  const key = rest.replace(/\/+$/, '');
  const segments = key === '' ? [] : key.split('/');
  const bad = segments.find((segment) => !isPathSegment(segment));
  if (bad !== undefined) {
    throw new CommitterError(
      'INVALID_FIELD',
      `${field} has the path segment ${quote(bad)}, which is not allowed (a segment must not be empty, "." or "..", or contain control characters or invalid Unicode): ${quote(text)}`,
    );
  }
  return { scheme, bucket: canonicalBucket(scheme, authority), key };
}

/** For a URI that is not validated yet. The rest is dropped too, because a secret can contain an `@`. */
export function hideCredentials(uri: string): string {
  const [, start] = withCredentials.exec(uri) ?? [];
  return start === undefined ? uri : `${start}KEY:SECRET@…`;
}

/**
 * Rejects three kinds of path segment:
 * - Empty, `.` and `..`. Stores and gateways normalize them, so two different URIs could name one object.
 * - Control characters, which the XML of S3's listings and batch deletes cannot represent. Spark and Hive
 * escape them in partition values.
 * - Unpaired surrogates, which have no UTF-8 encoding.
 */
export function isPathSegment(segment: string): boolean {
  // eslint-disable-next-line no-control-regex -- the pattern is meant to match control characters
  const hasControls = /[\x00-\x1f\x7f]/.test(segment);
  return segment !== '' && segment !== '.' && segment !== '..' && !hasControls && isUnicode(segment);
}

const maxFileNameBytes = 255;

/**
 * Explains why the store would reject or rename a file with this key. Returns `undefined` if the key is safe.
 */
export function unfitKey({ scheme, key }: StoreUri): string | undefined {
  if (scheme === 'abfss' && /\\|\.(?:\/|$)/.test(key))
    return 'Azure alters names that contain a backslash or end with a dot';
  if (scheme === 'file' && /(?:^|\/)\.[^/]+\.crc$/.test(key))
    return 'on a disk, a file named .NAME.crc is treated as a stale checksum file and deleted';
  if (scheme === 'file' && key.split('/').some((name) => utf8Length(name) > maxFileNameBytes))
    return `a file or directory name on a disk is limited to ${maxFileNameBytes} bytes`;
  return undefined;
}

/** True if the text has no unpaired surrogate. */
function isUnicode(text: string): boolean {
  return !/\p{Surrogate}/u.test(text);
}

/** The scheme of a URI as it is written, such as `s3a`. */
export function schemeOf(uri: string): string {
  return uri.slice(0, uri.indexOf(':')).toLowerCase();
}

export function canonicalScheme(scheme: string): string {
  const lower = scheme.toLowerCase();
  if (lower === 's3a' || lower === 's3n') return 's3';
  return lower === 'abfs' || lower === 'wasb' || lower === 'wasbs' ? 'abfss' : lower;
}

export function formatUri(uri: StoreUri): string {
  if (uri.scheme === 'file') return `file:///${uri.key}`;
  return uri.key === '' ? `${uri.scheme}://${uri.bucket}` : `${uri.scheme}://${uri.bucket}/${uri.key}`;
}

/** Formats a staging root for display: `bucket/key`, or the path on a disk. */
export function formatPlace({ scheme, bucket, key }: StoreUri): string {
  return scheme === 'file' ? `/${key}` : joinKey(bucket, key);
}

export type Bucket = Pick<StoreUri, 'scheme' | 'bucket'>;

/** Compares names only. `mayBeOneBucket` tells whether two different names can mean one bucket. */
export function isSameBucket(a: Bucket, b: Bucket): boolean {
  return a.scheme === b.scheme && a.bucket === b.bucket;
}

export function isSameUri(a: StoreUri, b: StoreUri): boolean {
  return a.key === b.key && isSameBucket(a, b);
}

/** True if `uri` equals `parent` or is below it. */
export function isWithin(parent: StoreUri, uri: StoreUri): boolean {
  return isSameBucket(parent, uri) && isKeyWithin(parent.key, uri.key);
}

/** True if `uri` is below `parent`, and does not equal it. */
export function isBelow(parent: StoreUri, uri: StoreUri): boolean {
  return uri.key !== parent.key && isWithin(parent, uri);
}

/** True if the directories are the same, or if one is below the other. */
export function overlaps(a: StoreUri, b: StoreUri): boolean {
  return isWithin(a, b) || isWithin(b, a);
}

export function isKeyWithin(parentKey: string, key: string): boolean {
  return parentKey === '' || key === parentKey || key.startsWith(`${parentKey}/`);
}

export function joinKey(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join('/');
}

/** The key of the parent directory, or `''` for a key at the top of the bucket. */
export function parentKey(key: string): string {
  const slash = key.lastIndexOf('/');
  return slash < 0 ? '' : key.slice(0, slash);
}

/** Quotes text for an error message. Control characters are escaped, and long text is truncated. */
export function quote(text: string): string {
  return JSON.stringify(text.length > 200 ? `${text.slice(0, 200)}…` : text);
}

/** The prefix with which to list a directory. */
export function prefixOf({ key }: Pick<StoreUri, 'key'>): string {
  return key === '' ? '' : `${key}/`;
}
