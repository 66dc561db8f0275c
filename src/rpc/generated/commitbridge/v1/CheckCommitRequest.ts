// Original file: proto/commitbridge/v1/job_service.proto

import type { CommitJobWithReadsRequest as _commitbridge_v1_CommitJobWithReadsRequest, CommitJobWithReadsRequest__Output as _commitbridge_v1_CommitJobWithReadsRequest__Output } from '../../commitbridge/v1/CommitJobWithReadsRequest.js';

export interface CheckCommitRequest {
  'commit'?: (_commitbridge_v1_CommitJobWithReadsRequest | null);
}

export interface CheckCommitRequest__Output {
  'commit': (_commitbridge_v1_CommitJobWithReadsRequest__Output | null);
}
