import type { AppContext } from '../app/app.js';
import { CommitterError } from '../core/errors.js';
import { abortJob } from '../app/job/abort-job.js';
import { addRemovals, describeDeletions } from '../app/job/removals.js';
import { findOmittedTasks } from '../app/job/find-omitted-tasks.js';
import { listFiles } from '../app/job/list-files.js';
import { listCommittedFiles } from '../app/reads/list-committed-files.js';
import { abortTask } from '../app/task/abort-task.js';
import { commitJob } from '../app/job/commit-job.js';
import { getCommitStatus } from '../app/job/commit-status.js';
import { TaskCommit } from '../app/task/commit-task.js';
import { needsTaskCommit } from '../app/task/needs-task-commit.js';
import { recoverTask } from '../app/task/recover-task.js';
import { repairDestination } from '../app/job/repair-destination.js';
import { withFirstPartitions } from '../app/job/published-partitions.js';
import { setupJob } from '../app/job/setup-job.js';
import { setupTask } from '../app/task/setup-task.js';
import { canRecoverSkippedTasks } from '../app/task/skipped-tasks.js';
import { encodeAlgorithm } from './checksums.js';
import { receiveCheck, receivePendingsets, receiveWithReads } from './commit-streams.js';
import type { CommitTaskRequest__Output } from './generated/commitbridge/v1/CommitTaskRequest.js';
import type { JobServiceHandlers } from './generated/commitbridge/v1/JobService.js';
import { cancellationOf, clientStream, serverStream, unary } from './handler.js';
import type { CallContext } from './server/call-context.js';
import * as decode from './decode.js';
import * as encode from './encode.js';

export function jobService(ctx: AppContext): JobServiceHandlers {
  return {
    SetupJob: unary(ctx, (request, { principal }, call) => {
      // grpc-js also marks a call as cancelled once it has been answered.
      let isAnswered = false;
      const { job, setupId, options, description, protocolVersion, mayGroupRecords } = request;
      const input = {
        job: decode.jobRef(job),
        setupId,
        options: decode.jobOptions(options),
        description: decode.shortText(description, 'description'),
        protocolVersion,
        mayGroupRecords,
        allowWideOverwrite: request.allowWideOverwrite,
        replacesBlindly: request.replacesBlindly,
        listPartitions: request.listPartitions,
        readAge: decode.readAge(request.readAge),
        writeName: request.writeName === '' ? undefined : decode.shortText(request.writeName, 'write_name'),
        ownDeletions: request.ownDeletions.map((deletion) => ({
          directory: deletion.directory,
          ageMillis: decode.wholeNumber(deletion.ageMillis),
          byOtherSession: deletion.byOtherSession,
        })),
        overlapGuard: request.refuseOverlappingRuns
          ? { destinationWasAbsent: request.destinationWasAbsent }
          : undefined,
        skippedTaskPrefix: request.skippedTaskPrefix === '' ? undefined : request.skippedTaskPrefix,
        // The last quarter of the caller's time is for the setup itself.
        patienceMs: 0.75 * (Number(call.getDeadline()) - ctx.clock.nowMs()),
        isCancelled: () => call.cancelled && !isAnswered,
      };
      return setupJob(ctx, input, principal)
        .then((answer) => withFirstPartitions(ctx, input, answer))
        .finally(() => (isAnswered = true));
    }),

    SetupTask: unary(ctx, async ({ job, attempt }, { principal }) => {
      const input = { job: decode.jobRef(job), attempt: decode.attemptRef(attempt) };
      const setup = await setupTask(ctx, input, principal);
      return { ...setup, partChecksum: encodeAlgorithm(setup.partChecksum) };
    }),

    NeedsTaskCommit: unary(ctx, async ({ job, attempt, mayDeferRecord }, { principal }) => {
      const input = { job: decode.jobRef(job), attempt: decode.attemptRef(attempt), mayDeferRecord };
      return { needsTaskCommit: await needsTaskCommit(ctx, input, principal) };
    }),

    CommitTask: clientStream(ctx, (messages, context) => receiveCommit(ctx, messages, context)),

    AbortTask: unary(ctx, async ({ job, attempt, files }, { principal }) => {
      const input = {
        job: decode.jobRef(job),
        attempt: decode.attemptRef(attempt),
        files: files.map(decode.fileRef),
      };
      await abortTask(ctx, input, principal);
      return {};
    }),

    CommitJob: unary(ctx, (request, { principal }, call) => {
      const { job, exactWinners, readAge, listPaths, hasNoRows } = request;
      const winners = exactWinners === null ? undefined : decode.takeAttempts(exactWinners);
      return commitJob(
        ctx,
        {
          job: decode.jobRef(job),
          exactWinners: winners,
          readAge: decode.readAge(readAge),
          listPaths,
          hasNoRows,
          origin: decode.origin(request.origin),
        },
        principal,
        cancellationOf(call),
      );
    }),

    CommitJobWithPendingsets: clientStream(ctx, (messages, context, call) =>
      receivePendingsets(ctx, messages, context, cancellationOf(call)),
    ),

    CommitJobWithReads: clientStream(ctx, async (messages, context, call) => ({
      commit: await receiveWithReads(ctx, messages, context, cancellationOf(call)),
    })),

    CheckCommit: clientStream(ctx, async (messages, context) => ({
      directories: await receiveCheck(ctx, messages, context),
    })),

    GetCommitStatus: unary(ctx, async ({ job }, { principal }) => {
      const { progress, ...status } = await getCommitStatus(ctx, decode.jobRef(job), principal);
      return { ...status, ...(progress && { progress: encode.commitProgress(progress) }) };
    }),

    AbortJob: unary(ctx, ({ job, scope, reason, onlyIfUndecided, partialIsPublished }, { principal }) => {
      const input = {
        job: decode.jobRef(job),
        scope: decode.abortScope(scope),
        reason: decode.shortText(reason, 'reason'),
        onlyIfUndecided,
        partialIsPublished: partialIsPublished ?? false,
      };
      return abortJob(ctx, input, principal);
    }),

    IsCommitJobRepeatable: unary(ctx, ({ job }, { principal }) => {
      ctx.jobs.address(decode.jobRef(job), principal);
      return { repeatable: true };
    }),

    IsRecoverySupported: unary(ctx, async ({ job, skipsTasks }, { principal }) => {
      const ref = decode.jobRef(job);
      ctx.jobs.address(ref, principal);
      const recoversSkippedTasks = skipsTasks && (await canRecoverSkippedTasks(ctx, ref, principal));
      return { supported: true, recoversSkippedTasks };
    }),

    RecoverTask: unary(ctx, async ({ job, attempt, succeeded }, { principal }) => {
      const input = { job: decode.jobRef(job), attempt: decode.attemptRef(attempt), succeeded };
      await recoverTask(ctx, input, principal);
      return {};
    }),

    ListFiles: unary(ctx, async (request, { principal }) => {
      const page = await listFiles(ctx, { ...request, job: decode.jobRef(request.job) }, principal);
      return { ...page, files: page.files.map(encode.listedFile) };
    }),

    ListCommittedFiles: serverStream(ctx, async (request, { principal }, cancelled) =>
      encode.committedFiles(await listCommittedFiles(ctx, request, principal, cancelled)),
    ),

    RepairDestination: unary(ctx, async ({ job }, { principal }, call) => {
      await repairDestination(ctx, decode.jobRef(job), principal, () => call.cancelled);
      return {};
    }),

    AddRemovals: unary(ctx, async ({ job, files, directories, filesMustExist }, { principal }) => {
      const removals = { files, directories, ...(filesMustExist && { filesMustExist }) };
      await addRemovals(ctx, { job: decode.jobRef(job), removals }, principal);
      return {};
    }),

    DescribeDeletions: unary(ctx, async ({ job }, { principal }) => {
      const { options, removals } = await describeDeletions(ctx, decode.jobRef(job), principal);
      return {
        conflictMode: encode.conflictModes[options.conflictMode],
        conflictScope: encode.conflictScopes[options.conflictScope],
        files: [...removals.files],
        directories: [...removals.directories],
        replacePartitions: [...(options.replacePartitions ?? [])],
      };
    }),

    FindOmittedTasks: unary(ctx, async ({ job, knownTasks }, { principal }) => ({
      tasks: await findOmittedTasks(ctx, { job: decode.jobRef(job), knownTasks }, principal),
    })),
  };
}

async function receiveCommit(
  ctx: AppContext,
  messages: AsyncIterable<CommitTaskRequest__Output>,
  { principal }: CallContext,
): Promise<{ files: number; bytes: number; pendingset?: Buffer }> {
  let commit: TaskCommit | undefined;
  for await (const { header, files } of messages) {
    if (commit === undefined) {
      if (header === null || header === undefined) {
        throw new CommitterError('INVALID_FIELD', 'the first message of CommitTask must be its header');
      }
      const input = {
        job: decode.jobRef(header.job),
        attempt: decode.attemptRef(header.attempt),
        fileCount: decode.wholeNumber(header.fileCount),
        winnersAreNamed: header.winnersAreNamed,
      };
      commit = await TaskCommit.begin(ctx, input, principal);
    } else {
      if (files === null || files === undefined) {
        throw new CommitterError(
          'INVALID_FIELD',
          'every CommitTask message after the header must contain files',
        );
      }
      commit.add(files.files.map(decode.closedFile));
    }
  }
  if (commit === undefined)
    throw new CommitterError('INVALID_FIELD', 'the CommitTask stream ended without any message');
  const { pendingset, ...result } = await commit.commit();
  return pendingset === undefined ? result : { ...result, pendingset: Buffer.from(pendingset) };
}
