import { batchOf, Refusal, type KnownCall, type S3Call } from './s3-call.js';
import { isOn, type AwsSettings } from './settings.js';

/** Throws if AWS would reject the request whatever the bucket holds. It reads the body of a POST only. */
export function checkRequest(call: KnownCall, settings: AwsSettings): void {
  const { kind } = call;
  if (isOn(settings, 'signed-headers')) checkSignedHeaders(call);
  if (kind === 'put' || kind === 'initiate') checkNewObject(call);
  if (kind === 'put' || kind === 'complete') checkConditions(call);
  if (kind === 'put' || kind === 'part') checkUpload(call, settings);
  if (kind === 'delete_many') checkBatch(call);
}

/** A field of a Signature Version 4, from the query or from the Authorization header. */
export function signatureField({ query, headers }: S3Call, name: string): string {
  if (query.has('X-Amz-Signature')) return query.get(`X-Amz-${name}`) ?? '';
  return new RegExp(`${name}=([^, ]+)`).exec(headers['authorization'] ?? '')?.[1] ?? '';
}

/** The algorithm of the request's `x-amz-checksum-` header or trailer, in lower case. */
export function checksumAlgorithmOf({ headers }: S3Call): string | undefined {
  const names = [...Object.keys(headers), headers['x-amz-trailer']].join(' ');
  return /x-amz-checksum-((?:crc|sha)\w+)/.exec(names)?.[1];
}

/**
 * - Each `x-amz-` header must be signed: LocalStack test_put_url_metadata_with_sig_s3v4. The one exception is in
 *   test_s3_ignored_special_headers.
 * - So must Content-MD5: aws/aws-sdk-php#1392 and aws/aws-sdk-ruby#543 for URLs, awslabs/aws-sigv4-proxy#45 for headers.
 * - Content-Type may be unsigned, as AWS's own presigner leaves it: aws/aws-sdk-js-v3#3497.
 */
function checkSignedHeaders(call: S3Call): void {
  const signed = signatureField(call, 'SignedHeaders').split(';');
  const unsigned = Object.keys(call.headers).filter(
    (name) => /^(content-md5$|x-amz-(?!content-sha256$))/.test(name) && !signed.includes(name),
  );
  if (unsigned.length === 0) return;
  const message = 'There were headers present in the request which were not signed';
  throw new Refusal(403, 'AccessDenied', message, {}, { HeadersNotSigned: unsigned.join(', ') });
}

/** understudy R12, step 9. */
function checkNewObject({ key, headers }: S3Call): void {
  if (Buffer.byteLength(key) > 1_024) throw new Refusal(400, 'KeyTooLongError', 'Your key is too long');
  const prefix = 'x-amz-meta-';
  const metadata = Object.entries(headers).filter(([name]) => name.startsWith(prefix));
  const bytes = metadata.reduce((sum, [name, value]) => sum + name.length - prefix.length + value.length, 0);
  if (bytes > 2_048) throw new Refusal(400, 'MetadataTooLarge');
}

/** LocalStack test_put_object_if_none_match_validation and test_put_object_if_match_validation. */
function checkConditions({ headers }: S3Call): void {
  if ((headers['if-none-match'] ?? '*') !== '*' || headers['if-match'] === '*') throw notImplemented();
}

/** Object Lock: understudy R12, step 11, and Guide object-lock-managing. */
function checkUpload(call: KnownCall, { objectLock = false }: AwsSettings): void {
  if (!objectLock || hasChecksum(call)) return;
  const operation = call.kind === 'put' ? 'Put Object' : 'Put Part';
  throw new Refusal(
    400,
    'InvalidRequest',
    `Content-MD5 OR x-amz-checksum- HTTP header is required for ${operation} requests with Object Lock parameters`,
  );
}

/** The API model marks a checksum as required. The limit is in understudy R12, step 4. */
function checkBatch(call: S3Call): void {
  if (!hasChecksum(call))
    throw new Refusal(400, 'InvalidRequest', 'Missing required header for this request: Content-MD5');
  const { length } = batchOf(call);
  if (length === 0 || length > 1_000) throw new Refusal(400, 'MalformedXML');
}

function hasChecksum(call: S3Call): boolean {
  return 'content-md5' in call.headers || checksumAlgorithmOf(call) !== undefined;
}

function notImplemented(): Refusal {
  return new Refusal(
    501,
    'NotImplemented',
    'A header you provided implies functionality that is not implemented',
  );
}
