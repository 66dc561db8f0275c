import { CommitterError } from '../../core/errors.js';
import { commitbridgeIdName } from '../../core/records/attempt-record.js';
import { successMarkerName } from '../../core/records/success-marker.js';
import { isOwnState } from '../../core/destination/work-in-progress.js';
import { prefixOf } from '../../core/uri.js';
import type { ListedObject } from '../../ports/object-store.js';
import type { JobRef } from '../records/job-directory.js';
import { headFile } from '../support/heads.js';
import { parseRelativePath } from '../requests/relative-path.js';
import { allDone } from '../support/map-limit.js';
import type { JobContext } from './context.js';

export interface ListFilesInput {
  readonly job: JobRef;
  readonly path: string;
  readonly recursive: boolean;
  /** 0 selects the maximum. */
  readonly pageSize: number;
  readonly pageToken: string;
}

export interface ListedFile extends Omit<ListedObject, 'key'> {
  /** Relative to the destination. The path of a directory ends with a slash. */
  readonly path: string;
  /** No job published this file. A listing has no metadata, so this is known only for the requested path. */
  readonly foreign: boolean;
}

const maxPageSize = 1_000;

/** Lists one page of what a path in the job's destination holds now. */
export async function listFiles(
  ctx: JobContext,
  { job: ref, path, recursive, pageSize, pageToken }: ListFilesInput,
  principal: string,
): Promise<{ readonly files: ListedFile[]; readonly nextPageToken: string }> {
  if (pageSize < 0) throw new CommitterError('INVALID_FIELD', `page_size must not be negative: ${pageSize}`);
  const job = await ctx.jobs.find(ref, principal);
  const uri = parseRelativePath(ctx.roots, job, path, 'path');
  for (const gate of ctx.gates.of(job)) await gate.beforeReading();
  const store = ctx.roots.storeOf(uri);
  const [file, page] = await allDone(
    path !== '' && pageToken === '' ? headFile(store, uri) : undefined,
    store.list(uri.bucket, prefixOf(uri), {
      maxKeys: pageSize === 0 ? maxPageSize : Math.min(pageSize, maxPageSize),
      ...(recursive ? { directories: true } : { delimiter: '/' }),
      ...(pageToken !== '' && { continuation: pageToken }),
    }),
  );
  const entries: ListedObject[] = [
    ...(file === undefined ? [] : [{ ...file, key: uri.key }]),
    ...page.objects,
    ...page.prefixes.map((key) => ({ key, etag: '', sizeBytes: 0, lastModifiedMs: 0 })),
  ];
  const destination = prefixOf(job.destination);
  // The commit deletes the old marker, so a program that reads or copies every listed file must not get it.
  const oldMarker = path === '' ? successMarkerName : undefined;
  const files = entries
    // A destination may contain a staging root, or the root of another principal.
    .filter(({ key }) => key !== destination && ctx.roots.mayUse({ ...uri, key }, principal))
    .map(({ key, etag, sizeBytes, lastModifiedMs }) => ({
      path: key.slice(destination.length),
      etag,
      sizeBytes,
      lastModifiedMs,
      foreign: key === uri.key && file?.metadata[commitbridgeIdName] === undefined,
    }))
    .filter((entry) => !isOwnState(entry.path) && entry.path !== oldMarker);
  return { files, nextPageToken: page.next ?? '' };
}
