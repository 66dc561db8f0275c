// Original file: proto/commitbridge/v1/job_service.proto

import type { CommitProgress as _commitbridge_v1_CommitProgress, CommitProgress__Output as _commitbridge_v1_CommitProgress__Output } from '../../commitbridge/v1/CommitProgress.js';

export interface GetCommitStatusResponse {
  'waitsFor'?: (string);
  'explanation'?: (string);
  'progress'?: (_commitbridge_v1_CommitProgress | null);
}

export interface GetCommitStatusResponse__Output {
  'waitsFor': (string);
  'explanation': (string);
  'progress': (_commitbridge_v1_CommitProgress__Output | null);
}
