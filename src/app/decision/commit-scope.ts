import { Scope } from '../../core/queue/scope.js';
import { symlinkManifest } from '../../core/records/manifest.js';
import { joinKey, parentKey } from '../../core/uri.js';
import type { Job } from '../records/job.js';
import { directoriesOf } from './conflicts.js';
import type { OutputKeys } from './output-keys.js';

/** The directories that receive the job's files, and those in which it deletes or forbids existing files. */
export async function scopeOf(job: Job, outputs: OutputKeys): Promise<Scope> {
  const { destination, record } = job;
  const scope = new Scope(record.options.conflictMode === 'append' ? [] : await directoriesOf(job, outputs));
  const add = (path: string, isShallow: boolean): void => {
    scope.add({ uri: { ...destination, key: joinKey(destination.key, path) }, isShallow });
  };
  for (const path of record.removals?.directories ?? []) add(path, false);
  for (const path of record.removals?.files ?? []) add(parentKey(path), true);
  for await (const { keys, scheme, bucket } of outputs.blocks()) {
    for (const key of new Set(keys.map(parentKey)))
      scope.add({ uri: { scheme, bucket, key }, isShallow: true });
  }
  // All partitions share the manifests. An overwrite must not delete files that another job is about to list there.
  if (record.options.publishManifest === true) add(parentKey(symlinkManifest.name), true);
  // A job without files still replaces the success marker.
  if ([...scope].length === 0) add('', true);
  return scope;
}
