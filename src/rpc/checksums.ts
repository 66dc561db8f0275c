// Converts the checksums of parts to and from their wire messages.
import { CommitterError } from '../core/errors.js';
import { checksumBytes, type ChecksumAlgorithm, type PartChecksum } from '../core/uploads/part-checksum.js';
import type { ChecksumAlgorithm as WireAlgorithm } from './generated/commitbridge/v1/ChecksumAlgorithm.js';
import type { PartChecksum__Output } from './generated/commitbridge/v1/PartChecksum.js';

const wireNames = { crc32: 'CHECKSUM_ALGORITHM_CRC32', md5: 'CHECKSUM_ALGORITHM_MD5' } as const;

export function encodeAlgorithm(algorithm: ChecksumAlgorithm | undefined): WireAlgorithm {
  return algorithm === undefined ? 'CHECKSUM_ALGORITHM_UNSPECIFIED' : wireNames[algorithm];
}

export function decodeAlgorithm(algorithm: WireAlgorithm | undefined): ChecksumAlgorithm | undefined {
  if (algorithm === wireNames.crc32) return 'crc32';
  return algorithm === wireNames.md5 ? 'md5' : undefined;
}

/** Returns `undefined` for an empty message. */
export function decodeChecksum({ algorithm: named, value }: PartChecksum__Output): PartChecksum | undefined {
  const algorithm = decodeAlgorithm(named);
  if (algorithm === undefined && value.length === 0) return undefined;
  if (algorithm !== undefined && value.length === checksumBytes[algorithm]) return { algorithm, value };
  throw new CommitterError(
    'INVALID_FIELD',
    `a part's checksum must be a CRC-32 of 4 bytes or an MD5 of 16 bytes; got ${named} with ${value.length} bytes`,
  );
}
