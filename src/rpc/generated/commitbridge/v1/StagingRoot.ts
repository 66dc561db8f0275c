// Original file: proto/commitbridge/v1/job_service.proto


export interface StagingRoot {
  'root'?: (string);
  'uri'?: (string);
}

export interface StagingRoot__Output {
  'root': (string);
  'uri': (string);
}
