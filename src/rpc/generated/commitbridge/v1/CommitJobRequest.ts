// Original file: proto/commitbridge/v1/job_service.proto

import type { JobRef as _commitbridge_v1_JobRef, JobRef__Output as _commitbridge_v1_JobRef__Output } from '../../commitbridge/v1/JobRef.js';
import type { ExactWinners as _commitbridge_v1_ExactWinners, ExactWinners__Output as _commitbridge_v1_ExactWinners__Output } from '../../commitbridge/v1/ExactWinners.js';
import type { ReadAge as _commitbridge_v1_ReadAge, ReadAge__Output as _commitbridge_v1_ReadAge__Output } from '../../commitbridge/v1/ReadAge.js';
import type { JobOrigin as _commitbridge_v1_JobOrigin, JobOrigin__Output as _commitbridge_v1_JobOrigin__Output } from '../../commitbridge/v1/JobOrigin.js';

export interface CommitJobRequest {
  'job'?: (_commitbridge_v1_JobRef | null);
  'exactWinners'?: (_commitbridge_v1_ExactWinners | null);
  'readAge'?: (_commitbridge_v1_ReadAge | null);
  'listPaths'?: (boolean);
  'hasNoRows'?: (boolean);
  'origin'?: (_commitbridge_v1_JobOrigin | null);
}

export interface CommitJobRequest__Output {
  'job': (_commitbridge_v1_JobRef__Output | null);
  'exactWinners': (_commitbridge_v1_ExactWinners__Output | null);
  'readAge': (_commitbridge_v1_ReadAge__Output | null);
  'listPaths': (boolean);
  'hasNoRows': (boolean);
  'origin': (_commitbridge_v1_JobOrigin__Output | null);
}
