import { brokenSink, logOfSink, logThatMayList } from '../../core/destination/stream-sinks.js';
import { replacementOf } from '../../core/job/replacement.js';
import type { DeletionList } from '../../core/records/plan.js';
import { formatUri, parentKey, parseUri, prefixOf, type StoreUri } from '../../core/uri.js';
import type { Job } from '../records/job.js';
import { eachLimit } from '../support/map-limit.js';
import { ignoring } from '../support/store-errors.js';
import type { DecisionContext } from './context.js';
import type { Overwritten } from './overwrites.js';

/**
 * Refuses a commit that changes the files of a streaming sink, but keeps the sink's log.
 *
 * @throws CommitterError DESTINATION_EXISTS
 */
export async function refuseBrokenSinks(
  ctx: DecisionContext,
  job: Job,
  deletions: DeletionList,
  overwritten: Overwritten,
): Promise<void> {
  const logs = new Map<string, { readonly log: StoreUri; readonly file: StoreUri }>();
  const deletedLogs = new Set<string>();
  // This saves the request for an overwrite of the whole table, which deletes any log.
  const { destination, record } = job;
  const { action, extent } = replacementOf(record);
  if (action === 'delete' && extent === 'destination') deletedLogs.add(formatUri(logOfSink(destination)));
  const note = (file: StoreUri): void => {
    const log = logThatMayList(file);
    if (log !== undefined) logs.set(formatUri(log), { log, file });
    else if (file.key.includes('_spark_metadata/'))
      deletedLogs.add(formatUri({ ...file, key: parentKey(file.key) }));
  };
  for (const deletion of deletions) note(deletion);
  for (const uri of overwritten.keys()) note(parseUri(uri, 'uri'));
  await eachLimit(logs, ctx.options.recordConcurrency, async ([name, { log, file }]) => {
    if (deletedLogs.has(name) || !ctx.roots.mayUse(log, record.principal)) return;
    const listing = ctx.roots.storeOf(log).list(log.bucket, prefixOf(log), {});
    // A writer may be allowed to list only its own partition.
    const page = await listing.catch(ignoring('access-denied'));
    if (page?.objects.some(({ sizeBytes }) => sizeBytes > 0) === true) throw brokenSink(file, log);
  });
}
