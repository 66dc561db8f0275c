import { batchOf, Refusal, type KnownCall, type S3Call } from './s3-call.js';
import { isOn, type AwsSettings } from './settings.js';

/** Throws if AWS would reject the request whatever the bucket holds. It reads the body of a POST only. */
export function checkRequest(call: KnownCall, settings: AwsSettings): void {
  const { kind } = call;
  if (isOn(settings, 'signed-headers')) checkSignedHeaders(call);
  checkQuery(call);
  if (kind !== 'complete') checkChecksumForms(call);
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

function checkQuery({ query }: S3Call): void {
  // Guide using-presigned-url.
  if (Number(query.get('X-Amz-Expires')) > 604_800)
    throw new Refusal(400, 'AuthorizationQueryParametersError', 'X-Amz-Expires must be less than a week');
  // LocalStack test_complete_multipart_parts_order.
  if (!/^([1-9]\d{0,3}|10000)$/.test(query.get('partNumber') ?? '1'))
    throw new Refusal(
      400,
      'InvalidArgument',
      'Part number must be an integer between 1 and 10000, inclusive',
    );
  // understudy R12, step 5.
  if (!/^\d{1,10}$/.test(query.get('max-keys') ?? '0'))
    throw new Refusal(400, 'InvalidArgument', 'Provided max-keys not an integer or within integer range');
  // LocalStack test_list_ops_encoding_type_validation and test_list_objects_v2_continuation_start_after.
  if ((query.get('encoding-type') ?? 'url') !== 'url')
    throw new Refusal(400, 'InvalidArgument', 'Invalid Encoding Method specified in Request');
  if (query.get('continuation-token') === '')
    throw new Refusal(400, 'InvalidArgument', 'The continuation token provided is incorrect');
}

/** LocalStack test_s3_invalid_content_md5 and test_put_object_checksum, and understudy R08, step 4. */
function checkChecksumForms(call: S3Call): void {
  const { headers } = call;
  const md5 = headers['content-md5'];
  if (md5 !== undefined && !/^[A-Za-z0-9+/]{22}==$/.test(md5))
    throw new Refusal(400, 'InvalidDigest', 'The Content-MD5 you specified was invalid.');
  const [name = '', second] = Object.keys(headers).filter((each) => /^x-amz-checksum-(crc|sha)/.test(each));
  if (second !== undefined)
    throw new Refusal(400, 'InvalidRequest', 'Expecting a single x-amz-checksum- header.');
  if (name.includes('crc32') && !/^[A-Za-z0-9+/]{6}==$/.test(headers[name] ?? ''))
    throw new Refusal(400, 'InvalidRequest', `Value for ${name} header is invalid.`);
  if ('x-amz-sdk-checksum-algorithm' in headers && checksumAlgorithmOf(call) === undefined)
    throw new Refusal(
      400,
      'InvalidRequest',
      'x-amz-sdk-checksum-algorithm specified, but no checksum was found.',
    );
}

/** The limits are in understudy R12, step 9, and the reserved tags in LocalStack test_tagging_validation. */
function checkNewObject({ key, headers }: S3Call): void {
  if (Buffer.byteLength(key) > 1_024) throw new Refusal(400, 'KeyTooLongError', 'Your key is too long');
  const prefix = 'x-amz-meta-';
  const metadata = Object.entries(headers).filter(([name]) => name.startsWith(prefix));
  const bytes = metadata.reduce((sum, [name, value]) => sum + name.length - prefix.length + value.length, 0);
  if (bytes > 2_048) throw new Refusal(400, 'MetadataTooLarge');
  if ([...new URLSearchParams(headers['x-amz-tagging']).keys()].some((tag) => tag.startsWith('aws:')))
    throw new Refusal(400, 'InvalidTag', 'Your TagKey cannot be prefixed with aws:');
}

/** LocalStack test_put_object_if_none_match_validation and test_put_object_if_match_validation. */
function checkConditions({ headers }: S3Call): void {
  if ((headers['if-none-match'] ?? '*') !== '*' || headers['if-match'] === '*') throw notImplemented();
  // LocalStack test_put_object_if_match_and_if_none_match_validation.
  if ('if-match' in headers && 'if-none-match' in headers) throw notImplemented();
}

function checkUpload(call: KnownCall, { objectLock = false }: AwsSettings): void {
  // The API's list of error codes. Only the encoding `aws-chunked` has another header for the length.
  if (!('content-length' in call.headers || 'x-amz-decoded-content-length' in call.headers))
    throw new Refusal(411, 'MissingContentLength');
  // understudy R12, step 11, and Guide object-lock-managing.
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
