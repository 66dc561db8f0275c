import type * as grpc from '@grpc/grpc-js';
import type { EnumTypeDefinition, MessageTypeDefinition } from '@grpc/proto-loader';

import type { AbortJobRequest as _commitbridge_v1_AbortJobRequest, AbortJobRequest__Output as _commitbridge_v1_AbortJobRequest__Output } from './commitbridge/v1/AbortJobRequest.js';
import type { AbortJobResponse as _commitbridge_v1_AbortJobResponse, AbortJobResponse__Output as _commitbridge_v1_AbortJobResponse__Output } from './commitbridge/v1/AbortJobResponse.js';
import type { AbortTaskRequest as _commitbridge_v1_AbortTaskRequest, AbortTaskRequest__Output as _commitbridge_v1_AbortTaskRequest__Output } from './commitbridge/v1/AbortTaskRequest.js';
import type { AbortTaskResponse as _commitbridge_v1_AbortTaskResponse, AbortTaskResponse__Output as _commitbridge_v1_AbortTaskResponse__Output } from './commitbridge/v1/AbortTaskResponse.js';
import type { AddRemovalsRequest as _commitbridge_v1_AddRemovalsRequest, AddRemovalsRequest__Output as _commitbridge_v1_AddRemovalsRequest__Output } from './commitbridge/v1/AddRemovalsRequest.js';
import type { AddRemovalsResponse as _commitbridge_v1_AddRemovalsResponse, AddRemovalsResponse__Output as _commitbridge_v1_AddRemovalsResponse__Output } from './commitbridge/v1/AddRemovalsResponse.js';
import type { CheckCommitRequest as _commitbridge_v1_CheckCommitRequest, CheckCommitRequest__Output as _commitbridge_v1_CheckCommitRequest__Output } from './commitbridge/v1/CheckCommitRequest.js';
import type { CheckCommitResponse as _commitbridge_v1_CheckCommitResponse, CheckCommitResponse__Output as _commitbridge_v1_CheckCommitResponse__Output } from './commitbridge/v1/CheckCommitResponse.js';
import type { ClosedFile as _commitbridge_v1_ClosedFile, ClosedFile__Output as _commitbridge_v1_ClosedFile__Output } from './commitbridge/v1/ClosedFile.js';
import type { ClosedFiles as _commitbridge_v1_ClosedFiles, ClosedFiles__Output as _commitbridge_v1_ClosedFiles__Output } from './commitbridge/v1/ClosedFiles.js';
import type { CommitJobHeader as _commitbridge_v1_CommitJobHeader, CommitJobHeader__Output as _commitbridge_v1_CommitJobHeader__Output } from './commitbridge/v1/CommitJobHeader.js';
import type { CommitJobRequest as _commitbridge_v1_CommitJobRequest, CommitJobRequest__Output as _commitbridge_v1_CommitJobRequest__Output } from './commitbridge/v1/CommitJobRequest.js';
import type { CommitJobResponse as _commitbridge_v1_CommitJobResponse, CommitJobResponse__Output as _commitbridge_v1_CommitJobResponse__Output } from './commitbridge/v1/CommitJobResponse.js';
import type { CommitJobWithPendingsetsRequest as _commitbridge_v1_CommitJobWithPendingsetsRequest, CommitJobWithPendingsetsRequest__Output as _commitbridge_v1_CommitJobWithPendingsetsRequest__Output } from './commitbridge/v1/CommitJobWithPendingsetsRequest.js';
import type { CommitJobWithPendingsetsResponse as _commitbridge_v1_CommitJobWithPendingsetsResponse, CommitJobWithPendingsetsResponse__Output as _commitbridge_v1_CommitJobWithPendingsetsResponse__Output } from './commitbridge/v1/CommitJobWithPendingsetsResponse.js';
import type { CommitJobWithReadsHeader as _commitbridge_v1_CommitJobWithReadsHeader, CommitJobWithReadsHeader__Output as _commitbridge_v1_CommitJobWithReadsHeader__Output } from './commitbridge/v1/CommitJobWithReadsHeader.js';
import type { CommitJobWithReadsRequest as _commitbridge_v1_CommitJobWithReadsRequest, CommitJobWithReadsRequest__Output as _commitbridge_v1_CommitJobWithReadsRequest__Output } from './commitbridge/v1/CommitJobWithReadsRequest.js';
import type { CommitJobWithReadsResponse as _commitbridge_v1_CommitJobWithReadsResponse, CommitJobWithReadsResponse__Output as _commitbridge_v1_CommitJobWithReadsResponse__Output } from './commitbridge/v1/CommitJobWithReadsResponse.js';
import type { CommitProgress as _commitbridge_v1_CommitProgress, CommitProgress__Output as _commitbridge_v1_CommitProgress__Output } from './commitbridge/v1/CommitProgress.js';
import type { CommitReport as _commitbridge_v1_CommitReport, CommitReport__Output as _commitbridge_v1_CommitReport__Output } from './commitbridge/v1/CommitReport.js';
import type { CommitTaskHeader as _commitbridge_v1_CommitTaskHeader, CommitTaskHeader__Output as _commitbridge_v1_CommitTaskHeader__Output } from './commitbridge/v1/CommitTaskHeader.js';
import type { CommitTaskRequest as _commitbridge_v1_CommitTaskRequest, CommitTaskRequest__Output as _commitbridge_v1_CommitTaskRequest__Output } from './commitbridge/v1/CommitTaskRequest.js';
import type { CommitTaskResponse as _commitbridge_v1_CommitTaskResponse, CommitTaskResponse__Output as _commitbridge_v1_CommitTaskResponse__Output } from './commitbridge/v1/CommitTaskResponse.js';
import type { CommittedFile as _commitbridge_v1_CommittedFile, CommittedFile__Output as _commitbridge_v1_CommittedFile__Output } from './commitbridge/v1/CommittedFile.js';
import type { DescribeDeletionsRequest as _commitbridge_v1_DescribeDeletionsRequest, DescribeDeletionsRequest__Output as _commitbridge_v1_DescribeDeletionsRequest__Output } from './commitbridge/v1/DescribeDeletionsRequest.js';
import type { DescribeDeletionsResponse as _commitbridge_v1_DescribeDeletionsResponse, DescribeDeletionsResponse__Output as _commitbridge_v1_DescribeDeletionsResponse__Output } from './commitbridge/v1/DescribeDeletionsResponse.js';
import type { ExactWinners as _commitbridge_v1_ExactWinners, ExactWinners__Output as _commitbridge_v1_ExactWinners__Output } from './commitbridge/v1/ExactWinners.js';
import type { FileChanges as _commitbridge_v1_FileChanges, FileChanges__Output as _commitbridge_v1_FileChanges__Output } from './commitbridge/v1/FileChanges.js';
import type { FindOmittedTasksRequest as _commitbridge_v1_FindOmittedTasksRequest, FindOmittedTasksRequest__Output as _commitbridge_v1_FindOmittedTasksRequest__Output } from './commitbridge/v1/FindOmittedTasksRequest.js';
import type { FindOmittedTasksResponse as _commitbridge_v1_FindOmittedTasksResponse, FindOmittedTasksResponse__Output as _commitbridge_v1_FindOmittedTasksResponse__Output } from './commitbridge/v1/FindOmittedTasksResponse.js';
import type { GetCommitStatusRequest as _commitbridge_v1_GetCommitStatusRequest, GetCommitStatusRequest__Output as _commitbridge_v1_GetCommitStatusRequest__Output } from './commitbridge/v1/GetCommitStatusRequest.js';
import type { GetCommitStatusResponse as _commitbridge_v1_GetCommitStatusResponse, GetCommitStatusResponse__Output as _commitbridge_v1_GetCommitStatusResponse__Output } from './commitbridge/v1/GetCommitStatusResponse.js';
import type { InlineFile as _commitbridge_v1_InlineFile, InlineFile__Output as _commitbridge_v1_InlineFile__Output } from './commitbridge/v1/InlineFile.js';
import type { IsCommitJobRepeatableRequest as _commitbridge_v1_IsCommitJobRepeatableRequest, IsCommitJobRepeatableRequest__Output as _commitbridge_v1_IsCommitJobRepeatableRequest__Output } from './commitbridge/v1/IsCommitJobRepeatableRequest.js';
import type { IsCommitJobRepeatableResponse as _commitbridge_v1_IsCommitJobRepeatableResponse, IsCommitJobRepeatableResponse__Output as _commitbridge_v1_IsCommitJobRepeatableResponse__Output } from './commitbridge/v1/IsCommitJobRepeatableResponse.js';
import type { IsRecoverySupportedRequest as _commitbridge_v1_IsRecoverySupportedRequest, IsRecoverySupportedRequest__Output as _commitbridge_v1_IsRecoverySupportedRequest__Output } from './commitbridge/v1/IsRecoverySupportedRequest.js';
import type { IsRecoverySupportedResponse as _commitbridge_v1_IsRecoverySupportedResponse, IsRecoverySupportedResponse__Output as _commitbridge_v1_IsRecoverySupportedResponse__Output } from './commitbridge/v1/IsRecoverySupportedResponse.js';
import type { JobOptions as _commitbridge_v1_JobOptions, JobOptions__Output as _commitbridge_v1_JobOptions__Output } from './commitbridge/v1/JobOptions.js';
import type { JobOrigin as _commitbridge_v1_JobOrigin, JobOrigin__Output as _commitbridge_v1_JobOrigin__Output } from './commitbridge/v1/JobOrigin.js';
import type { JobRef as _commitbridge_v1_JobRef, JobRef__Output as _commitbridge_v1_JobRef__Output } from './commitbridge/v1/JobRef.js';
import type { JobServiceClient as _commitbridge_v1_JobServiceClient, JobServiceDefinition as _commitbridge_v1_JobServiceDefinition } from './commitbridge/v1/JobService.js';
import type { KeyValue as _commitbridge_v1_KeyValue, KeyValue__Output as _commitbridge_v1_KeyValue__Output } from './commitbridge/v1/KeyValue.js';
import type { ListCommittedFilesRequest as _commitbridge_v1_ListCommittedFilesRequest, ListCommittedFilesRequest__Output as _commitbridge_v1_ListCommittedFilesRequest__Output } from './commitbridge/v1/ListCommittedFilesRequest.js';
import type { ListCommittedFilesResponse as _commitbridge_v1_ListCommittedFilesResponse, ListCommittedFilesResponse__Output as _commitbridge_v1_ListCommittedFilesResponse__Output } from './commitbridge/v1/ListCommittedFilesResponse.js';
import type { ListFilesRequest as _commitbridge_v1_ListFilesRequest, ListFilesRequest__Output as _commitbridge_v1_ListFilesRequest__Output } from './commitbridge/v1/ListFilesRequest.js';
import type { ListFilesResponse as _commitbridge_v1_ListFilesResponse, ListFilesResponse__Output as _commitbridge_v1_ListFilesResponse__Output } from './commitbridge/v1/ListFilesResponse.js';
import type { ListedFile as _commitbridge_v1_ListedFile, ListedFile__Output as _commitbridge_v1_ListedFile__Output } from './commitbridge/v1/ListedFile.js';
import type { NeedsTaskCommitRequest as _commitbridge_v1_NeedsTaskCommitRequest, NeedsTaskCommitRequest__Output as _commitbridge_v1_NeedsTaskCommitRequest__Output } from './commitbridge/v1/NeedsTaskCommitRequest.js';
import type { NeedsTaskCommitResponse as _commitbridge_v1_NeedsTaskCommitResponse, NeedsTaskCommitResponse__Output as _commitbridge_v1_NeedsTaskCommitResponse__Output } from './commitbridge/v1/NeedsTaskCommitResponse.js';
import type { ObjectAttributes as _commitbridge_v1_ObjectAttributes, ObjectAttributes__Output as _commitbridge_v1_ObjectAttributes__Output } from './commitbridge/v1/ObjectAttributes.js';
import type { OwnDeletion as _commitbridge_v1_OwnDeletion, OwnDeletion__Output as _commitbridge_v1_OwnDeletion__Output } from './commitbridge/v1/OwnDeletion.js';
import type { PartChecksum as _commitbridge_v1_PartChecksum, PartChecksum__Output as _commitbridge_v1_PartChecksum__Output } from './commitbridge/v1/PartChecksum.js';
import type { Partition as _commitbridge_v1_Partition, Partition__Output as _commitbridge_v1_Partition__Output } from './commitbridge/v1/Partition.js';
import type { PartitionValue as _commitbridge_v1_PartitionValue, PartitionValue__Output as _commitbridge_v1_PartitionValue__Output } from './commitbridge/v1/PartitionValue.js';
import type { PendingFile as _commitbridge_v1_PendingFile, PendingFile__Output as _commitbridge_v1_PendingFile__Output } from './commitbridge/v1/PendingFile.js';
import type { Pendingsets as _commitbridge_v1_Pendingsets, Pendingsets__Output as _commitbridge_v1_Pendingsets__Output } from './commitbridge/v1/Pendingsets.js';
import type { Protection as _commitbridge_v1_Protection, Protection__Output as _commitbridge_v1_Protection__Output } from './commitbridge/v1/Protection.js';
import type { PublishedPartitions as _commitbridge_v1_PublishedPartitions, PublishedPartitions__Output as _commitbridge_v1_PublishedPartitions__Output } from './commitbridge/v1/PublishedPartitions.js';
import type { PublishedPaths as _commitbridge_v1_PublishedPaths, PublishedPaths__Output as _commitbridge_v1_PublishedPaths__Output } from './commitbridge/v1/PublishedPaths.js';
import type { ReadAge as _commitbridge_v1_ReadAge, ReadAge__Output as _commitbridge_v1_ReadAge__Output } from './commitbridge/v1/ReadAge.js';
import type { ReadDirectories as _commitbridge_v1_ReadDirectories, ReadDirectories__Output as _commitbridge_v1_ReadDirectories__Output } from './commitbridge/v1/ReadDirectories.js';
import type { ReadDirectory as _commitbridge_v1_ReadDirectory, ReadDirectory__Output as _commitbridge_v1_ReadDirectory__Output } from './commitbridge/v1/ReadDirectory.js';
import type { ReadFile as _commitbridge_v1_ReadFile, ReadFile__Output as _commitbridge_v1_ReadFile__Output } from './commitbridge/v1/ReadFile.js';
import type { RecoverTaskRequest as _commitbridge_v1_RecoverTaskRequest, RecoverTaskRequest__Output as _commitbridge_v1_RecoverTaskRequest__Output } from './commitbridge/v1/RecoverTaskRequest.js';
import type { RecoverTaskResponse as _commitbridge_v1_RecoverTaskResponse, RecoverTaskResponse__Output as _commitbridge_v1_RecoverTaskResponse__Output } from './commitbridge/v1/RecoverTaskResponse.js';
import type { RepairDestinationRequest as _commitbridge_v1_RepairDestinationRequest, RepairDestinationRequest__Output as _commitbridge_v1_RepairDestinationRequest__Output } from './commitbridge/v1/RepairDestinationRequest.js';
import type { RepairDestinationResponse as _commitbridge_v1_RepairDestinationResponse, RepairDestinationResponse__Output as _commitbridge_v1_RepairDestinationResponse__Output } from './commitbridge/v1/RepairDestinationResponse.js';
import type { SetupJobRequest as _commitbridge_v1_SetupJobRequest, SetupJobRequest__Output as _commitbridge_v1_SetupJobRequest__Output } from './commitbridge/v1/SetupJobRequest.js';
import type { SetupJobResponse as _commitbridge_v1_SetupJobResponse, SetupJobResponse__Output as _commitbridge_v1_SetupJobResponse__Output } from './commitbridge/v1/SetupJobResponse.js';
import type { SetupTaskRequest as _commitbridge_v1_SetupTaskRequest, SetupTaskRequest__Output as _commitbridge_v1_SetupTaskRequest__Output } from './commitbridge/v1/SetupTaskRequest.js';
import type { SetupTaskResponse as _commitbridge_v1_SetupTaskResponse, SetupTaskResponse__Output as _commitbridge_v1_SetupTaskResponse__Output } from './commitbridge/v1/SetupTaskResponse.js';
import type { SignedPart as _commitbridge_v1_SignedPart, SignedPart__Output as _commitbridge_v1_SignedPart__Output } from './commitbridge/v1/SignedPart.js';
import type { StagingRoot as _commitbridge_v1_StagingRoot, StagingRoot__Output as _commitbridge_v1_StagingRoot__Output } from './commitbridge/v1/StagingRoot.js';
import type { TaskAttemptRef as _commitbridge_v1_TaskAttemptRef, TaskAttemptRef__Output as _commitbridge_v1_TaskAttemptRef__Output } from './commitbridge/v1/TaskAttemptRef.js';
import type { UnfinishedJob as _commitbridge_v1_UnfinishedJob, UnfinishedJob__Output as _commitbridge_v1_UnfinishedJob__Output } from './commitbridge/v1/UnfinishedJob.js';
import type { UploadedPart as _commitbridge_v1_UploadedPart, UploadedPart__Output as _commitbridge_v1_UploadedPart__Output } from './commitbridge/v1/UploadedPart.js';
import type { Timestamp as _google_protobuf_Timestamp, Timestamp__Output as _google_protobuf_Timestamp__Output } from './google/protobuf/Timestamp.js';

type SubtypeConstructor<Constructor extends new (...args: any) => any, Subtype> = {
  new(...args: ConstructorParameters<Constructor>): Subtype;
};

export interface ProtoGrpcType {
  commitbridge: {
    v1: {
      AbortJobRequest: MessageTypeDefinition<_commitbridge_v1_AbortJobRequest, _commitbridge_v1_AbortJobRequest__Output>
      AbortJobResponse: MessageTypeDefinition<_commitbridge_v1_AbortJobResponse, _commitbridge_v1_AbortJobResponse__Output>
      AbortScope: EnumTypeDefinition
      AbortTaskRequest: MessageTypeDefinition<_commitbridge_v1_AbortTaskRequest, _commitbridge_v1_AbortTaskRequest__Output>
      AbortTaskResponse: MessageTypeDefinition<_commitbridge_v1_AbortTaskResponse, _commitbridge_v1_AbortTaskResponse__Output>
      AddRemovalsRequest: MessageTypeDefinition<_commitbridge_v1_AddRemovalsRequest, _commitbridge_v1_AddRemovalsRequest__Output>
      AddRemovalsResponse: MessageTypeDefinition<_commitbridge_v1_AddRemovalsResponse, _commitbridge_v1_AddRemovalsResponse__Output>
      CheckCommitRequest: MessageTypeDefinition<_commitbridge_v1_CheckCommitRequest, _commitbridge_v1_CheckCommitRequest__Output>
      CheckCommitResponse: MessageTypeDefinition<_commitbridge_v1_CheckCommitResponse, _commitbridge_v1_CheckCommitResponse__Output>
      ChecksumAlgorithm: EnumTypeDefinition
      ClosedFile: MessageTypeDefinition<_commitbridge_v1_ClosedFile, _commitbridge_v1_ClosedFile__Output>
      ClosedFiles: MessageTypeDefinition<_commitbridge_v1_ClosedFiles, _commitbridge_v1_ClosedFiles__Output>
      CommitJobHeader: MessageTypeDefinition<_commitbridge_v1_CommitJobHeader, _commitbridge_v1_CommitJobHeader__Output>
      CommitJobRequest: MessageTypeDefinition<_commitbridge_v1_CommitJobRequest, _commitbridge_v1_CommitJobRequest__Output>
      CommitJobResponse: MessageTypeDefinition<_commitbridge_v1_CommitJobResponse, _commitbridge_v1_CommitJobResponse__Output>
      CommitJobWithPendingsetsRequest: MessageTypeDefinition<_commitbridge_v1_CommitJobWithPendingsetsRequest, _commitbridge_v1_CommitJobWithPendingsetsRequest__Output>
      CommitJobWithPendingsetsResponse: MessageTypeDefinition<_commitbridge_v1_CommitJobWithPendingsetsResponse, _commitbridge_v1_CommitJobWithPendingsetsResponse__Output>
      CommitJobWithReadsHeader: MessageTypeDefinition<_commitbridge_v1_CommitJobWithReadsHeader, _commitbridge_v1_CommitJobWithReadsHeader__Output>
      CommitJobWithReadsRequest: MessageTypeDefinition<_commitbridge_v1_CommitJobWithReadsRequest, _commitbridge_v1_CommitJobWithReadsRequest__Output>
      CommitJobWithReadsResponse: MessageTypeDefinition<_commitbridge_v1_CommitJobWithReadsResponse, _commitbridge_v1_CommitJobWithReadsResponse__Output>
      CommitProgress: MessageTypeDefinition<_commitbridge_v1_CommitProgress, _commitbridge_v1_CommitProgress__Output>
      CommitReport: MessageTypeDefinition<_commitbridge_v1_CommitReport, _commitbridge_v1_CommitReport__Output>
      CommitStep: EnumTypeDefinition
      CommitTaskHeader: MessageTypeDefinition<_commitbridge_v1_CommitTaskHeader, _commitbridge_v1_CommitTaskHeader__Output>
      CommitTaskRequest: MessageTypeDefinition<_commitbridge_v1_CommitTaskRequest, _commitbridge_v1_CommitTaskRequest__Output>
      CommitTaskResponse: MessageTypeDefinition<_commitbridge_v1_CommitTaskResponse, _commitbridge_v1_CommitTaskResponse__Output>
      CommittedFile: MessageTypeDefinition<_commitbridge_v1_CommittedFile, _commitbridge_v1_CommittedFile__Output>
      ConflictMode: EnumTypeDefinition
      ConflictScope: EnumTypeDefinition
      DescribeDeletionsRequest: MessageTypeDefinition<_commitbridge_v1_DescribeDeletionsRequest, _commitbridge_v1_DescribeDeletionsRequest__Output>
      DescribeDeletionsResponse: MessageTypeDefinition<_commitbridge_v1_DescribeDeletionsResponse, _commitbridge_v1_DescribeDeletionsResponse__Output>
      ExactWinners: MessageTypeDefinition<_commitbridge_v1_ExactWinners, _commitbridge_v1_ExactWinners__Output>
      FileChanges: MessageTypeDefinition<_commitbridge_v1_FileChanges, _commitbridge_v1_FileChanges__Output>
      FindOmittedTasksRequest: MessageTypeDefinition<_commitbridge_v1_FindOmittedTasksRequest, _commitbridge_v1_FindOmittedTasksRequest__Output>
      FindOmittedTasksResponse: MessageTypeDefinition<_commitbridge_v1_FindOmittedTasksResponse, _commitbridge_v1_FindOmittedTasksResponse__Output>
      GetCommitStatusRequest: MessageTypeDefinition<_commitbridge_v1_GetCommitStatusRequest, _commitbridge_v1_GetCommitStatusRequest__Output>
      GetCommitStatusResponse: MessageTypeDefinition<_commitbridge_v1_GetCommitStatusResponse, _commitbridge_v1_GetCommitStatusResponse__Output>
      InlineFile: MessageTypeDefinition<_commitbridge_v1_InlineFile, _commitbridge_v1_InlineFile__Output>
      IsCommitJobRepeatableRequest: MessageTypeDefinition<_commitbridge_v1_IsCommitJobRepeatableRequest, _commitbridge_v1_IsCommitJobRepeatableRequest__Output>
      IsCommitJobRepeatableResponse: MessageTypeDefinition<_commitbridge_v1_IsCommitJobRepeatableResponse, _commitbridge_v1_IsCommitJobRepeatableResponse__Output>
      IsRecoverySupportedRequest: MessageTypeDefinition<_commitbridge_v1_IsRecoverySupportedRequest, _commitbridge_v1_IsRecoverySupportedRequest__Output>
      IsRecoverySupportedResponse: MessageTypeDefinition<_commitbridge_v1_IsRecoverySupportedResponse, _commitbridge_v1_IsRecoverySupportedResponse__Output>
      JobOptions: MessageTypeDefinition<_commitbridge_v1_JobOptions, _commitbridge_v1_JobOptions__Output>
      JobOrigin: MessageTypeDefinition<_commitbridge_v1_JobOrigin, _commitbridge_v1_JobOrigin__Output>
      JobRef: MessageTypeDefinition<_commitbridge_v1_JobRef, _commitbridge_v1_JobRef__Output>
      JobService: SubtypeConstructor<typeof grpc.Client, _commitbridge_v1_JobServiceClient> & { service: _commitbridge_v1_JobServiceDefinition }
      KeyValue: MessageTypeDefinition<_commitbridge_v1_KeyValue, _commitbridge_v1_KeyValue__Output>
      ListCommittedFilesRequest: MessageTypeDefinition<_commitbridge_v1_ListCommittedFilesRequest, _commitbridge_v1_ListCommittedFilesRequest__Output>
      ListCommittedFilesResponse: MessageTypeDefinition<_commitbridge_v1_ListCommittedFilesResponse, _commitbridge_v1_ListCommittedFilesResponse__Output>
      ListFilesRequest: MessageTypeDefinition<_commitbridge_v1_ListFilesRequest, _commitbridge_v1_ListFilesRequest__Output>
      ListFilesResponse: MessageTypeDefinition<_commitbridge_v1_ListFilesResponse, _commitbridge_v1_ListFilesResponse__Output>
      ListedFile: MessageTypeDefinition<_commitbridge_v1_ListedFile, _commitbridge_v1_ListedFile__Output>
      NeedsTaskCommitRequest: MessageTypeDefinition<_commitbridge_v1_NeedsTaskCommitRequest, _commitbridge_v1_NeedsTaskCommitRequest__Output>
      NeedsTaskCommitResponse: MessageTypeDefinition<_commitbridge_v1_NeedsTaskCommitResponse, _commitbridge_v1_NeedsTaskCommitResponse__Output>
      ObjectAttributes: MessageTypeDefinition<_commitbridge_v1_ObjectAttributes, _commitbridge_v1_ObjectAttributes__Output>
      OwnDeletion: MessageTypeDefinition<_commitbridge_v1_OwnDeletion, _commitbridge_v1_OwnDeletion__Output>
      PartChecksum: MessageTypeDefinition<_commitbridge_v1_PartChecksum, _commitbridge_v1_PartChecksum__Output>
      Partition: MessageTypeDefinition<_commitbridge_v1_Partition, _commitbridge_v1_Partition__Output>
      PartitionValue: MessageTypeDefinition<_commitbridge_v1_PartitionValue, _commitbridge_v1_PartitionValue__Output>
      PendingFile: MessageTypeDefinition<_commitbridge_v1_PendingFile, _commitbridge_v1_PendingFile__Output>
      Pendingsets: MessageTypeDefinition<_commitbridge_v1_Pendingsets, _commitbridge_v1_Pendingsets__Output>
      Protection: MessageTypeDefinition<_commitbridge_v1_Protection, _commitbridge_v1_Protection__Output>
      PublishedPartitions: MessageTypeDefinition<_commitbridge_v1_PublishedPartitions, _commitbridge_v1_PublishedPartitions__Output>
      PublishedPaths: MessageTypeDefinition<_commitbridge_v1_PublishedPaths, _commitbridge_v1_PublishedPaths__Output>
      ReadAge: MessageTypeDefinition<_commitbridge_v1_ReadAge, _commitbridge_v1_ReadAge__Output>
      ReadDirectories: MessageTypeDefinition<_commitbridge_v1_ReadDirectories, _commitbridge_v1_ReadDirectories__Output>
      ReadDirectory: MessageTypeDefinition<_commitbridge_v1_ReadDirectory, _commitbridge_v1_ReadDirectory__Output>
      ReadExtent: EnumTypeDefinition
      ReadFile: MessageTypeDefinition<_commitbridge_v1_ReadFile, _commitbridge_v1_ReadFile__Output>
      RecoverTaskRequest: MessageTypeDefinition<_commitbridge_v1_RecoverTaskRequest, _commitbridge_v1_RecoverTaskRequest__Output>
      RecoverTaskResponse: MessageTypeDefinition<_commitbridge_v1_RecoverTaskResponse, _commitbridge_v1_RecoverTaskResponse__Output>
      RepairDestinationRequest: MessageTypeDefinition<_commitbridge_v1_RepairDestinationRequest, _commitbridge_v1_RepairDestinationRequest__Output>
      RepairDestinationResponse: MessageTypeDefinition<_commitbridge_v1_RepairDestinationResponse, _commitbridge_v1_RepairDestinationResponse__Output>
      SetupJobRequest: MessageTypeDefinition<_commitbridge_v1_SetupJobRequest, _commitbridge_v1_SetupJobRequest__Output>
      SetupJobResponse: MessageTypeDefinition<_commitbridge_v1_SetupJobResponse, _commitbridge_v1_SetupJobResponse__Output>
      SetupTaskRequest: MessageTypeDefinition<_commitbridge_v1_SetupTaskRequest, _commitbridge_v1_SetupTaskRequest__Output>
      SetupTaskResponse: MessageTypeDefinition<_commitbridge_v1_SetupTaskResponse, _commitbridge_v1_SetupTaskResponse__Output>
      SignedPart: MessageTypeDefinition<_commitbridge_v1_SignedPart, _commitbridge_v1_SignedPart__Output>
      StagingRoot: MessageTypeDefinition<_commitbridge_v1_StagingRoot, _commitbridge_v1_StagingRoot__Output>
      TaskAttemptRef: MessageTypeDefinition<_commitbridge_v1_TaskAttemptRef, _commitbridge_v1_TaskAttemptRef__Output>
      TaskRecords: EnumTypeDefinition
      UnfinishedJob: MessageTypeDefinition<_commitbridge_v1_UnfinishedJob, _commitbridge_v1_UnfinishedJob__Output>
      UploadedPart: MessageTypeDefinition<_commitbridge_v1_UploadedPart, _commitbridge_v1_UploadedPart__Output>
    }
  }
  google: {
    protobuf: {
      Timestamp: MessageTypeDefinition<_google_protobuf_Timestamp, _google_protobuf_Timestamp__Output>
    }
  }
}

