import { statSync } from 'node:fs';
import type { JobOptions } from '../../client/api.js';
import type { Connection } from '../../client/connection.js';
import { existingData } from '../../client/job.js';
import { formatUri, parentKey } from '../../core/uri.js';
import { isInPartition } from './partitions.js';
import { sourceFiles, type Source } from './source.js';

export type Change =
  | { readonly action: 'upload'; readonly path: string; readonly bytes: number }
  | { readonly action: 'delete'; readonly path: string };

/** Yields what a job would upload and delete now. It sets up no job, because that would remove the old `_SUCCESS`. */
export async function* plannedChanges(
  connection: Connection,
  source: Source,
  { conflictMode, conflictScope }: JobOptions,
): AsyncGenerator<Change> {
  const directories = new Set<string>();
  for (const { path, size } of sourceFiles(source)) {
    directories.add(parentKey(path));
    yield { action: 'upload', path, bytes: size };
  }
  const destination = formatUri(source.destination);
  for await (const path of connection.dataFiles?.(destination) ?? []) {
    // An append deletes nothing. The listing has shown that the bucket exists and accepts the credentials.
    if (conflictMode === 'append') return;
    if (conflictScope === 'partitions' && !isInPartition(directories, path)) continue;
    if (conflictMode === 'fail') throw existingData(destination, path);
    if (!isFile(`${source.directory}/${path}`)) yield { action: 'delete', path };
  }
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
