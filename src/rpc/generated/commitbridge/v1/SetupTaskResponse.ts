// Original file: proto/commitbridge/v1/job_service.proto

import type { ChecksumAlgorithm as _commitbridge_v1_ChecksumAlgorithm, ChecksumAlgorithm__Output as _commitbridge_v1_ChecksumAlgorithm__Output } from '../../commitbridge/v1/ChecksumAlgorithm.js';
import type { Long } from '@grpc/proto-loader';

export interface SetupTaskResponse {
  'token'?: (string);
  'maxInlineBytes'?: (number | string | Long);
  'maxInlineBytesPerAttempt'?: (number | string | Long);
  'partChecksum'?: (_commitbridge_v1_ChecksumAlgorithm);
}

export interface SetupTaskResponse__Output {
  'token': (string);
  'maxInlineBytes': (string);
  'maxInlineBytesPerAttempt': (string);
  'partChecksum': (_commitbridge_v1_ChecksumAlgorithm__Output);
}
