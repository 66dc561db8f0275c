// Original file: proto/commitbridge/v1/job_service.proto


export interface PublishedPaths {
  'paths'?: (string)[];
}

export interface PublishedPaths__Output {
  'paths': (string)[];
}
