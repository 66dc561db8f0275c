import { describe, expect, it } from 'vitest';
import { failureOf, isErrorXml } from '../../../src/adapters/rest/rest-errors.js';
import type { StoreErrorKind } from '../../../src/ports/object-store.js';
import { errorXml } from './scripted-server.js';

function answered(status: number, body = '', headers: Readonly<Record<string, string>> = {}) {
  return { status, headers, body: Buffer.from(body) };
}

const BY_CODE: readonly (readonly [code: string, status: number, kind: StoreErrorKind])[] = [
  ['NoSuchKey', 404, 'not-found'],
  ['NotFound', 404, 'invalid'],
  ['NoSuchUpload', 404, 'no-such-upload'],
  ['NoSuchBucket', 404, 'no-such-bucket'],
  ['InvalidBucketName', 400, 'no-such-bucket'],
  ['PreconditionFailed', 412, 'precondition-failed'],
  ['ConditionalRequestConflict', 409, 'conflict'],
  ['FileImmutable', 409, 'immutable'],
  ['OperationAborted', 409, 'conflict'],
  ['InvalidPart', 400, 'invalid-parts'],
  ['InvalidPartOrder', 400, 'invalid-parts'],
  ['EntityTooSmall', 400, 'invalid-parts'],
  ['EntityTooLarge', 400, 'invalid-parts'],
  ['KeyTooLongError', 400, 'key-too-long'],
  ['AccessDenied', 403, 'access-denied'],
  ['InvalidAccessKeyId', 403, 'access-denied'],
  ['SignatureDoesNotMatch', 403, 'access-denied'],
  ['ExpiredToken', 400, 'expired-credentials'],
  ['InvalidToken', 400, 'expired-credentials'],
  ['SlowDown', 503, 'throttled'],
  ['ServiceUnavailable', 503, 'throttled'],
  ['TooManyRequests', 429, 'throttled'],
  ['InternalError', 500, 'unavailable'],
  ['InternalError', 200, 'unavailable'],
  ['BadDigest', 400, 'unavailable'],
  ['RequestTimeTooSkewed', 403, 'unavailable'],
  ['RequestTimeout', 400, 'timeout'],
  ['NotImplemented', 501, 'unsupported'],
  ['MethodNotAllowed', 405, 'unsupported'],
  ['BucketNotEmpty', 409, 'invalid'],
  ['PermanentRedirect', 301, 'invalid'],
];

const BY_STATUS: readonly (readonly [status: number, kind: StoreErrorKind])[] = [
  [200, 'unavailable'],
  [301, 'invalid'],
  [400, 'invalid'],
  [401, 'access-denied'],
  [403, 'access-denied'],
  [404, 'invalid'],
  [408, 'timeout'],
  [409, 'invalid'],
  [412, 'precondition-failed'],
  [429, 'throttled'],
  [500, 'unavailable'],
  [501, 'unsupported'],
  [502, 'unavailable'],
  [503, 'unavailable'],
  [504, 'unavailable'],
];

describe('failureOf', () => {
  it.each(BY_CODE)(
    'the store error code %s with HTTP status %i is classified as %s',
    (code, status, kind) => {
      const error = failureOf(answered(status, errorXml(code)), 'GET', false);
      expect(error).toMatchObject({ kind, details: { code, status } });
    },
  );

  it.each(BY_STATUS)('HTTP status %i without a known error code is classified as %s', (status, kind) => {
    for (const body of ['', '<html>no</html>', errorXml('Whatever')])
      expect(failureOf(answered(status, body), 'GET', false)).toMatchObject({ kind, details: { status } });
  });

  it('the error for a failed request includes the store’s message, error code, HTTP status and request ID', () => {
    const answer = answered(403, errorXml('AccessDenied'), { 'x-amz-request-id': 'R1' });
    expect(failureOf(answer, 'PUT', false).message).toBe(
      'Said the store. code=AccessDenied status=403 request_id=R1',
    );
  });

  it.each([
    ['an unknown key id', answered(403, errorXml('InvalidAccessKeyId')), 'GET', 'access-denied'],
    ['a HEAD refused by a 400 without a reason', answered(400), 'HEAD', 'invalid'],
  ] as const)(
    'the error code %s counts as expired credentials only if the credentials are temporary',
    (_, answer, method, otherwise) => {
      expect(failureOf(answer, method, true).kind).toBe('expired-credentials');
      expect(failureOf(answer, method, false).kind).toBe(otherwise);
    },
  );

  it.each([
    ['3', 3_000],
    ['0', 0],
    ['', undefined],
    ['-1', undefined],
    ['Fri, 31 Dec 1999 23:59:59 GMT', undefined],
    [undefined, undefined],
  ])('the Retry-After header %j is parsed as %s ms', (value, expected) => {
    const headers = value === undefined ? {} : { 'retry-after': value };
    expect(failureOf(answered(503, errorXml('SlowDown'), headers), 'GET', false).details.retryAfterMs).toBe(
      expected,
    );
  });
});

it('isErrorXml detects an <Error> root element, but not a nested one', () => {
  const spaces = ' '.repeat(1_000);
  const late = `<?xml version="1.0" encoding="UTF-8"?>${spaces}<Error><Code>InternalError</Code></Error>`;
  expect(isErrorXml(Buffer.from(late))).toBe(true);
  expect(isErrorXml(Buffer.from('<DeleteResult><Error><Key>a</Key></Error></DeleteResult>'))).toBe(false);
});
