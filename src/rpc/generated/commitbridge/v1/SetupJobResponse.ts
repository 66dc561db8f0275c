// Original file: proto/commitbridge/v1/job_service.proto

import type { PublishedPartitions as _commitbridge_v1_PublishedPartitions, PublishedPartitions__Output as _commitbridge_v1_PublishedPartitions__Output } from '../../commitbridge/v1/PublishedPartitions.js';

export interface SetupJobResponse {
  'token'?: (string);
  'warnings'?: (string)[];
  'alreadyCommitted'?: (boolean);
  'committedBy'?: (string);
  'recoveredSkippedTasks'?: (boolean);
  'publishedPartitions'?: (_commitbridge_v1_PublishedPartitions | null);
}

export interface SetupJobResponse__Output {
  'token': (string);
  'warnings': (string)[];
  'alreadyCommitted': (boolean);
  'committedBy': (string);
  'recoveredSkippedTasks': (boolean);
  'publishedPartitions': (_commitbridge_v1_PublishedPartitions__Output | null);
}
