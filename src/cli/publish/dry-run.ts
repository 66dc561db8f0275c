import { statSync } from 'node:fs';
import type { JobOptions } from '../../client/api.js';
import type { Connection } from '../../client/connection.js';
import { emitWarnings } from '../../client/errors.js';
import { replacedDirectories, setupOf } from '../../client/job-options.js';
import { existingData } from '../../client/job.js';
import { Partitions } from '../../core/destination/partitions.js';
import { formatUri } from '../../core/uri.js';
import { sourceFiles, type Source } from './source.js';

export type Change =
  | { readonly action: 'upload'; readonly path: string; readonly bytes: number }
  | { readonly action: 'delete'; readonly path: string };

/**
 * Yields what a job would upload and delete now. It sets up no job, because that would remove the old
 * `_SUCCESS`.
 */
export async function* plannedChanges(
  connection: Connection,
  source: Source,
  options: JobOptions,
): AsyncGenerator<Change> {
  const { conflictMode, conflictScope } = setupOf(options).options;
  const partitions = new Partitions('');
  for (const { path, size } of sourceFiles(source)) {
    partitions.add(path);
    yield { action: 'upload', path, bytes: size };
  }
  const destination = formatUri(source.destination);
  const named = { outermost: () => replacedDirectories(options).map((key) => ({ key, isShallow: false })) };
  const only = conflictScope === 'partitions' ? partitions : conflictScope === 'named' ? named : undefined;
  for await (const path of connection.dataFiles?.(destination, only) ?? []) {
    // An append deletes nothing. The listing has shown that the bucket exists and accepts the credentials.
    if (conflictMode === 'append') return;
    if (conflictMode === 'fail') throw existingData(destination, path);
    if ((source.fileName ?? path) !== path || !isFile(`${source.directory}/${path}`))
      yield { action: 'delete', path };
  }
}

/** Throws what a dry run would throw. Only the commit decides, but this earlier check saves the upload. */
export async function checkChanges(
  connection: Connection,
  source: Source,
  options: JobOptions,
): Promise<void> {
  const changes = plannedChanges(connection, source, options);
  while ((await changes.next()).done !== true);
}

/** Throws if the commit would refuse the names of the source's files, and otherwise emits its warnings. */
export async function checkNames(connection: Connection, source: Source, options: JobOptions): Promise<void> {
  function* paths(): Generator<string> {
    for (const { path } of sourceFiles(source)) yield path;
  }
  const destination = formatUri(source.destination);
  emitWarnings((await connection.previewCommit?.(destination, setupOf(options).options, paths())) ?? []);
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
