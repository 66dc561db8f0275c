// Original file: proto/commitbridge/v1/upload_service.proto

import type { JobRef as _commitbridge_v1_JobRef, JobRef__Output as _commitbridge_v1_JobRef__Output } from '../../commitbridge/v1/JobRef.js';
import type { TaskAttemptRef as _commitbridge_v1_TaskAttemptRef, TaskAttemptRef__Output as _commitbridge_v1_TaskAttemptRef__Output } from '../../commitbridge/v1/TaskAttemptRef.js';
import type { DataPlane as _commitbridge_v1_DataPlane, DataPlane__Output as _commitbridge_v1_DataPlane__Output } from '../../commitbridge/v1/DataPlane.js';
import type { PartChecksum as _commitbridge_v1_PartChecksum, PartChecksum__Output as _commitbridge_v1_PartChecksum__Output } from '../../commitbridge/v1/PartChecksum.js';
import type { Long } from '@grpc/proto-loader';

export interface OpenFileRequest {
  'job'?: (_commitbridge_v1_JobRef | null);
  'attempt'?: (_commitbridge_v1_TaskAttemptRef | null);
  'uri'?: (string);
  'partsToSign'?: (number);
  'contentType'?: (string);
  'partBytes'?: (number | string | Long);
  'dataPlanes'?: (_commitbridge_v1_DataPlane)[];
  'moreUris'?: (string)[];
  'sendsChecksums'?: (boolean);
  'firstPartChecksums'?: (_commitbridge_v1_PartChecksum)[];
  'parallelParts'?: (boolean);
}

export interface OpenFileRequest__Output {
  'job': (_commitbridge_v1_JobRef__Output | null);
  'attempt': (_commitbridge_v1_TaskAttemptRef__Output | null);
  'uri': (string);
  'partsToSign': (number);
  'contentType': (string);
  'partBytes': (string);
  'dataPlanes': (_commitbridge_v1_DataPlane__Output)[];
  'moreUris': (string)[];
  'sendsChecksums': (boolean);
  'firstPartChecksums': (_commitbridge_v1_PartChecksum__Output)[];
  'parallelParts': (boolean);
}
