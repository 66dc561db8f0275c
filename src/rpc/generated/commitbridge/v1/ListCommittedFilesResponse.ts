// Original file: proto/commitbridge/v1/job_service.proto

import type { CommittedFile as _commitbridge_v1_CommittedFile, CommittedFile__Output as _commitbridge_v1_CommittedFile__Output } from '../../commitbridge/v1/CommittedFile.js';
import type { UnfinishedJob as _commitbridge_v1_UnfinishedJob, UnfinishedJob__Output as _commitbridge_v1_UnfinishedJob__Output } from '../../commitbridge/v1/UnfinishedJob.js';
import type { StagingRoot as _commitbridge_v1_StagingRoot, StagingRoot__Output as _commitbridge_v1_StagingRoot__Output } from '../../commitbridge/v1/StagingRoot.js';

export interface ListCommittedFilesResponse {
  'files'?: (_commitbridge_v1_CommittedFile)[];
  'unservedDirectories'?: (number)[];
  'warnings'?: (string)[];
  'unchanged'?: (boolean);
  'unfinishedJobs'?: (_commitbridge_v1_UnfinishedJob)[];
  'stagingRoots'?: (_commitbridge_v1_StagingRoot)[];
}

export interface ListCommittedFilesResponse__Output {
  'files': (_commitbridge_v1_CommittedFile__Output)[];
  'unservedDirectories': (number)[];
  'warnings': (string)[];
  'unchanged': (boolean);
  'unfinishedJobs': (_commitbridge_v1_UnfinishedJob__Output)[];
  'stagingRoots': (_commitbridge_v1_StagingRoot__Output)[];
}
