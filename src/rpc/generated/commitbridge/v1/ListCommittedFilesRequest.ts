// Original file: proto/commitbridge/v1/job_service.proto

import type { Long } from '@grpc/proto-loader';

export interface ListCommittedFilesRequest {
  'directories'?: (string)[];
  'skipUnserved'?: (boolean);
  'failFast'?: (boolean);
  'listingAgeMillis'?: (number | string | Long);
  'onlyUnfinishedJobs'?: (boolean);
  'shallowDirectories'?: (string)[];
}

export interface ListCommittedFilesRequest__Output {
  'directories': (string)[];
  'skipUnserved': (boolean);
  'failFast': (boolean);
  'listingAgeMillis': (string);
  'onlyUnfinishedJobs': (boolean);
  'shallowDirectories': (string)[];
}
