import { storeKey } from '../../core/text/advice.js';
import { msg, joined, type Text } from '../../core/text/message.js';
import { StoreError, type StoreErrorKind } from '../../ports/object-store.js';
import { headerOf, type HttpAnswer, type HttpRequest } from '../http/lean-transport.js';
import { elementOf } from '../http/xml-text.js';

/**
 * Error codes of S3, S3-compatible servers, OSS and Cloud Storage. Other codes are classified by their HTTP
 * status.
 */
const KIND_OF_CODE: ReadonlyMap<string, StoreErrorKind> = new Map([
  ['NoSuchKey', 'not-found'],
  ['NoSuchUpload', 'no-such-upload'],
  ['NoSuchBucket', 'no-such-bucket'],
  ['InvalidBucketName', 'no-such-bucket'],
  ['PreconditionFailed', 'precondition-failed'],
  ['FileAlreadyExists', 'precondition-failed'], // OSS sends this with status 409 for x-oss-forbid-overwrite
  ['ObjectAlreadyExists', 'precondition-failed'],
  ['ConditionalRequestConflict', 'conflict'],
  ['OperationAborted', 'conflict'],
  ['FileImmutable', 'immutable'], // sent with status 409
  ['RetentionPolicyNotMet', 'immutable'],
  ['ObjectUnderActiveHold', 'immutable'],
  ['InvalidPart', 'invalid-parts'],
  ['InvalidPartOrder', 'invalid-parts'],
  ['InvalidPartNumber', 'invalid-parts'],
  ['EntityTooSmall', 'invalid-parts'],
  ['EntityTooLarge', 'invalid-parts'],
  ['KeyTooLongError', 'key-too-long'],
  ['KeyTooLong', 'key-too-long'],
  ['AccessDenied', 'access-denied'],
  ['AccessForbidden', 'access-denied'],
  ['AccountProblem', 'access-denied'],
  ['AllAccessDisabled', 'access-denied'],
  ['UserDisable', 'access-denied'],
  ['InvalidAccessKeyId', 'access-denied'],
  ['SignatureDoesNotMatch', 'access-denied'],
  ['XAdminUserNotFound', 'access-denied'], // versitygw sends this with status 404 for an unknown key ID
  ['ExpiredToken', 'expired-credentials'],
  ['InvalidToken', 'expired-credentials'],
  ['TokenRefreshRequired', 'expired-credentials'],
  ['SecurityTokenExpired', 'expired-credentials'],
  ['InvalidSecurityToken', 'expired-credentials'],
  ['AuthenticationRequired', 'expired-credentials'], // Cloud Storage sends this for a rejected bearer token
  ['SlowDown', 'throttled'],
  ['SlowDownRead', 'throttled'],
  ['SlowDownWrite', 'throttled'],
  ['ServiceUnavailable', 'throttled'],
  ['Throttling', 'throttled'],
  ['ThrottlingException', 'throttled'],
  ['TooManyRequests', 'throttled'],
  ['RequestLimitExceeded', 'throttled'],
  ['BandwidthLimitExceeded', 'throttled'],
  ['ConnectionLimitExceeded', 'throttled'],
  ['QpsLimitExceeded', 'throttled'],
  ['TotalQpsLimitExceeded', 'throttled'],
  ['MetaOperationQpsLimitExceeded', 'throttled'],
  ['UserQpsLimitExceeded', 'throttled'],
  ['TrafficRateLimitExceeded', 'throttled'],
  ['UploadTrafficRateLimitExceeded', 'throttled'],
  ['DownloadTrafficRateLimitExceeded', 'throttled'],
  ['InternalError', 'unavailable'],
  // The body was corrupted in transit, so a retry may succeed.
  ['BadDigest', 'unavailable'],
  ['InvalidDigest', 'unavailable'],
  ['IncompleteBody', 'unavailable'],
  ['XAmzContentSHA256Mismatch', 'unavailable'],
  ['XAmzContentChecksumMismatch', 'unavailable'],
  ['RequestTimeTooSkewed', 'unavailable'], // the retry uses the store's time from this response
  ['RequestTimeout', 'timeout'],
  ['NotImplemented', 'unsupported'],
  ['MethodNotAllowed', 'unsupported'],
]);

export function kindOfCode(code: string | undefined): StoreErrorKind | undefined {
  return code === undefined ? undefined : KIND_OF_CODE.get(code);
}

/**
 * Converts an error response, which may have status 200, to a StoreError. `isTemporary` says whether the
 * credentials can expire.
 */
export function failureOf(
  answer: HttpAnswer,
  method: HttpRequest['method'],
  isTemporary: boolean,
  needs?: string,
): StoreError {
  const { status } = answer;
  const text = errorTextOf(answer);
  const code = elementOf(text, 'Code');
  const ec = headerOf(answer, 'x-oss-ec') ?? elementOf(text, 'EC');
  const requestId = requestIdOf(answer);
  const isGoogle = headerOf(answer, 'x-guploader-uploadid') !== undefined;
  // Cloud Storage allows one write per second to an object, and sends no Retry-After header.
  const retryAfterMs =
    parseRetryAfter(headerOf(answer, 'retry-after')) ?? (isGoogle && status === 429 ? 1_000 : undefined);
  const mayHaveExpired = isTemporary && mayMeanExpired(code, status, method);
  const facts = [
    ...(code === undefined ? [] : [`code=${code}`]),
    ...(ec === undefined ? [] : [`ec=${ec}`]),
    `status=${status}`,
    ...(requestId === undefined ? [] : [`request_id=${requestId}`]),
    ...(needs === undefined || !isDeniedByPolicy(code, status) ? [] : [`needs=${needs}`]),
  ];
  const said =
    elementOf(text, 'Details') ?? elementOf(text, 'Message') ?? `the store responded with status ${status}`;
  const remedy = adviceOn(code, elementOf(text, 'Endpoint'), said);
  const advice =
    mayHaveExpired && code === undefined && method === 'HEAD'
      ? unexplainedHead
      : method !== 'HEAD' && lacksSignsOfStore(answer, code)
        ? otherServerAdvice
        : remedy;
  // A KMS error may also be about the bucket's own key, so it keeps the general advice.
  const hasAdvice = remedy !== '' && code?.startsWith('KMS.') !== true;
  // On Cloud Storage, ExpiredToken means that a signed URL has expired. It never refers to the credentials.
  const isLate = code === 'ExpiredToken' && isGoogle;
  const kind = isLate ? 'access-denied' : (kindOfCode(code) ?? kindOfStatus(status));
  return new StoreError(
    mayHaveExpired ? 'expired-credentials' : kind,
    joined([msg`${said}${advice}`, ...facts], ' '),
    {
      status,
      ...(code !== undefined && { code }),
      ...(hasAdvice && { hasAdvice }),
      ...(refusedKeys.has(code) && { rejectsKeys: true }),
      ...(retryAfterMs !== undefined && { retryAfterMs }),
    },
  );
}

/** Whether a refusal has neither an error code nor a request ID, like the error page of a proxy. */
export function lacksSignsOfStore(answer: HttpAnswer, code: string | undefined): boolean {
  return code === undefined && requestIdOf(answer) === undefined && answer.status < 500;
}

/** A HEAD response has no body. OSS puts the error in a header instead, and S3 gives no details. */
export function errorTextOf(answer: HttpAnswer): string {
  const { body } = answer;
  return (body.length > 0 ? body : Buffer.from(headerOf(answer, 'x-oss-err') ?? '', 'base64')).toString();
}

/** Whether a policy denied the request, as opposed to the key or the signature being invalid. */
function isDeniedByPolicy(code: string | undefined, status: number): boolean {
  return status === 403 && (code === undefined || code === 'AccessDenied' || code === 'AccessForbidden');
}

/**
 * Whether the response to a GET says that the key does not exist. Checking this avoids the cost of creating
 * an Error. The status alone is not enough, because a 404 may also mean a missing bucket or come from a
 * proxy.
 */
export function isNoSuchKey({ status, body }: HttpAnswer): boolean {
  return status === 404 && elementOf(body.toString(), 'Code') === 'NoSuchKey';
}

/**
 * versitygw stores objects as files, and a DELETE removes the directories that it leaves empty. A concurrent
 * PUT below such a directory then fails with the same code as a PUT whose key really is a directory.
 */
export function mayBeDirectoryRace({ status, body }: HttpAnswer): boolean {
  return status === 409 && elementOf(body.toString(), 'Code') === 'ExistingObjectIsDirectory';
}

/**
 * Whether the body is an XML error. It may follow status 200 and whitespace that the store sent to keep the
 * connection alive.
 */
export function isErrorXml(body: Buffer): boolean {
  return body.includes('<Error') && /^(?:\s|<\?xml[^>]*\?>)*<Error[\s>]/.test(body.toString());
}

/**
 * Returns the request ID. Stores send one in each response, so its absence suggests that a proxy responded.
 */
export function requestIdOf(answer: HttpAnswer): string | undefined {
  return (
    headerOf(answer, 'x-amz-request-id') ??
    headerOf(answer, 'x-oss-request-id') ??
    headerOf(answer, 'x-ms-request-id') ??
    headerOf(answer, 'x-guploader-uploadid')
  );
}

/**
 * Whether the response may mean that temporary credentials have expired. A store reports an expired key ID as
 * unknown. For a HEAD with an expired token, S3 returns a 400 without details, and Cloud Storage a 401, as
 * does its JSON API.
 */
function mayMeanExpired(code: string | undefined, status: number, method: HttpRequest['method']): boolean {
  return (
    code === 'InvalidAccessKeyId' ||
    (code === undefined && (status === 401 || (status === 400 && method === 'HEAD')))
  );
}

/**
 * Whether the error may mean that a long-term key was rotated. The store then rejects the key ID or the
 * signature, or denies a HEAD without giving a reason.
 */
export function mayBeRotated(error: StoreError, method: HttpRequest['method']): boolean {
  if (error.kind !== 'access-denied') return false;
  return error.details.code === undefined ? method === 'HEAD' : error.details.rejectsKeys === true;
}

const refusedKeys: ReadonlySet<string | undefined> = new Set([
  'InvalidAccessKeyId',
  'SignatureDoesNotMatch',
  'XAdminUserNotFound',
]);

const unexplainedHead = msg` to a HEAD and gave no reason; either the session token has expired or the region is wrong (${storeKey('region')})`;

const otherServerAdvice = msg`, but the response is not a store error (check ${storeKey('endpoint')}, and whether it needs https://)`;

/** Returns advice that names the setting to change, because the store's own message cannot name it. */
function adviceOn(code: string | undefined, endpoint: string | undefined, said: string): Text {
  // This is how OSS reports that the bucket is in another region.
  if (code === 'AccessDenied' && endpoint !== undefined)
    return msg` (the bucket's endpoint is ${endpoint}: change ${storeKey('region')}, or the endpoint that you set)`;
  if (code?.startsWith('KMS.') === true) return msg` (see ${storeKey('encryption')})`;
  if (code === 'InvalidArgument' && said.includes('signing region'))
    return msg` (set ${storeKey('region')} or OSS_REGION to the full ID of the bucket's region, such as cn-hangzhou)`;
  switch (code) {
    case 'InvalidObjectState':
      return ' (the object is archived: restore it, and keep job state out of lifecycle rules that archive objects)';
    case 'InvalidStorageClass':
      return msg` (set ${storeKey('storageClass')} to a class that the store supports)`;
    case 'AccessControlListNotSupported':
      return msg` (remove ${storeKey('acl')}: the bucket has ACLs disabled)`;
    case 'UserProjectMissing':
      return msg` (set ${storeKey('userProject')} to the project that pays)`;
    case 'RequestTimeTooSkewed':
      return " (correct this machine's clock)";
    // Tencent COS and almost all OSS endpoints reject path-style requests.
    case 'PathStyleDomainForbidden':
    case 'SecondLevelDomainForbidden':
      return msg` (set ${storeKey('pathStyle')} to false: this endpoint accepts only virtual-hosted requests)`;
    // OSS accounts that were opened after March 2025 cannot use the public endpoints in mainland China.
    case 'PublicEndpointForbidden':
      return msg` (inside Aliyun's network, use the endpoint oss-REGION-internal.aliyuncs.com; elsewhere, bind a domain to the bucket, use it as the endpoint, and set ${storeKey('cname')} to true, or the store option \`cname\` in Python and Node)`;
    case 'PermanentRedirect':
    case 'TemporaryRedirect':
    case 'AuthorizationHeaderMalformed':
    case 'IllegalLocationConstraintException':
      return msg` (set ${storeKey('region')} to the region of the bucket)`;
    default:
      return '';
  }
}

/** Classifies a response that has no known error code, such as a proxy's error page. */
export function kindOfStatus(status: number): StoreErrorKind {
  switch (status) {
    case 401:
    case 403:
      return 'access-denied';
    case 405:
    case 501:
      return 'unsupported';
    case 408:
      return 'timeout';
    case 412:
      return 'precondition-failed';
    case 429:
      return 'throttled';
  }
  // If a successful response is unreadable, the request may or may not have taken effect.
  if (status < 300 || status >= 500) return 'unavailable';
  // This includes 404: without an error code, it is unknown whether the key, the bucket or the endpoint was
  // not found.
  return 'invalid';
}

/** Converts a Retry-After header in seconds to milliseconds. The date form is ignored. */
function parseRetryAfter(value: string | undefined): number | undefined {
  const seconds = Number(value);
  return value === undefined || value === '' || !(seconds >= 0) ? undefined : seconds * 1_000;
}
