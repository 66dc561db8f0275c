// Original file: proto/commitbridge/v1/upload_service.proto

import type { UploadPartHeader as _commitbridge_v1_UploadPartHeader, UploadPartHeader__Output as _commitbridge_v1_UploadPartHeader__Output } from '../../commitbridge/v1/UploadPartHeader.js';

export interface UploadPartRequest {
  'header'?: (_commitbridge_v1_UploadPartHeader | null);
  'data'?: (Buffer | Uint8Array | string);
  'message'?: "header"|"data";
}

export interface UploadPartRequest__Output {
  'header'?: (_commitbridge_v1_UploadPartHeader__Output | null);
  'data'?: (Buffer);
  'message'?: "header"|"data";
}
