import { expect } from 'vitest';

/** The whole gRPC response of a commit that only added files, without warnings. */
export function commitReply(totals: Totals): object {
  return { ...pendingsetsReply(totals), publishedPaths: null, publishedPartitions: null };
}

/** The same for CommitJobWithPendingsets. */
export function pendingsetsReply({ files, bytes, tasks }: Totals): object {
  const counts = { files: String(files), bytes: String(bytes), tasks: String(tasks) };
  const changes = { added: String(files), replaced: '0', deleted: '0', kept: '0', emptiedPartitions: '0' };
  // Only the call that has published the files knows the times of the report.
  const report: unknown = expect.objectContaining({ mode: expect.any(String) as unknown });
  return { ...counts, changes, warnings: [], alreadyCommitted: false, committedBy: '', report };
}

type Totals = Record<'files' | 'bytes' | 'tasks', number>;
