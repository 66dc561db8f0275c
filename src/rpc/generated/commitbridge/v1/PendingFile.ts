// Original file: proto/commitbridge/v1/common.proto

import type { Long } from '@grpc/proto-loader';

export interface PendingFile {
  'uri'?: (string);
  'uploadId'?: (string);
  'commitbridgeId'?: (string);
  'handle'?: (Buffer | Uint8Array | string);
  'partBytes'?: (number | string | Long);
  'streamed'?: (boolean);
}

export interface PendingFile__Output {
  'uri': (string);
  'uploadId': (string);
  'commitbridgeId': (string);
  'handle': (Buffer);
  'partBytes': (string);
  'streamed': (boolean);
}
