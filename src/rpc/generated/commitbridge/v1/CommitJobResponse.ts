// Original file: proto/commitbridge/v1/job_service.proto

import type { FileChanges as _commitbridge_v1_FileChanges, FileChanges__Output as _commitbridge_v1_FileChanges__Output } from '../../commitbridge/v1/FileChanges.js';
import type { PublishedPaths as _commitbridge_v1_PublishedPaths, PublishedPaths__Output as _commitbridge_v1_PublishedPaths__Output } from '../../commitbridge/v1/PublishedPaths.js';
import type { CommitReport as _commitbridge_v1_CommitReport, CommitReport__Output as _commitbridge_v1_CommitReport__Output } from '../../commitbridge/v1/CommitReport.js';
import type { PublishedPartitions as _commitbridge_v1_PublishedPartitions, PublishedPartitions__Output as _commitbridge_v1_PublishedPartitions__Output } from '../../commitbridge/v1/PublishedPartitions.js';
import type { Long } from '@grpc/proto-loader';

export interface CommitJobResponse {
  'files'?: (number | string | Long);
  'bytes'?: (number | string | Long);
  'tasks'?: (number | string | Long);
  'warnings'?: (string)[];
  'alreadyCommitted'?: (boolean);
  'committedBy'?: (string);
  'changes'?: (_commitbridge_v1_FileChanges | null);
  'publishedPaths'?: (_commitbridge_v1_PublishedPaths | null);
  'report'?: (_commitbridge_v1_CommitReport | null);
  'publishedPartitions'?: (_commitbridge_v1_PublishedPartitions | null);
}

export interface CommitJobResponse__Output {
  'files': (string);
  'bytes': (string);
  'tasks': (string);
  'warnings': (string)[];
  'alreadyCommitted': (boolean);
  'committedBy': (string);
  'changes': (_commitbridge_v1_FileChanges__Output | null);
  'publishedPaths': (_commitbridge_v1_PublishedPaths__Output | null);
  'report': (_commitbridge_v1_CommitReport__Output | null);
  'publishedPartitions': (_commitbridge_v1_PublishedPartitions__Output | null);
}
