import { loadConfig } from '../../../src/config/load.js';
import { startServer } from '../../../src/rpc/server/server.js';
import { createServices } from '../../../src/rpc/services.js';
import { countedStatusOf } from '../../../src/rpc/status.js';
import { resolveStagings } from '../../../src/staging/resolve-stagings.js';
import { buildApp } from '../../../src/wiring/build-app.js';
import { silent, unmeasured } from '../silent.js';

/** Environment variables. */
export type Settings = Readonly<Record<string, string>>;

/** Starts a daemon in this process, wired as `serve` wires it. */
export async function startServed(
  env: Settings,
  logger = silent,
): Promise<{ readonly address: string; stop(): Promise<void> }> {
  const loaded = loadConfig({ env: { COMMITBRIDGE_LISTEN: '127.0.0.1:0', ...env } });
  const config = await resolveStagings(loaded.config, { buildApp, logger, mustStart: true });
  const deps = { config, logger, metrics: unmeasured };
  const app = await buildApp(deps);
  const server = await startServer({
    ...deps,
    ...app,
    services: createServices(app.engine),
    statusOf: (error) => countedStatusOf(unmeasured, error),
  });
  return {
    address: server.addresses[0]!,
    async stop() {
      server.close();
      await app.close();
    },
  };
}
