// Original file: proto/commitbridge/v1/common.proto

import type { ChecksumAlgorithm as _commitbridge_v1_ChecksumAlgorithm, ChecksumAlgorithm__Output as _commitbridge_v1_ChecksumAlgorithm__Output } from '../../commitbridge/v1/ChecksumAlgorithm.js';

export interface PartChecksum {
  'algorithm'?: (_commitbridge_v1_ChecksumAlgorithm);
  'value'?: (Buffer | Uint8Array | string);
}

export interface PartChecksum__Output {
  'algorithm': (_commitbridge_v1_ChecksumAlgorithm__Output);
  'value': (Buffer);
}
