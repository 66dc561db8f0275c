// Original file: proto/commitbridge/v1/job_service.proto

import type { ConflictMode as _commitbridge_v1_ConflictMode, ConflictMode__Output as _commitbridge_v1_ConflictMode__Output } from '../../commitbridge/v1/ConflictMode.js';
import type { ConflictScope as _commitbridge_v1_ConflictScope, ConflictScope__Output as _commitbridge_v1_ConflictScope__Output } from '../../commitbridge/v1/ConflictScope.js';

export interface DescribeDeletionsResponse {
  'conflictMode'?: (_commitbridge_v1_ConflictMode);
  'conflictScope'?: (_commitbridge_v1_ConflictScope);
  'files'?: (string)[];
  'directories'?: (string)[];
  'replacePartitions'?: (string)[];
}

export interface DescribeDeletionsResponse__Output {
  'conflictMode': (_commitbridge_v1_ConflictMode__Output);
  'conflictScope': (_commitbridge_v1_ConflictScope__Output);
  'files': (string)[];
  'directories': (string)[];
  'replacePartitions': (string)[];
}
