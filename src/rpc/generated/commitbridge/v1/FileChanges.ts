// Original file: proto/commitbridge/v1/job_service.proto

import type { Long } from '@grpc/proto-loader';

export interface FileChanges {
  'added'?: (number | string | Long);
  'replaced'?: (number | string | Long);
  'deleted'?: (number | string | Long);
  'kept'?: (number | string | Long);
  'emptiedPartitions'?: (number | string | Long);
}

export interface FileChanges__Output {
  'added': (string);
  'replaced': (string);
  'deleted': (string);
  'kept': (string);
  'emptiedPartitions': (string);
}
