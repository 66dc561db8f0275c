// Original file: proto/commitbridge/v1/admin_service.proto

import type { Protection as _commitbridge_v1_Protection, Protection__Output as _commitbridge_v1_Protection__Output } from '../../commitbridge/v1/Protection.js';

export interface GetServerInfoRequest {
  'destination'?: (string);
  'protection'?: (_commitbridge_v1_Protection | null);
  'deletedDirectories'?: (string)[];
}

export interface GetServerInfoRequest__Output {
  'destination': (string);
  'protection': (_commitbridge_v1_Protection__Output | null);
  'deletedDirectories': (string)[];
}
