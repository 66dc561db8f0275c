import type { Connection } from './client/connection.js';
import { connectToEngine } from './client/engine-connection.js';
import { messageOf } from './client/errors.js';
import type { Environment } from './config/credentials.js';
import type { StoreKeys } from './config/destination/cloud-stores.js';
import { deriveKeys } from './config/destination/derive.js';
import { parseDestination } from './config/destination/destination.js';
import { loadConfig } from './config/load.js';
import { envPrefix } from './config/sources.js';
import type { LogFields, Logger } from './ports/logger.js';
import { noMetrics } from './ports/metrics.js';
import { buildApp } from './wiring.js';

/** Starts the engine for a library job that has no daemon. @throws ConfigError */
export async function startEngine(
  destination: string,
  store: StoreKeys,
  variables: Environment,
): Promise<Connection> {
  // These variables configure daemons and commands. A program's jobs must not depend on them.
  const env = Object.fromEntries(Object.entries(variables).filter(([name]) => !name.startsWith(envPrefix)));
  const endpoint = typeof store['endpoint'] === 'string' ? store['endpoint'] : undefined;
  const { config } = loadConfig({
    env,
    derive: () => deriveKeys(parseDestination(destination, env), env, { endpoint }),
    flags: [
      {
        path: 'stores.main',
        value: JSON.stringify({ ...store, endpoint: undefined }),
        origin: 'option store',
      },
    ],
  });
  return connectToEngine(await buildApp({ config, logger, metrics: noMetrics, driverPid: process.pid }));
}

function ignore(): void {
  // A library keeps no log.
}

/** Node's warnings can be handled or silenced by the program. */
function warn(message: string, fields: LogFields = {}): void {
  const detail = JSON.stringify(fields, (_name, value: unknown) =>
    value instanceof Error ? messageOf(value) : value,
  );
  process.emitWarning(message, { type: 'CommitbridgeWarning', detail });
}

const logger: Logger = { debug: ignore, info: ignore, warn, error: warn };
