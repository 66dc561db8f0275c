import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';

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
  const value = Buffer.alloc(checksumBytes.crc32);
  value.writeUInt32BE(crc32(body));
  return { algorithm, value };
}
