import { partitionsAmong, type Partition } from '../../core/destination/partition-values.js';
import { uriIn } from '../../core/history/changes.js';
import { dataDirectories } from '../../core/job/key-use.js';
import { listsAllDirectories } from '../../core/job/own-deletions.js';
import type { Change } from '../../core/records/change-record.js';
import { ignoreUnreadable } from '../../core/records/codec.js';
import type { JobOptions } from '../../core/records/job-record.js';
import { parseUri } from '../../core/uri.js';
import { findInHistory } from '../history/read-history.js';
import type { JobRef } from '../records/job-directory.js';
import { readReceipt, type Target } from '../reruns/receipts.js';
import { ignoring } from '../support/store-errors.js';
import type { JobContext } from './context.js';

export interface Partitioned {
  readonly publishedPartitions?: { readonly partitions: Partition[] };
}

/** Together with the published paths, this fits in a response of 32 MiB. */
const maxLength = 4 * 1024 * 1024;

function reportOf({ destination }: Target, directories: Iterable<string>): Partitioned {
  const partitions = partitionsAmong(destination, directories);
  return JSON.stringify(partitions).length > maxLength ? {} : { publishedPartitions: { partitions } };
}

/** The partitions that get data from these files. */
export function partitionsOfFiles(target: Target, added: Iterable<Change>): Partitioned {
  return reportOf(target, dataDirectories(target.destination, added));
}

/**
 * The partitions of a job that another call has published. They are left out after an error, which must not
 * make that job look failed.
 */
export function partitionsOfJob(
  ctx: JobContext,
  target: Target,
  token: string,
  key: string | undefined,
): Promise<Partitioned> {
  const read = async (): Promise<Partitioned> => {
    const receipt = key === undefined ? undefined : await readReceipt(ctx, target, key);
    if (receipt?.token === token && listsAllDirectories(receipt))
      return reportOf(target, receipt.directories ?? []);
    const record = await findInHistory(ctx, target.destination, token);
    if (record === undefined) return {};
    const added = function* (): Generator<Change> {
      for (const file of record.files())
        if ('size' in file) yield { add: uriIn(record.job, file.path), size: file.size };
    };
    return partitionsOfFiles(target, added());
  };
  return read()
    .catch(ignoring())
    .catch(ignoreUnreadable)
    .then((found) => found ?? {});
}

interface Setup {
  readonly job: JobRef;
  readonly options: JobOptions;
  readonly listPartitions?: boolean | undefined;
}

/** Adds the partitions of the first run to the answer of a repeated run's SetupJob, if it asks for them. */
export async function withFirstPartitions<Answer extends { readonly committedBy?: string }>(
  ctx: JobContext,
  { job, options, listPartitions }: Setup,
  answer: Answer,
): Promise<Answer & Partitioned> {
  if (listPartitions !== true || answer.committedBy === undefined) return answer;
  const destination = parseUri(job.destination, 'destination');
  const target = { root: ctx.roots.requireRoot(destination), destination };
  return { ...answer, ...(await partitionsOfJob(ctx, target, answer.committedBy, options.idempotencyKey)) };
}
