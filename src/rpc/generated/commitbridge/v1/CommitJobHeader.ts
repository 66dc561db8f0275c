// Original file: proto/commitbridge/v1/job_service.proto

import type { JobRef as _commitbridge_v1_JobRef, JobRef__Output as _commitbridge_v1_JobRef__Output } from '../../commitbridge/v1/JobRef.js';
import type { ReadAge as _commitbridge_v1_ReadAge, ReadAge__Output as _commitbridge_v1_ReadAge__Output } from '../../commitbridge/v1/ReadAge.js';
import type { JobOrigin as _commitbridge_v1_JobOrigin, JobOrigin__Output as _commitbridge_v1_JobOrigin__Output } from '../../commitbridge/v1/JobOrigin.js';
import type { Long } from '@grpc/proto-loader';

export interface CommitJobHeader {
  'job'?: (_commitbridge_v1_JobRef | null);
  'pendingsetCount'?: (number | string | Long);
  'readAge'?: (_commitbridge_v1_ReadAge | null);
  'namesAttempts'?: (boolean);
  'hasNoRows'?: (boolean);
  'origin'?: (_commitbridge_v1_JobOrigin | null);
}

export interface CommitJobHeader__Output {
  'job': (_commitbridge_v1_JobRef__Output | null);
  'pendingsetCount': (string);
  'readAge': (_commitbridge_v1_ReadAge__Output | null);
  'namesAttempts': (boolean);
  'hasNoRows': (boolean);
  'origin': (_commitbridge_v1_JobOrigin__Output | null);
}
