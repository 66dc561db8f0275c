// Original file: proto/commitbridge/v1/job_service.proto

import type * as grpc from '@grpc/grpc-js'
import type { MethodDefinition } from '@grpc/proto-loader'
import type { AbortJobRequest as _commitbridge_v1_AbortJobRequest, AbortJobRequest__Output as _commitbridge_v1_AbortJobRequest__Output } from '../../commitbridge/v1/AbortJobRequest.js';
import type { AbortJobResponse as _commitbridge_v1_AbortJobResponse, AbortJobResponse__Output as _commitbridge_v1_AbortJobResponse__Output } from '../../commitbridge/v1/AbortJobResponse.js';
import type { AbortTaskRequest as _commitbridge_v1_AbortTaskRequest, AbortTaskRequest__Output as _commitbridge_v1_AbortTaskRequest__Output } from '../../commitbridge/v1/AbortTaskRequest.js';
import type { AbortTaskResponse as _commitbridge_v1_AbortTaskResponse, AbortTaskResponse__Output as _commitbridge_v1_AbortTaskResponse__Output } from '../../commitbridge/v1/AbortTaskResponse.js';
import type { AddRemovalsRequest as _commitbridge_v1_AddRemovalsRequest, AddRemovalsRequest__Output as _commitbridge_v1_AddRemovalsRequest__Output } from '../../commitbridge/v1/AddRemovalsRequest.js';
import type { AddRemovalsResponse as _commitbridge_v1_AddRemovalsResponse, AddRemovalsResponse__Output as _commitbridge_v1_AddRemovalsResponse__Output } from '../../commitbridge/v1/AddRemovalsResponse.js';
import type { CheckCommitRequest as _commitbridge_v1_CheckCommitRequest, CheckCommitRequest__Output as _commitbridge_v1_CheckCommitRequest__Output } from '../../commitbridge/v1/CheckCommitRequest.js';
import type { CheckCommitResponse as _commitbridge_v1_CheckCommitResponse, CheckCommitResponse__Output as _commitbridge_v1_CheckCommitResponse__Output } from '../../commitbridge/v1/CheckCommitResponse.js';
import type { CommitJobRequest as _commitbridge_v1_CommitJobRequest, CommitJobRequest__Output as _commitbridge_v1_CommitJobRequest__Output } from '../../commitbridge/v1/CommitJobRequest.js';
import type { CommitJobResponse as _commitbridge_v1_CommitJobResponse, CommitJobResponse__Output as _commitbridge_v1_CommitJobResponse__Output } from '../../commitbridge/v1/CommitJobResponse.js';
import type { CommitJobWithPendingsetsRequest as _commitbridge_v1_CommitJobWithPendingsetsRequest, CommitJobWithPendingsetsRequest__Output as _commitbridge_v1_CommitJobWithPendingsetsRequest__Output } from '../../commitbridge/v1/CommitJobWithPendingsetsRequest.js';
import type { CommitJobWithPendingsetsResponse as _commitbridge_v1_CommitJobWithPendingsetsResponse, CommitJobWithPendingsetsResponse__Output as _commitbridge_v1_CommitJobWithPendingsetsResponse__Output } from '../../commitbridge/v1/CommitJobWithPendingsetsResponse.js';
import type { CommitJobWithReadsRequest as _commitbridge_v1_CommitJobWithReadsRequest, CommitJobWithReadsRequest__Output as _commitbridge_v1_CommitJobWithReadsRequest__Output } from '../../commitbridge/v1/CommitJobWithReadsRequest.js';
import type { CommitJobWithReadsResponse as _commitbridge_v1_CommitJobWithReadsResponse, CommitJobWithReadsResponse__Output as _commitbridge_v1_CommitJobWithReadsResponse__Output } from '../../commitbridge/v1/CommitJobWithReadsResponse.js';
import type { CommitTaskRequest as _commitbridge_v1_CommitTaskRequest, CommitTaskRequest__Output as _commitbridge_v1_CommitTaskRequest__Output } from '../../commitbridge/v1/CommitTaskRequest.js';
import type { CommitTaskResponse as _commitbridge_v1_CommitTaskResponse, CommitTaskResponse__Output as _commitbridge_v1_CommitTaskResponse__Output } from '../../commitbridge/v1/CommitTaskResponse.js';
import type { DescribeDeletionsRequest as _commitbridge_v1_DescribeDeletionsRequest, DescribeDeletionsRequest__Output as _commitbridge_v1_DescribeDeletionsRequest__Output } from '../../commitbridge/v1/DescribeDeletionsRequest.js';
import type { DescribeDeletionsResponse as _commitbridge_v1_DescribeDeletionsResponse, DescribeDeletionsResponse__Output as _commitbridge_v1_DescribeDeletionsResponse__Output } from '../../commitbridge/v1/DescribeDeletionsResponse.js';
import type { FindOmittedTasksRequest as _commitbridge_v1_FindOmittedTasksRequest, FindOmittedTasksRequest__Output as _commitbridge_v1_FindOmittedTasksRequest__Output } from '../../commitbridge/v1/FindOmittedTasksRequest.js';
import type { FindOmittedTasksResponse as _commitbridge_v1_FindOmittedTasksResponse, FindOmittedTasksResponse__Output as _commitbridge_v1_FindOmittedTasksResponse__Output } from '../../commitbridge/v1/FindOmittedTasksResponse.js';
import type { GetCommitStatusRequest as _commitbridge_v1_GetCommitStatusRequest, GetCommitStatusRequest__Output as _commitbridge_v1_GetCommitStatusRequest__Output } from '../../commitbridge/v1/GetCommitStatusRequest.js';
import type { GetCommitStatusResponse as _commitbridge_v1_GetCommitStatusResponse, GetCommitStatusResponse__Output as _commitbridge_v1_GetCommitStatusResponse__Output } from '../../commitbridge/v1/GetCommitStatusResponse.js';
import type { IsCommitJobRepeatableRequest as _commitbridge_v1_IsCommitJobRepeatableRequest, IsCommitJobRepeatableRequest__Output as _commitbridge_v1_IsCommitJobRepeatableRequest__Output } from '../../commitbridge/v1/IsCommitJobRepeatableRequest.js';
import type { IsCommitJobRepeatableResponse as _commitbridge_v1_IsCommitJobRepeatableResponse, IsCommitJobRepeatableResponse__Output as _commitbridge_v1_IsCommitJobRepeatableResponse__Output } from '../../commitbridge/v1/IsCommitJobRepeatableResponse.js';
import type { IsRecoverySupportedRequest as _commitbridge_v1_IsRecoverySupportedRequest, IsRecoverySupportedRequest__Output as _commitbridge_v1_IsRecoverySupportedRequest__Output } from '../../commitbridge/v1/IsRecoverySupportedRequest.js';
import type { IsRecoverySupportedResponse as _commitbridge_v1_IsRecoverySupportedResponse, IsRecoverySupportedResponse__Output as _commitbridge_v1_IsRecoverySupportedResponse__Output } from '../../commitbridge/v1/IsRecoverySupportedResponse.js';
import type { ListCommittedFilesRequest as _commitbridge_v1_ListCommittedFilesRequest, ListCommittedFilesRequest__Output as _commitbridge_v1_ListCommittedFilesRequest__Output } from '../../commitbridge/v1/ListCommittedFilesRequest.js';
import type { ListCommittedFilesResponse as _commitbridge_v1_ListCommittedFilesResponse, ListCommittedFilesResponse__Output as _commitbridge_v1_ListCommittedFilesResponse__Output } from '../../commitbridge/v1/ListCommittedFilesResponse.js';
import type { ListFilesRequest as _commitbridge_v1_ListFilesRequest, ListFilesRequest__Output as _commitbridge_v1_ListFilesRequest__Output } from '../../commitbridge/v1/ListFilesRequest.js';
import type { ListFilesResponse as _commitbridge_v1_ListFilesResponse, ListFilesResponse__Output as _commitbridge_v1_ListFilesResponse__Output } from '../../commitbridge/v1/ListFilesResponse.js';
import type { NeedsTaskCommitRequest as _commitbridge_v1_NeedsTaskCommitRequest, NeedsTaskCommitRequest__Output as _commitbridge_v1_NeedsTaskCommitRequest__Output } from '../../commitbridge/v1/NeedsTaskCommitRequest.js';
import type { NeedsTaskCommitResponse as _commitbridge_v1_NeedsTaskCommitResponse, NeedsTaskCommitResponse__Output as _commitbridge_v1_NeedsTaskCommitResponse__Output } from '../../commitbridge/v1/NeedsTaskCommitResponse.js';
import type { RecoverTaskRequest as _commitbridge_v1_RecoverTaskRequest, RecoverTaskRequest__Output as _commitbridge_v1_RecoverTaskRequest__Output } from '../../commitbridge/v1/RecoverTaskRequest.js';
import type { RecoverTaskResponse as _commitbridge_v1_RecoverTaskResponse, RecoverTaskResponse__Output as _commitbridge_v1_RecoverTaskResponse__Output } from '../../commitbridge/v1/RecoverTaskResponse.js';
import type { RepairDestinationRequest as _commitbridge_v1_RepairDestinationRequest, RepairDestinationRequest__Output as _commitbridge_v1_RepairDestinationRequest__Output } from '../../commitbridge/v1/RepairDestinationRequest.js';
import type { RepairDestinationResponse as _commitbridge_v1_RepairDestinationResponse, RepairDestinationResponse__Output as _commitbridge_v1_RepairDestinationResponse__Output } from '../../commitbridge/v1/RepairDestinationResponse.js';
import type { SetupJobRequest as _commitbridge_v1_SetupJobRequest, SetupJobRequest__Output as _commitbridge_v1_SetupJobRequest__Output } from '../../commitbridge/v1/SetupJobRequest.js';
import type { SetupJobResponse as _commitbridge_v1_SetupJobResponse, SetupJobResponse__Output as _commitbridge_v1_SetupJobResponse__Output } from '../../commitbridge/v1/SetupJobResponse.js';
import type { SetupTaskRequest as _commitbridge_v1_SetupTaskRequest, SetupTaskRequest__Output as _commitbridge_v1_SetupTaskRequest__Output } from '../../commitbridge/v1/SetupTaskRequest.js';
import type { SetupTaskResponse as _commitbridge_v1_SetupTaskResponse, SetupTaskResponse__Output as _commitbridge_v1_SetupTaskResponse__Output } from '../../commitbridge/v1/SetupTaskResponse.js';

export interface JobServiceClient extends grpc.Client {
  AbortJob(argument: _commitbridge_v1_AbortJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  AbortJob(argument: _commitbridge_v1_AbortJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  AbortJob(argument: _commitbridge_v1_AbortJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  AbortJob(argument: _commitbridge_v1_AbortJobRequest, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  abortJob(argument: _commitbridge_v1_AbortJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  abortJob(argument: _commitbridge_v1_AbortJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  abortJob(argument: _commitbridge_v1_AbortJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  abortJob(argument: _commitbridge_v1_AbortJobRequest, callback: grpc.requestCallback<_commitbridge_v1_AbortJobResponse__Output>): grpc.ClientUnaryCall;
  
  AbortTask(argument: _commitbridge_v1_AbortTaskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  AbortTask(argument: _commitbridge_v1_AbortTaskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  AbortTask(argument: _commitbridge_v1_AbortTaskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  AbortTask(argument: _commitbridge_v1_AbortTaskRequest, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  abortTask(argument: _commitbridge_v1_AbortTaskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  abortTask(argument: _commitbridge_v1_AbortTaskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  abortTask(argument: _commitbridge_v1_AbortTaskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  abortTask(argument: _commitbridge_v1_AbortTaskRequest, callback: grpc.requestCallback<_commitbridge_v1_AbortTaskResponse__Output>): grpc.ClientUnaryCall;
  
  AddRemovals(argument: _commitbridge_v1_AddRemovalsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  AddRemovals(argument: _commitbridge_v1_AddRemovalsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  AddRemovals(argument: _commitbridge_v1_AddRemovalsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  AddRemovals(argument: _commitbridge_v1_AddRemovalsRequest, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  addRemovals(argument: _commitbridge_v1_AddRemovalsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  addRemovals(argument: _commitbridge_v1_AddRemovalsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  addRemovals(argument: _commitbridge_v1_AddRemovalsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  addRemovals(argument: _commitbridge_v1_AddRemovalsRequest, callback: grpc.requestCallback<_commitbridge_v1_AddRemovalsResponse__Output>): grpc.ClientUnaryCall;
  
  CheckCommit(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  CheckCommit(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  CheckCommit(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  CheckCommit(callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  checkCommit(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  checkCommit(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  checkCommit(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  checkCommit(callback: grpc.requestCallback<_commitbridge_v1_CheckCommitResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CheckCommitRequest>;
  
  CommitJob(argument: _commitbridge_v1_CommitJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  CommitJob(argument: _commitbridge_v1_CommitJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  CommitJob(argument: _commitbridge_v1_CommitJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  CommitJob(argument: _commitbridge_v1_CommitJobRequest, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  commitJob(argument: _commitbridge_v1_CommitJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  commitJob(argument: _commitbridge_v1_CommitJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  commitJob(argument: _commitbridge_v1_CommitJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  commitJob(argument: _commitbridge_v1_CommitJobRequest, callback: grpc.requestCallback<_commitbridge_v1_CommitJobResponse__Output>): grpc.ClientUnaryCall;
  
  CommitJobWithPendingsets(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  CommitJobWithPendingsets(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  CommitJobWithPendingsets(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  CommitJobWithPendingsets(callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  commitJobWithPendingsets(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  commitJobWithPendingsets(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  commitJobWithPendingsets(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  commitJobWithPendingsets(callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithPendingsetsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithPendingsetsRequest>;
  
  CommitJobWithReads(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  CommitJobWithReads(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  CommitJobWithReads(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  CommitJobWithReads(callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  commitJobWithReads(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  commitJobWithReads(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  commitJobWithReads(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  commitJobWithReads(callback: grpc.requestCallback<_commitbridge_v1_CommitJobWithReadsResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitJobWithReadsRequest>;
  
  CommitTask(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  CommitTask(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  CommitTask(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  CommitTask(callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  commitTask(metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  commitTask(metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  commitTask(options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  commitTask(callback: grpc.requestCallback<_commitbridge_v1_CommitTaskResponse__Output>): grpc.ClientWritableStream<_commitbridge_v1_CommitTaskRequest>;
  
  DescribeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  DescribeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  DescribeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  DescribeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  describeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  describeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  describeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  describeDeletions(argument: _commitbridge_v1_DescribeDeletionsRequest, callback: grpc.requestCallback<_commitbridge_v1_DescribeDeletionsResponse__Output>): grpc.ClientUnaryCall;
  
  FindOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  FindOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  FindOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  FindOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  findOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  findOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  findOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  findOmittedTasks(argument: _commitbridge_v1_FindOmittedTasksRequest, callback: grpc.requestCallback<_commitbridge_v1_FindOmittedTasksResponse__Output>): grpc.ClientUnaryCall;
  
  GetCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  GetCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  GetCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  GetCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  getCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  getCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  getCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  getCommitStatus(argument: _commitbridge_v1_GetCommitStatusRequest, callback: grpc.requestCallback<_commitbridge_v1_GetCommitStatusResponse__Output>): grpc.ClientUnaryCall;
  
  IsCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  IsCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  IsCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  IsCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  isCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  isCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  isCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  isCommitJobRepeatable(argument: _commitbridge_v1_IsCommitJobRepeatableRequest, callback: grpc.requestCallback<_commitbridge_v1_IsCommitJobRepeatableResponse__Output>): grpc.ClientUnaryCall;
  
  IsRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  IsRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  IsRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  IsRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  isRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  isRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  isRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  isRecoverySupported(argument: _commitbridge_v1_IsRecoverySupportedRequest, callback: grpc.requestCallback<_commitbridge_v1_IsRecoverySupportedResponse__Output>): grpc.ClientUnaryCall;
  
  ListCommittedFiles(argument: _commitbridge_v1_ListCommittedFilesRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_commitbridge_v1_ListCommittedFilesResponse__Output>;
  ListCommittedFiles(argument: _commitbridge_v1_ListCommittedFilesRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_commitbridge_v1_ListCommittedFilesResponse__Output>;
  listCommittedFiles(argument: _commitbridge_v1_ListCommittedFilesRequest, metadata: grpc.Metadata, options?: grpc.CallOptions): grpc.ClientReadableStream<_commitbridge_v1_ListCommittedFilesResponse__Output>;
  listCommittedFiles(argument: _commitbridge_v1_ListCommittedFilesRequest, options?: grpc.CallOptions): grpc.ClientReadableStream<_commitbridge_v1_ListCommittedFilesResponse__Output>;
  
  ListFiles(argument: _commitbridge_v1_ListFilesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  ListFiles(argument: _commitbridge_v1_ListFilesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  ListFiles(argument: _commitbridge_v1_ListFilesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  ListFiles(argument: _commitbridge_v1_ListFilesRequest, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  listFiles(argument: _commitbridge_v1_ListFilesRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  listFiles(argument: _commitbridge_v1_ListFilesRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  listFiles(argument: _commitbridge_v1_ListFilesRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  listFiles(argument: _commitbridge_v1_ListFilesRequest, callback: grpc.requestCallback<_commitbridge_v1_ListFilesResponse__Output>): grpc.ClientUnaryCall;
  
  NeedsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  NeedsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  NeedsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  NeedsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  needsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  needsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  needsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  needsTaskCommit(argument: _commitbridge_v1_NeedsTaskCommitRequest, callback: grpc.requestCallback<_commitbridge_v1_NeedsTaskCommitResponse__Output>): grpc.ClientUnaryCall;
  
  RecoverTask(argument: _commitbridge_v1_RecoverTaskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  RecoverTask(argument: _commitbridge_v1_RecoverTaskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  RecoverTask(argument: _commitbridge_v1_RecoverTaskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  RecoverTask(argument: _commitbridge_v1_RecoverTaskRequest, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  recoverTask(argument: _commitbridge_v1_RecoverTaskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  recoverTask(argument: _commitbridge_v1_RecoverTaskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  recoverTask(argument: _commitbridge_v1_RecoverTaskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  recoverTask(argument: _commitbridge_v1_RecoverTaskRequest, callback: grpc.requestCallback<_commitbridge_v1_RecoverTaskResponse__Output>): grpc.ClientUnaryCall;
  
  RepairDestination(argument: _commitbridge_v1_RepairDestinationRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  RepairDestination(argument: _commitbridge_v1_RepairDestinationRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  RepairDestination(argument: _commitbridge_v1_RepairDestinationRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  RepairDestination(argument: _commitbridge_v1_RepairDestinationRequest, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  repairDestination(argument: _commitbridge_v1_RepairDestinationRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  repairDestination(argument: _commitbridge_v1_RepairDestinationRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  repairDestination(argument: _commitbridge_v1_RepairDestinationRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  repairDestination(argument: _commitbridge_v1_RepairDestinationRequest, callback: grpc.requestCallback<_commitbridge_v1_RepairDestinationResponse__Output>): grpc.ClientUnaryCall;
  
  SetupJob(argument: _commitbridge_v1_SetupJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  SetupJob(argument: _commitbridge_v1_SetupJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  SetupJob(argument: _commitbridge_v1_SetupJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  SetupJob(argument: _commitbridge_v1_SetupJobRequest, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  setupJob(argument: _commitbridge_v1_SetupJobRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  setupJob(argument: _commitbridge_v1_SetupJobRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  setupJob(argument: _commitbridge_v1_SetupJobRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  setupJob(argument: _commitbridge_v1_SetupJobRequest, callback: grpc.requestCallback<_commitbridge_v1_SetupJobResponse__Output>): grpc.ClientUnaryCall;
  
  SetupTask(argument: _commitbridge_v1_SetupTaskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  SetupTask(argument: _commitbridge_v1_SetupTaskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  SetupTask(argument: _commitbridge_v1_SetupTaskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  SetupTask(argument: _commitbridge_v1_SetupTaskRequest, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  setupTask(argument: _commitbridge_v1_SetupTaskRequest, metadata: grpc.Metadata, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  setupTask(argument: _commitbridge_v1_SetupTaskRequest, metadata: grpc.Metadata, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  setupTask(argument: _commitbridge_v1_SetupTaskRequest, options: grpc.CallOptions, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  setupTask(argument: _commitbridge_v1_SetupTaskRequest, callback: grpc.requestCallback<_commitbridge_v1_SetupTaskResponse__Output>): grpc.ClientUnaryCall;
  
}

export interface JobServiceHandlers extends grpc.UntypedServiceImplementation {
  AbortJob: grpc.handleUnaryCall<_commitbridge_v1_AbortJobRequest__Output, _commitbridge_v1_AbortJobResponse>;
  
  AbortTask: grpc.handleUnaryCall<_commitbridge_v1_AbortTaskRequest__Output, _commitbridge_v1_AbortTaskResponse>;
  
  AddRemovals: grpc.handleUnaryCall<_commitbridge_v1_AddRemovalsRequest__Output, _commitbridge_v1_AddRemovalsResponse>;
  
  CheckCommit: grpc.handleClientStreamingCall<_commitbridge_v1_CheckCommitRequest__Output, _commitbridge_v1_CheckCommitResponse>;
  
  CommitJob: grpc.handleUnaryCall<_commitbridge_v1_CommitJobRequest__Output, _commitbridge_v1_CommitJobResponse>;
  
  CommitJobWithPendingsets: grpc.handleClientStreamingCall<_commitbridge_v1_CommitJobWithPendingsetsRequest__Output, _commitbridge_v1_CommitJobWithPendingsetsResponse>;
  
  CommitJobWithReads: grpc.handleClientStreamingCall<_commitbridge_v1_CommitJobWithReadsRequest__Output, _commitbridge_v1_CommitJobWithReadsResponse>;
  
  CommitTask: grpc.handleClientStreamingCall<_commitbridge_v1_CommitTaskRequest__Output, _commitbridge_v1_CommitTaskResponse>;
  
  DescribeDeletions: grpc.handleUnaryCall<_commitbridge_v1_DescribeDeletionsRequest__Output, _commitbridge_v1_DescribeDeletionsResponse>;
  
  FindOmittedTasks: grpc.handleUnaryCall<_commitbridge_v1_FindOmittedTasksRequest__Output, _commitbridge_v1_FindOmittedTasksResponse>;
  
  GetCommitStatus: grpc.handleUnaryCall<_commitbridge_v1_GetCommitStatusRequest__Output, _commitbridge_v1_GetCommitStatusResponse>;
  
  IsCommitJobRepeatable: grpc.handleUnaryCall<_commitbridge_v1_IsCommitJobRepeatableRequest__Output, _commitbridge_v1_IsCommitJobRepeatableResponse>;
  
  IsRecoverySupported: grpc.handleUnaryCall<_commitbridge_v1_IsRecoverySupportedRequest__Output, _commitbridge_v1_IsRecoverySupportedResponse>;
  
  ListCommittedFiles: grpc.handleServerStreamingCall<_commitbridge_v1_ListCommittedFilesRequest__Output, _commitbridge_v1_ListCommittedFilesResponse>;
  
  ListFiles: grpc.handleUnaryCall<_commitbridge_v1_ListFilesRequest__Output, _commitbridge_v1_ListFilesResponse>;
  
  NeedsTaskCommit: grpc.handleUnaryCall<_commitbridge_v1_NeedsTaskCommitRequest__Output, _commitbridge_v1_NeedsTaskCommitResponse>;
  
  RecoverTask: grpc.handleUnaryCall<_commitbridge_v1_RecoverTaskRequest__Output, _commitbridge_v1_RecoverTaskResponse>;
  
  RepairDestination: grpc.handleUnaryCall<_commitbridge_v1_RepairDestinationRequest__Output, _commitbridge_v1_RepairDestinationResponse>;
  
  SetupJob: grpc.handleUnaryCall<_commitbridge_v1_SetupJobRequest__Output, _commitbridge_v1_SetupJobResponse>;
  
  SetupTask: grpc.handleUnaryCall<_commitbridge_v1_SetupTaskRequest__Output, _commitbridge_v1_SetupTaskResponse>;
  
}

export interface JobServiceDefinition extends grpc.ServiceDefinition {
  AbortJob: MethodDefinition<_commitbridge_v1_AbortJobRequest, _commitbridge_v1_AbortJobResponse, _commitbridge_v1_AbortJobRequest__Output, _commitbridge_v1_AbortJobResponse__Output>
  AbortTask: MethodDefinition<_commitbridge_v1_AbortTaskRequest, _commitbridge_v1_AbortTaskResponse, _commitbridge_v1_AbortTaskRequest__Output, _commitbridge_v1_AbortTaskResponse__Output>
  AddRemovals: MethodDefinition<_commitbridge_v1_AddRemovalsRequest, _commitbridge_v1_AddRemovalsResponse, _commitbridge_v1_AddRemovalsRequest__Output, _commitbridge_v1_AddRemovalsResponse__Output>
  CheckCommit: MethodDefinition<_commitbridge_v1_CheckCommitRequest, _commitbridge_v1_CheckCommitResponse, _commitbridge_v1_CheckCommitRequest__Output, _commitbridge_v1_CheckCommitResponse__Output>
  CommitJob: MethodDefinition<_commitbridge_v1_CommitJobRequest, _commitbridge_v1_CommitJobResponse, _commitbridge_v1_CommitJobRequest__Output, _commitbridge_v1_CommitJobResponse__Output>
  CommitJobWithPendingsets: MethodDefinition<_commitbridge_v1_CommitJobWithPendingsetsRequest, _commitbridge_v1_CommitJobWithPendingsetsResponse, _commitbridge_v1_CommitJobWithPendingsetsRequest__Output, _commitbridge_v1_CommitJobWithPendingsetsResponse__Output>
  CommitJobWithReads: MethodDefinition<_commitbridge_v1_CommitJobWithReadsRequest, _commitbridge_v1_CommitJobWithReadsResponse, _commitbridge_v1_CommitJobWithReadsRequest__Output, _commitbridge_v1_CommitJobWithReadsResponse__Output>
  CommitTask: MethodDefinition<_commitbridge_v1_CommitTaskRequest, _commitbridge_v1_CommitTaskResponse, _commitbridge_v1_CommitTaskRequest__Output, _commitbridge_v1_CommitTaskResponse__Output>
  DescribeDeletions: MethodDefinition<_commitbridge_v1_DescribeDeletionsRequest, _commitbridge_v1_DescribeDeletionsResponse, _commitbridge_v1_DescribeDeletionsRequest__Output, _commitbridge_v1_DescribeDeletionsResponse__Output>
  FindOmittedTasks: MethodDefinition<_commitbridge_v1_FindOmittedTasksRequest, _commitbridge_v1_FindOmittedTasksResponse, _commitbridge_v1_FindOmittedTasksRequest__Output, _commitbridge_v1_FindOmittedTasksResponse__Output>
  GetCommitStatus: MethodDefinition<_commitbridge_v1_GetCommitStatusRequest, _commitbridge_v1_GetCommitStatusResponse, _commitbridge_v1_GetCommitStatusRequest__Output, _commitbridge_v1_GetCommitStatusResponse__Output>
  IsCommitJobRepeatable: MethodDefinition<_commitbridge_v1_IsCommitJobRepeatableRequest, _commitbridge_v1_IsCommitJobRepeatableResponse, _commitbridge_v1_IsCommitJobRepeatableRequest__Output, _commitbridge_v1_IsCommitJobRepeatableResponse__Output>
  IsRecoverySupported: MethodDefinition<_commitbridge_v1_IsRecoverySupportedRequest, _commitbridge_v1_IsRecoverySupportedResponse, _commitbridge_v1_IsRecoverySupportedRequest__Output, _commitbridge_v1_IsRecoverySupportedResponse__Output>
  ListCommittedFiles: MethodDefinition<_commitbridge_v1_ListCommittedFilesRequest, _commitbridge_v1_ListCommittedFilesResponse, _commitbridge_v1_ListCommittedFilesRequest__Output, _commitbridge_v1_ListCommittedFilesResponse__Output>
  ListFiles: MethodDefinition<_commitbridge_v1_ListFilesRequest, _commitbridge_v1_ListFilesResponse, _commitbridge_v1_ListFilesRequest__Output, _commitbridge_v1_ListFilesResponse__Output>
  NeedsTaskCommit: MethodDefinition<_commitbridge_v1_NeedsTaskCommitRequest, _commitbridge_v1_NeedsTaskCommitResponse, _commitbridge_v1_NeedsTaskCommitRequest__Output, _commitbridge_v1_NeedsTaskCommitResponse__Output>
  RecoverTask: MethodDefinition<_commitbridge_v1_RecoverTaskRequest, _commitbridge_v1_RecoverTaskResponse, _commitbridge_v1_RecoverTaskRequest__Output, _commitbridge_v1_RecoverTaskResponse__Output>
  RepairDestination: MethodDefinition<_commitbridge_v1_RepairDestinationRequest, _commitbridge_v1_RepairDestinationResponse, _commitbridge_v1_RepairDestinationRequest__Output, _commitbridge_v1_RepairDestinationResponse__Output>
  SetupJob: MethodDefinition<_commitbridge_v1_SetupJobRequest, _commitbridge_v1_SetupJobResponse, _commitbridge_v1_SetupJobRequest__Output, _commitbridge_v1_SetupJobResponse__Output>
  SetupTask: MethodDefinition<_commitbridge_v1_SetupTaskRequest, _commitbridge_v1_SetupTaskResponse, _commitbridge_v1_SetupTaskRequest__Output, _commitbridge_v1_SetupTaskResponse__Output>
}
