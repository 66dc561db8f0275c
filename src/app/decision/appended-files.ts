import { uriIn } from '../../core/history/changes.js';
import { appendsOnly, notAppended, type ReadComparison } from '../../core/job/read-files.js';
import { printable } from '../../core/text/printable.js';
import { formatUri } from '../../core/uri.js';
import { listHistory, readHistory } from '../history/read-history.js';
import type { Job } from '../records/job.js';
import type { DecisionContext } from './context.js';

/** A file is dated before its job's decision, unless it is inline, and a repair may write that one late. */
const maxDelayMs = 3_600_000;

/**
 * A job whose read files are gone cannot tell who has deleted them. If another rewrite has, the new files
 * have the job's own rows, and keeping both would double them. The history does not know the files of other
 * programs. Those stay, because doubled rows can be removed, and lost ones cannot be restored.
 *
 * @returns the warning for the kept files.
 * @throws CommitterError STALE_READ if a kept file may be from a rewrite.
 */
export async function requireAppended(
  ctx: DecisionContext,
  { destination }: Job,
  { presumedAppended: kept, reads }: ReadComparison,
): Promise<string[]> {
  const open = new Map(kept.map((file) => [formatUri(file), file]));
  if (open.size === 0) return [];
  const oldestMs = kept.reduce((oldest, file) => Math.min(oldest, file.lastModifiedMs ?? 0), Infinity);
  for await (const entry of listHistory(ctx, destination)) {
    if (open.size === 0 || entry.decidedMs < oldestMs - maxDelayMs) break;
    const record = await readHistory(entry, destination);
    if (record?.job.result !== 'committed') continue;
    for (const { change, path } of record.files()) {
      const file = open.get(uriIn(record.job, path));
      if (file === undefined) continue;
      if (change !== 'added' || !appendsOnly(record.job)) throw notAppended(file);
      open.delete(formatUri(file));
    }
  }
  const [unknown] = open.values();
  if (unknown !== undefined && reads.onlyCopy === 'perhaps') throw notAppended(unknown);
  const doubt =
    unknown === undefined
      ? ''
      : ` Another program has written ${printable(formatUri(unknown))}. If that program has rewritten the table, the table now has those rows twice.`;
  return [
    `Files that the job has read in ${formatUri(destination)} are gone, so it may hold the only copy of their rows. It was published, and has kept the files that other jobs have added since (${kept.length}).${doubt}`,
  ];
}
