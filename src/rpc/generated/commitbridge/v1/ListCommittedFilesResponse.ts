// Original file: proto/commitbridge/v1/job_service.proto

import type { CommittedFile as _commitbridge_v1_CommittedFile, CommittedFile__Output as _commitbridge_v1_CommittedFile__Output } from '../../commitbridge/v1/CommittedFile.js';

export interface ListCommittedFilesResponse {
  'files'?: (_commitbridge_v1_CommittedFile)[];
  'unservedDirectories'?: (number)[];
  'warnings'?: (string)[];
}

export interface ListCommittedFilesResponse__Output {
  'files': (_commitbridge_v1_CommittedFile__Output)[];
  'unservedDirectories': (number)[];
  'warnings': (string)[];
}
