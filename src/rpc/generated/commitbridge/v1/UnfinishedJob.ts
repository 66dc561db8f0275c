// Original file: proto/commitbridge/v1/job_service.proto

import type { Timestamp as _google_protobuf_Timestamp, Timestamp__Output as _google_protobuf_Timestamp__Output } from '../../google/protobuf/Timestamp.js';

export interface UnfinishedJob {
  'token'?: (string);
  'renewTime'?: (_google_protobuf_Timestamp | null);
  'partlyVisible'?: (boolean);
  'deletesFiles'?: (boolean);
  'repairCommand'?: (string);
}

export interface UnfinishedJob__Output {
  'token': (string);
  'renewTime': (_google_protobuf_Timestamp__Output | null);
  'partlyVisible': (boolean);
  'deletesFiles': (boolean);
  'repairCommand': (string);
}
