// Original file: proto/commitbridge/v1/common.proto

import type { ChecksumAlgorithm as _commitbridge_v1_ChecksumAlgorithm, ChecksumAlgorithm__Output as _commitbridge_v1_ChecksumAlgorithm__Output } from '../../commitbridge/v1/ChecksumAlgorithm.js';
import type { Long } from '@grpc/proto-loader';

export interface PendingFile {
  'uri'?: (string);
  'uploadId'?: (string);
  'commitbridgeId'?: (string);
  'handle'?: (Buffer | Uint8Array | string);
  'partBytes'?: (number | string | Long);
  'streamed'?: (boolean);
  'partChecksum'?: (_commitbridge_v1_ChecksumAlgorithm);
  'parallelParts'?: (boolean);
}

export interface PendingFile__Output {
  'uri': (string);
  'uploadId': (string);
  'commitbridgeId': (string);
  'handle': (Buffer);
  'partBytes': (string);
  'streamed': (boolean);
  'partChecksum': (_commitbridge_v1_ChecksumAlgorithm__Output);
  'parallelParts': (boolean);
}
