import { mapLimit } from '../../src/app/support/map-limit.js';
import type { DaemonClient } from '../../test/support/memory-daemon/client.js';
import type * as wire from '../../test/support/memory-daemon/wire.js';

const tasksAtOnce = 32;

export interface JobShape {
  readonly token: string;
  readonly destination: string;
  /** The subdirectory of the destination that gets the files. */
  readonly partition?: string;
  readonly files: number;
  readonly tasks: number;
  /** How many files one OpenFile call opens. The default is 1. */
  readonly filesPerCall?: number;
  readonly options?: wire.JobOptions;
  /** If set, the driver holds the task records, and `prepareJob` appends them to this array. */
  readonly pendingsets?: Buffer[] | undefined;
}

/**
 * Sets up a job and commits all of its tasks, so that it is ready for commitJob. It uploads no parts, because the sink
 * does not check them.
 */
export async function prepareJob(client: DaemonClient, shape: JobShape): Promise<wire.JobRef> {
  const { token, destination, files, tasks, pendingsets, options = {}, filesPerCall = 1 } = shape;
  const job: wire.JobRef = { tokens: [token], jobAttempt: 0, destination };
  await client.setupJob({
    job,
    setupId: token,
    options,
    protocolVersion: 1,
    mayGroupRecords: pendingsets !== undefined,
  });
  const directory = shape.partition === undefined ? destination : `${destination}/${shape.partition}`;
  const numbers = Array.from({ length: tasks }, (_, task) => task);
  await mapLimit(numbers, tasksAtOnce, async (task) => {
    const count = Math.floor(((task + 1) * files) / tasks) - Math.floor((task * files) / tasks);
    const name = String(task).padStart(6, '0');
    const attempt = { task: `m-${name}`, attemptNumber: 0, attemptId: `attempt_${token}_m_${name}_0` };
    const closed: wire.ClosedFile[] = [];
    const uriOf = (file: number): string => `${directory}/part-${name}-${file}-${token}.snappy.parquet`;
    for (let file = 0; file < count; file += filesPerCall) {
      const length = Math.min(filesPerCall, count - file) - 1;
      const moreUris = Array.from({ length }, (_, index) => uriOf(file + 1 + index));
      const first = await client.openFile({ job, attempt, uri: uriOf(file), moreUris, partsToSign: 0 });
      for (const { file: pending } of [first, ...first.more])
        closed.push({ pending, parts: [{ partNumber: 1, etag: '"e"', sizeBytes: 1 }] });
    }
    const { pendingset } = await client.commitTask({ job, attempt, fileCount: count }, ...batches(closed));
    pendingsets?.push(pendingset);
  });
  return job;
}

/** Splits the files into batches that each fit in a message of 1 MiB. */
function* batches(files: readonly wire.ClosedFile[]): Generator<readonly wire.ClosedFile[]> {
  const batch = 2_000;
  for (let start = 0; start < files.length; start += batch) yield files.slice(start, start + batch);
}
