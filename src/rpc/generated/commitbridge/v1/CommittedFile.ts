// Original file: proto/commitbridge/v1/job_service.proto

import type { Timestamp as _google_protobuf_Timestamp, Timestamp__Output as _google_protobuf_Timestamp__Output } from '../../google/protobuf/Timestamp.js';
import type { Long } from '@grpc/proto-loader';

export interface CommittedFile {
  'directory'?: (number);
  'path'?: (string);
  'sizeBytes'?: (number | string | Long);
  'modifyTime'?: (_google_protobuf_Timestamp | null);
}

export interface CommittedFile__Output {
  'directory': (number);
  'path': (string);
  'sizeBytes': (string);
  'modifyTime': (_google_protobuf_Timestamp__Output | null);
}
