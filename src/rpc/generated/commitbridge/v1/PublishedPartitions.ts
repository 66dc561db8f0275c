// Original file: proto/commitbridge/v1/job_service.proto

import type { Partition as _commitbridge_v1_Partition, Partition__Output as _commitbridge_v1_Partition__Output } from '../../commitbridge/v1/Partition.js';

export interface PublishedPartitions {
  'partitions'?: (_commitbridge_v1_Partition)[];
}

export interface PublishedPartitions__Output {
  'partitions': (_commitbridge_v1_Partition__Output)[];
}
