// Original file: proto/commitbridge/v1/job_service.proto

import type { Long } from '@grpc/proto-loader';

export interface ReadAge {
  'millis'?: (number | string | Long);
  'consistent'?: (boolean);
  'levelsAbove'?: (number);
}

export interface ReadAge__Output {
  'millis': (string);
  'consistent': (boolean);
  'levelsAbove': (number);
}
