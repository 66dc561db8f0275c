import { describe, expect, it } from 'vitest';
import { toStoreError } from '../../../src/adapters/s3/s3-errors.js';
import type { StoreErrorKind } from '../../../src/ports/object-store.js';
import { StoreError } from '../../../src/ports/object-store.js';

/** Builds the error that the SDK throws for an error response. */
function answered(code: string, status: number): unknown {
  return Object.assign(new Error('Said the store.'), {
    name: code,
    Code: code,
    $metadata: { httpStatusCode: status },
  });
}

function errno(code: string): unknown {
  return Object.assign(new Error(`connect ${code}`), { code });
}

const BY_ERRNO: readonly (readonly [code: string, kind: StoreErrorKind])[] = [
  ['ECONNREFUSED', 'unavailable'],
  ['ECONNRESET', 'unavailable'],
  ['EPIPE', 'unavailable'],
  ['ENOTFOUND', 'unavailable'],
  ['EAI_AGAIN', 'unavailable'],
  ['HPE_INVALID_CONSTANT', 'unavailable'],
  ['ETIMEDOUT', 'timeout'],
  ['CERT_HAS_EXPIRED', 'no-credentials'],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', 'no-credentials'],
];

describe('toStoreError', () => {
  it.each([
    ['ExpiredTokenException', 400, 'no-credentials'],
    ['AccessDenied', 403, 'no-credentials'],
    ['Whatever', 500, 'unavailable'],
  ])('the STS error %s with HTTP status %i is classified as %s', (code, status, kind) => {
    expect(toStoreError(answered(code, status))).toMatchObject({ kind, details: { code, status } });
  });

  it('toStoreError classifies missing credentials as no-credentials, with no HTTP status', () => {
    const error = Object.assign(new Error('Could not load credentials'), {
      name: 'CredentialsProviderError',
    });
    expect(toStoreError(error)).toMatchObject({ kind: 'no-credentials', details: { cause: error } });
    expect(toStoreError(error).details.status).toBeUndefined();
  });

  it.each(BY_ERRNO)('a connection error with the code %s is classified as %s', (code, kind) => {
    expect(toStoreError(errno(code))).toMatchObject({ kind, details: { code } });
  });

  it('a connection reset is classified as unavailable, even if the AWS SDK names it TimeoutError', () => {
    const error = Object.assign(new Error('read ECONNRESET'), { name: 'TimeoutError', code: 'ECONNRESET' });
    expect(toStoreError(error)).toMatchObject({ kind: 'unavailable', details: { code: 'ECONNRESET' } });
  });

  it('toStoreError keeps the original error as the cause', () => {
    const cause = answered('SlowDown', 503);
    expect(toStoreError(cause).cause).toBe(cause);
  });

  it('toStoreError returns an existing StoreError unchanged', () => {
    const error = new StoreError('conflict', 'x');
    expect(toStoreError(error)).toBe(error);
  });

  it.each([undefined, null, 'text', 7])(
    'toStoreError classifies a thrown %s as an error of kind no-credentials',
    (thrown) => {
      expect(toStoreError(thrown)).toMatchObject({ kind: 'no-credentials' });
    },
  );
});
