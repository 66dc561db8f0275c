// Original file: proto/commitbridge/v1/job_service.proto

import type { CommitJobHeader as _commitbridge_v1_CommitJobHeader, CommitJobHeader__Output as _commitbridge_v1_CommitJobHeader__Output } from '../../commitbridge/v1/CommitJobHeader.js';
import type { Long } from '@grpc/proto-loader';

export interface CommitJobWithReadsHeader {
  'commit'?: (_commitbridge_v1_CommitJobHeader | null);
  'readCount'?: (number | string | Long);
  'keepNewFiles'?: (boolean);
  'listPaths'?: (boolean);
  'holdsOnlyCopy'?: (boolean);
  'onlyCopyIsDoubtful'?: (boolean);
}

export interface CommitJobWithReadsHeader__Output {
  'commit': (_commitbridge_v1_CommitJobHeader__Output | null);
  'readCount': (string);
  'keepNewFiles': (boolean);
  'listPaths': (boolean);
  'holdsOnlyCopy': (boolean);
  'onlyCopyIsDoubtful': (boolean);
}
