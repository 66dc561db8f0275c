import type { Config } from '../../config/config.js';
import type { RecentErrors } from '../../observability/recent-errors.js';
import type { PageServer } from '../../page/page-server.js';
import type { Logger } from '../../ports/logger.js';
import { bindError } from '../../rpc/server/bind.js';
import type { RunningServer } from '../../rpc/server/server.js';
import type { App } from '../app.js';

export interface StartPageDeps {
  readonly config: Config;
  /** Whether the root comes from the command's argument. */
  readonly isDerived: boolean;
  readonly version: string;
  readonly app: App;
  readonly server: RunningServer;
  /** `undefined` if the status page is disabled. */
  readonly errors: RecentErrors | undefined;
  readonly logger: Logger;
}

/** Starts the status page if it is configured. Throws a `StartError` if it cannot listen on its address. */
export async function startPage(deps: StartPageDeps): Promise<PageServer | undefined> {
  const { config, isDerived, version, app, server, errors, logger } = deps;
  const { page } = config;
  if (page === undefined || errors === undefined) return undefined;
  // Import lazily, so that a daemon without a status page does not load this code.
  const { startPageServer } = await import('../../page/page-server.js');
  const running = await startPageServer({
    config: page,
    version,
    identity: server.identity,
    isServing: () => server.isServing,
    watch: app.watch,
    clock: app.clock,
    errors,
    logger,
    engine: app.engine,
    hasOwnRoots:
      !isDerived && config.commandOptions?.some((each) => /^(?:--config$|roots=)/.test(each)) === true,
    commandOptions: config.commandOptions,
  }).catch((error: unknown) => {
    throw bindError(error, page.listen, 'page.listen');
  });
  logger.info('page listening', { url: running.url });
  return running;
}
