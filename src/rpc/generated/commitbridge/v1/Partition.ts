// Original file: proto/commitbridge/v1/job_service.proto

import type { PartitionValue as _commitbridge_v1_PartitionValue, PartitionValue__Output as _commitbridge_v1_PartitionValue__Output } from '../../commitbridge/v1/PartitionValue.js';

export interface Partition {
  'directory'?: (string);
  'values'?: (_commitbridge_v1_PartitionValue)[];
}

export interface Partition__Output {
  'directory': (string);
  'values': (_commitbridge_v1_PartitionValue__Output)[];
}
