// Original file: proto/commitbridge/v1/job_service.proto


export interface GetCommitStatusResponse {
  'waitsFor'?: (string);
  'explanation'?: (string);
}

export interface GetCommitStatusResponse__Output {
  'waitsFor': (string);
  'explanation': (string);
}
