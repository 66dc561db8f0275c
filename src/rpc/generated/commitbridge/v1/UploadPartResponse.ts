// Original file: proto/commitbridge/v1/upload_service.proto

import type { UploadedPart as _commitbridge_v1_UploadedPart, UploadedPart__Output as _commitbridge_v1_UploadedPart__Output } from '../../commitbridge/v1/UploadedPart.js';

export interface UploadPartResponse {
  'part'?: (_commitbridge_v1_UploadedPart | null);
}

export interface UploadPartResponse__Output {
  'part': (_commitbridge_v1_UploadedPart__Output | null);
}
