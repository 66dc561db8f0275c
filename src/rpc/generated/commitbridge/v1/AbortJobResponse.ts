// Original file: proto/commitbridge/v1/job_service.proto


export interface AbortJobResponse {
  'published'?: (boolean);
  'decided'?: (boolean);
  '_decided'?: "decided";
}

export interface AbortJobResponse__Output {
  'published': (boolean);
  'decided'?: (boolean);
  '_decided'?: "decided";
}
