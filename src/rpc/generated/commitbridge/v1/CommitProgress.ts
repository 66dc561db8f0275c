// Original file: proto/commitbridge/v1/job_service.proto

import type { CommitStep as _commitbridge_v1_CommitStep, CommitStep__Output as _commitbridge_v1_CommitStep__Output } from '../../commitbridge/v1/CommitStep.js';
import type { Long } from '@grpc/proto-loader';

export interface CommitProgress {
  'step'?: (_commitbridge_v1_CommitStep);
  'filesDone'?: (number | string | Long);
  'filesTotal'?: (number | string | Long);
  'description'?: (string);
}

export interface CommitProgress__Output {
  'step': (_commitbridge_v1_CommitStep__Output);
  'filesDone': (string);
  'filesTotal': (string);
  'description': (string);
}
