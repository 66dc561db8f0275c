import { isWithin, parseUri } from '../../core/uri.js';
import type { DirectoriesContext } from './context.js';
import { partsCreateDirectories } from './real-directories.js';

/** Whether another program would break a running job for this destination by deleting these directories. */
export async function deletionHarmsJob(
  ctx: DirectoriesContext,
  destination: string,
  directories: readonly string[],
  principal: string,
): Promise<boolean> {
  if (directories.length === 0) return false;
  const uri = parseUri(destination, 'destination');
  const root = ctx.roots.resolve(uri, principal);
  const deleted = directories.map((directory) => parseUri(directory, 'deleted_directories'));
  const staging = { scheme: root.uri.scheme, ...root.staging };
  if (deleted.some((directory) => isWithin(directory, staging))) return true;
  const hasFiles = deleted.some((directory) => isWithin(directory, uri) || isWithin(uri, directory));
  return hasFiles && partsCreateDirectories(ctx, uri);
}
