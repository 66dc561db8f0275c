// Original file: proto/commitbridge/v1/common.proto

export const ChecksumAlgorithm = {
  CHECKSUM_ALGORITHM_UNSPECIFIED: 'CHECKSUM_ALGORITHM_UNSPECIFIED',
  CHECKSUM_ALGORITHM_CRC32: 'CHECKSUM_ALGORITHM_CRC32',
  CHECKSUM_ALGORITHM_MD5: 'CHECKSUM_ALGORITHM_MD5',
} as const;

export type ChecksumAlgorithm =
  | 'CHECKSUM_ALGORITHM_UNSPECIFIED'
  | 0
  | 'CHECKSUM_ALGORITHM_CRC32'
  | 1
  | 'CHECKSUM_ALGORITHM_MD5'
  | 2

export type ChecksumAlgorithm__Output = typeof ChecksumAlgorithm[keyof typeof ChecksumAlgorithm]
