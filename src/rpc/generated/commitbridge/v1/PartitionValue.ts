// Original file: proto/commitbridge/v1/job_service.proto


export interface PartitionValue {
  'column'?: (string);
  'value'?: (string);
  '_value'?: "value";
}

export interface PartitionValue__Output {
  'column': (string);
  'value'?: (string);
  '_value'?: "value";
}
