// Original file: proto/commitbridge/v1/job_service.proto


export interface ListCommittedFilesRequest {
  'directories'?: (string)[];
  'skipUnserved'?: (boolean);
}

export interface ListCommittedFilesRequest__Output {
  'directories': (string)[];
  'skipUnserved': (boolean);
}
