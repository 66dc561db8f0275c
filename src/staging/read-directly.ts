import type { AppContext } from '../app/context.js';
import { listCommittedFiles, type CommittedFile } from '../app/reads/list-committed-files.js';
import { stagingRoots } from '../app/records/staging-roots.js';
import { toError } from '../app/support/store-errors.js';
import type { Config } from '../config/config.js';
import { formatUri, type StoreUri } from '../core/uri.js';
import type { Logger } from '../ports/logger.js';
import { noMetrics } from '../ports/metrics.js';
import { isStoreError } from '../ports/object-store.js';
import { resolveStagings, type BuildStores } from './resolve-stagings.js';
import { holdsObjects } from './search.js';

/** Lists the committed files of a directory without a daemon, and without writing anything. @throws CommitterError */
export async function readDirectly(
  loaded: Config,
  directory: StoreUri,
  { buildApp, logger }: { readonly buildApp: BuildStores; readonly logger: Logger },
): Promise<Iterable<CommittedFile>> {
  const found = await resolveStagings(loaded, { buildApp, logger, destination: directory, isReadOnly: true });
  // Principals restrict the callers of a daemon. This process has the store's credentials.
  const config = { ...found, roots: found.roots.map((root) => ({ ...root, principals: [] })) };
  const app = await buildApp({ config, logger, metrics: noMetrics, isReadOnly: true });
  const uri = formatUri(directory);
  try {
    const { files } = await listCommittedFiles(app.engine, { directories: [uri] }, 'local');
    if (!(await hasJobState(app.engine, directory))) {
      const why = `No job state was found for ${uri}, so the list may include part of a job. If Commitbridge writes there, get read access to the writers' staging root, or name it (docs/reading.md).`;
      logger.warn('staging root needs attention', { why });
    }
    return files;
  } catch (error) {
    throw isStoreError(error) ? toError(error, uri) : error;
  } finally {
    await app.close();
  }
}

async function hasJobState({ roots }: AppContext, directory: StoreUri): Promise<boolean> {
  const stagings = stagingRoots(roots.all.filter((root) => root === roots.rootOf(directory)));
  const found = stagings.map(({ store, uri, staging }) => holdsObjects(store, { ...uri, ...staging }));
  return (await Promise.all(found)).includes(true);
}
