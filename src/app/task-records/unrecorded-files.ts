import { PackedList } from '../../core/collections/packed-list.js';
import { recordsInGroup } from '../../core/layout/staging-layout.js';
import { uriOf, type UploadIdentity } from '../../core/records/attempt-record.js';
import { UploadSet } from '../../core/uploads/abort-rule.js';
import { filesOf, identityOf } from '../records/files-of.js';
import type { Job } from '../records/job.js';
import type { TaskRecordsContext } from './context.js';
import { hasRecordGroups } from './modes.js';
import { readContent, scanRecords } from './scan.js';

/**
 * Returns the URIs of the uploads that only the ledger lists, if the job is undecided and may have deferred
 * records. A task that succeeded but whose record is not stored always has such an upload. So may a task that
 * never finished.
 */
export async function findUnrecordedFiles(ctx: TaskRecordsContext, job: Job): Promise<string[]> {
  if (!hasRecordGroups(job) || (await job.isDecided())) return [];
  const opened = new PackedList<UploadIdentity>();
  const recorded = new UploadSet();
  await scanRecords(ctx, job, async (listed) => {
    const content = await readContent(ctx, job, listed);
    if (content === undefined) return;
    const isRecord = listed.kind !== 'ledgerSegment' || recordsInGroup(listed.key) > 0;
    for (const upload of content.uploads) (isRecord ? recorded : opened).add(identityOf(upload));
    for (const upload of filesOf(content.sets)) recorded.add(upload);
  });
  const uris = new Set<string>();
  for (const upload of opened) if (!recorded.has(upload)) uris.add(uriOf(upload));
  return [...uris].sort();
}
