import { createHmac, timingSafeEqual } from 'node:crypto';
import type { TaskAttempt, JobToken } from '../ids.js';

/** The fields that a file's handle authenticates. */
export interface HandleClaims {
  readonly token: JobToken;
  readonly jobAttempt: number;
  readonly attempt: TaskAttempt;
  readonly scheme: string;
  readonly bucket: string;
  readonly key: string;
  readonly uploadId: string;
  readonly commitbridgeId: string;
}

const domain = 'commitbridge-handle-1';

/**
 * Computes a file's handle: an HMAC-SHA256 with the key in job.json. A valid handle proves that OpenFile
 * created the upload for this job and task attempt. This stops a client from making the daemon complete or
 * abort any other upload.
 */
export function signHandle(hmacKey: Uint8Array, claims: HandleClaims): Uint8Array {
  const hmac = createHmac('sha256', hmacKey);
  const fields = [
    domain,
    claims.token,
    String(claims.jobAttempt),
    claims.attempt.task,
    String(claims.attempt.number),
    claims.attempt.id,
    claims.scheme,
    claims.bucket,
    claims.key,
    claims.uploadId,
    claims.commitbridgeId,
  ];
  // Each field is prefixed with its length, so that two different lists of fields never give the same bytes.
  for (const field of fields) hmac.update(`${Buffer.byteLength(field)}:`).update(field);
  return hmac.digest();
}

export function verifyHandle(hmacKey: Uint8Array, claims: HandleClaims, handle: Uint8Array): boolean {
  const expected = signHandle(hmacKey, claims);
  return handle.length === expected.length && timingSafeEqual(expected, handle);
}

/**
 * What CommitTask returns for the driver: the pendingset itself, or a reference to the claim that stores it.
 */
export type DriverRecordKind = 'pendingset' | 'claimed-pendingset';

/**
 * Prepends an HMAC to a record that CommitTask has validated, so that the driver cannot alter the record. The
 * HMAC key comes from job.json, which ties the record to one job attempt.
 */
export function sealDriverRecord(
  hmacKey: Uint8Array,
  kind: DriverRecordKind,
  record: Uint8Array,
): Uint8Array {
  return Buffer.concat([signDriverRecord(hmacKey, kind, record), record]);
}

/**
 * Verifies a sealed record and returns its content. Returns `undefined` if the HMAC does not match this key
 * and kind.
 */
export function openDriverRecord(
  hmacKey: Uint8Array,
  kind: DriverRecordKind,
  sealed: Uint8Array,
): Uint8Array | undefined {
  const signature = sealed.subarray(0, signatureBytes);
  const record = sealed.subarray(signatureBytes);
  if (signature.length !== signatureBytes) return undefined;
  return timingSafeEqual(signDriverRecord(hmacKey, kind, record), signature) ? record : undefined;
}

const signatureBytes = 32;

function signDriverRecord(hmacKey: Uint8Array, kind: DriverRecordKind, record: Uint8Array): Uint8Array {
  const domain = `commitbridge-${kind}-1`;
  return createHmac('sha256', hmacKey).update(`${domain.length}:${domain}`).update(record).digest();
}
