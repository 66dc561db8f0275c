// Original file: proto/commitbridge/v1/job_service.proto


export interface JobOrigin {
  'applicationId'?: (string);
  'followsDeletion'?: (boolean);
}

export interface JobOrigin__Output {
  'applicationId': (string);
  'followsDeletion': (boolean);
}
