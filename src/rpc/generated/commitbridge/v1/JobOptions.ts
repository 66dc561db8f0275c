// Original file: proto/commitbridge/v1/job_service.proto

import type { ConflictMode as _commitbridge_v1_ConflictMode, ConflictMode__Output as _commitbridge_v1_ConflictMode__Output } from '../../commitbridge/v1/ConflictMode.js';
import type { ConflictScope as _commitbridge_v1_ConflictScope, ConflictScope__Output as _commitbridge_v1_ConflictScope__Output } from '../../commitbridge/v1/ConflictScope.js';
import type { TaskRecords as _commitbridge_v1_TaskRecords, TaskRecords__Output as _commitbridge_v1_TaskRecords__Output } from '../../commitbridge/v1/TaskRecords.js';
import type { ObjectAttributes as _commitbridge_v1_ObjectAttributes, ObjectAttributes__Output as _commitbridge_v1_ObjectAttributes__Output } from '../../commitbridge/v1/ObjectAttributes.js';
import type { Protection as _commitbridge_v1_Protection, Protection__Output as _commitbridge_v1_Protection__Output } from '../../commitbridge/v1/Protection.js';

export interface JobOptions {
  'conflictMode'?: (_commitbridge_v1_ConflictMode);
  'conflictScope'?: (_commitbridge_v1_ConflictScope);
  'skipSuccessMarker'?: (boolean);
  'conflictPaths'?: (string)[];
  'allowOtherLocations'?: (boolean);
  'taskRecords'?: (_commitbridge_v1_TaskRecords);
  'publishManifest'?: (boolean);
  'replaceHidden'?: (boolean);
  'createDestination'?: (boolean);
  'emptySuccessMarker'?: (boolean);
  'objectAttributes'?: (_commitbridge_v1_ObjectAttributes | null);
  'singleFile'?: (boolean);
  'idempotencyKey'?: (string);
  'protection'?: (_commitbridge_v1_Protection | null);
  'replacePartitions'?: (string)[];
  'keepPartitionDirectories'?: (boolean);
  'refuseEmptiedPartitions'?: (boolean);
  '_idempotencyKey'?: "idempotencyKey";
}

export interface JobOptions__Output {
  'conflictMode': (_commitbridge_v1_ConflictMode__Output);
  'conflictScope': (_commitbridge_v1_ConflictScope__Output);
  'skipSuccessMarker': (boolean);
  'conflictPaths': (string)[];
  'allowOtherLocations': (boolean);
  'taskRecords': (_commitbridge_v1_TaskRecords__Output);
  'publishManifest': (boolean);
  'replaceHidden': (boolean);
  'createDestination': (boolean);
  'emptySuccessMarker': (boolean);
  'objectAttributes': (_commitbridge_v1_ObjectAttributes__Output | null);
  'singleFile': (boolean);
  'idempotencyKey'?: (string);
  'protection': (_commitbridge_v1_Protection__Output | null);
  'replacePartitions': (string)[];
  'keepPartitionDirectories': (boolean);
  'refuseEmptiedPartitions': (boolean);
  '_idempotencyKey'?: "idempotencyKey";
}
