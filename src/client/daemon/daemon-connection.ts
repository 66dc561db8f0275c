import { protocolVersion } from '../../core/protocol-version.js';
import { LeanTransport } from '../../adapters/http/lean-transport.js';
import { SystemClock } from '../../adapters/system/clock.js';
import { caBundlesOf } from '../../config/stores/ca-variables.js';
import type { Environment } from '../../config/credentials.js';
import type { Wording } from '../../core/text/message.js';
import type { ChecksumAlgorithm } from '../../core/uploads/part-checksum.js';
import { decodeAlgorithm } from '../../rpc/checksums.js';
import type { Daemon, FileChanges } from '../api.js';
import type { Connection, JobAnswer, Limits, Totals } from '../connection.js';
import { failure } from '../errors.js';
import { Channels, longTimeoutMs } from './channels.js';
import { DaemonUpload } from './daemon-upload.js';
import { adminService, commitTaskMessages, jobService, wireJob, wireOptions, wireTask } from './wire.js';

/** Calls a running daemon over gRPC. */
export function connectToDaemon(daemon: Daemon, env: Environment, wording?: Wording): Connection {
  const channels = new Channels(daemon, wording);
  const http = new LeanTransport({ caBundles: caBundlesOf('s3', env) }, new SystemClock());
  let algorithm: ChecksumAlgorithm | undefined;
  return {
    wantsWholeFiles: true,
    limits: (destination) => limitsOf(channels, destination),
    ping: () => channels.call(adminService.GetServerInfo, [{}]),
    async setupJob(job, setup, signal) {
      const request = { ...setup, job: wireJob(job), options: wireOptions(setup.options) };
      try {
        return answerOf(await channels.call(jobService.SetupJob, [request], undefined, signal));
      } catch (error) {
        // The daemon may set the job up although the call was cancelled.
        if (signal?.aborted === true) await this.abortJob(job, 'cancelled during its setup');
        throw error;
      }
    },
    async commitJob(job, winners, listPaths) {
      const request = { job: wireJob(job), exactWinners: { attempts: [...winners] }, listPaths };
      const response = await channels.call(jobService.CommitJob, [request], longTimeoutMs);
      const { changes, publishedPaths } = response;
      return {
        ...totalsOf(response),
        ...answerOf(response),
        ...(changes && { changes: changesOf(changes) }),
        ...(publishedPaths && { publishedPaths }),
      };
    },
    async explainWait(job) {
      return (await channels.call(jobService.GetCommitStatus, [{ job: wireJob(job) }])).explanation;
    },
    async abortJob(job, reason) {
      const request = { job: wireJob(job), reason, partialIsPublished: false };
      return (await channels.call(jobService.AbortJob, [request], longTimeoutMs)).published;
    },
    listFiles: (job, query) => channels.call(jobService.ListFiles, [{ job: wireJob(job), ...query }]),
    async setupTask(task) {
      const { partChecksum, maxInlineBytes } = await channels.call(jobService.SetupTask, [wireTask(task)]);
      algorithm = decodeAlgorithm(partChecksum);
      return { maxInlineBytes: Number(maxInlineBytes) };
    },
    async commitTask(task, files) {
      const timeoutMs = 60_000 + 10 * files.length;
      return totalsOf(await channels.call(jobService.CommitTask, commitTaskMessages(task, files), timeoutMs));
    },
    async abortTask(task, files) {
      await channels.call(jobService.AbortTask, [{ ...wireTask(task), files: [...files] }]);
    },
    openFile: (task, file) => DaemonUpload.open(channels, http, task, file, algorithm),
    async close() {
      channels.close();
      http.close();
    },
  };
}

async function limitsOf(channels: Channels, destination: string): Promise<Limits> {
  const info = await channels.call(adminService.GetServerInfo, [{ destination }]);
  const { version, maxProtocolVersion, limits } = info;
  if (maxProtocolVersion < protocolVersion || limits === null) {
    throw failure(
      'UNSUPPORTED',
      `cannot use the daemon ${version}, because it is older than this package: upgrade the daemons first`,
    );
  }
  return {
    maxParts: limits.maxParts,
    maxInlineBytes: Number(limits.maxInlineBytes),
    maxInlineBytesPerAttempt: Number(limits.maxInlineBytesPerAttempt),
  };
}

function answerOf(response: JobAnswer & { readonly alreadyCommitted: boolean }): JobAnswer {
  return {
    warnings: response.warnings,
    committedBy: response.alreadyCommitted ? response.committedBy : undefined,
    publishedPartitions: response.publishedPartitions,
  };
}

function totalsOf({ files, bytes }: { readonly files: string; readonly bytes: string }): Totals {
  return { files: Number(files), bytes: Number(bytes) };
}

function changesOf({ added, replaced, deleted }: Record<keyof FileChanges, string>): FileChanges {
  return { added: Number(added), replaced: Number(replaced), deleted: Number(deleted) };
}
