// Original file: proto/commitbridge/v1/job_service.proto

import type { JobRef as _commitbridge_v1_JobRef, JobRef__Output as _commitbridge_v1_JobRef__Output } from '../../commitbridge/v1/JobRef.js';
import type { JobOptions as _commitbridge_v1_JobOptions, JobOptions__Output as _commitbridge_v1_JobOptions__Output } from '../../commitbridge/v1/JobOptions.js';
import type { ReadAge as _commitbridge_v1_ReadAge, ReadAge__Output as _commitbridge_v1_ReadAge__Output } from '../../commitbridge/v1/ReadAge.js';
import type { OwnDeletion as _commitbridge_v1_OwnDeletion, OwnDeletion__Output as _commitbridge_v1_OwnDeletion__Output } from '../../commitbridge/v1/OwnDeletion.js';

export interface SetupJobRequest {
  'job'?: (_commitbridge_v1_JobRef | null);
  'setupId'?: (string);
  'options'?: (_commitbridge_v1_JobOptions | null);
  'description'?: (string);
  'protocolVersion'?: (number);
  'mayGroupRecords'?: (boolean);
  'readAge'?: (_commitbridge_v1_ReadAge | null);
  'writeName'?: (string);
  'ownDeletions'?: (_commitbridge_v1_OwnDeletion)[];
  'refuseOverlappingRuns'?: (boolean);
  'destinationWasAbsent'?: (boolean);
  'skippedTaskPrefix'?: (string);
  'allowWideOverwrite'?: (boolean);
  'replacesBlindly'?: (boolean);
  'listPartitions'?: (boolean);
}

export interface SetupJobRequest__Output {
  'job': (_commitbridge_v1_JobRef__Output | null);
  'setupId': (string);
  'options': (_commitbridge_v1_JobOptions__Output | null);
  'description': (string);
  'protocolVersion': (number);
  'mayGroupRecords': (boolean);
  'readAge': (_commitbridge_v1_ReadAge__Output | null);
  'writeName': (string);
  'ownDeletions': (_commitbridge_v1_OwnDeletion__Output)[];
  'refuseOverlappingRuns': (boolean);
  'destinationWasAbsent': (boolean);
  'skippedTaskPrefix': (string);
  'allowWideOverwrite': (boolean);
  'replacesBlindly': (boolean);
  'listPartitions': (boolean);
}
