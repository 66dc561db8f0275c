// Original file: proto/commitbridge/v1/job_service.proto


export interface CheckCommitResponse {
  'directories'?: (string)[];
}

export interface CheckCommitResponse__Output {
  'directories': (string)[];
}
