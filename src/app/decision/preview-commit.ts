import { forbidsOverwrites } from '../../core/records/job-record.js';
import { joinKey } from '../../core/uri.js';
import type { DecisionContext, Writer } from './context.js';
import { OutputKeys } from './output-keys.js';
import { findOverwrites, refuseOverwrites } from './overwrites.js';
import { checkPartitionSpellings } from './partition-spellings.js';
import { refuseUnnamedOutput } from './replaced-partitions.js';

/**
 * Checks the names of a job's files against the table as its commit would, for a dry run. It writes nothing.
 *
 * @param paths are relative to the destination.
 * @returns the commit's warnings.
 */
export async function previewCommit(
  ctx: DecisionContext,
  writer: Writer,
  paths: Iterable<string>,
): Promise<string[]> {
  const { destination, record } = writer;
  const keys = new OutputKeys(ctx.roots);
  for (const path of paths) {
    keys.add({ ...destination, key: joinKey(destination.key, path) });
    await keys.settled();
  }
  await refuseUnnamedOutput(writer, keys);
  const warnings = await checkPartitionSpellings(ctx, writer, keys);
  if (forbidsOverwrites(record.options) || record.options.publishManifest === true)
    refuseOverwrites(writer, [...(await findOverwrites(ctx, keys)).keys()].sort());
  return warnings;
}
