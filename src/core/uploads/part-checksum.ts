import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { CommitterError } from '../errors.js';

export type ChecksumAlgorithm = 'crc32' | 'md5';

/** The checksum of a part. The part's signature covers it, and the store verifies it. */
export interface PartChecksum {
  readonly algorithm: ChecksumAlgorithm;
  /** A CRC is big-endian. */
  readonly value: Uint8Array;
}

export const checksumBytes: Readonly<Record<ChecksumAlgorithm, number>> = { crc32: 4, md5: 16 };

export function checksumOf(algorithm: ChecksumAlgorithm, body: Uint8Array): PartChecksum {
  if (algorithm === 'md5') return { algorithm, value: hash('md5', body, 'buffer') };
  return { algorithm, value: crc32Bytes(crc32(body)) };
}

export function crc32Bytes(crc: number): Uint8Array {
  const value = Buffer.alloc(checksumBytes.crc32);
  value.writeUInt32BE(crc);
  return value;
}

/**
 * Rejects bytes that were damaged between the client and the daemon. The reason is STORE_UNAVAILABLE because
 * every client retries that error.
 *
 * @param expected the CRC-32 that the client computed; 0 or absent if the client computed none.
 * @param what names the bytes in the error message.
 */
export function verifyCrc32(bytes: Uint8Array, expected: number | undefined, what: string): void {
  if (expected === undefined || expected === 0 || crc32(bytes) === expected) return;
  throw new CommitterError(
    'STORE_UNAVAILABLE',
    `${what} was damaged between the client and the daemon (its CRC-32 differs), and was not written: send it again`,
  );
}
