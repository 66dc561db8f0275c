// Original file: proto/commitbridge/v1/job_service.proto

import type { JobRef as _commitbridge_v1_JobRef, JobRef__Output as _commitbridge_v1_JobRef__Output } from '../../commitbridge/v1/JobRef.js';

export interface AddRemovalsRequest {
  'job'?: (_commitbridge_v1_JobRef | null);
  'files'?: (string)[];
  'directories'?: (string)[];
  'filesMustExist'?: (boolean);
}

export interface AddRemovalsRequest__Output {
  'job': (_commitbridge_v1_JobRef__Output | null);
  'files': (string)[];
  'directories': (string)[];
  'filesMustExist': (boolean);
}
