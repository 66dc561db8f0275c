import type { Connection } from '../client/connection.js';
import { connectToEngine } from '../client/engine-connection.js';
import { messageOf } from '../client/errors.js';
import type { Environment } from '../config/credentials.js';
import { parseDestination } from '../config/destination/destination.js';
import { libraryConfig, type LibraryOptions } from '../config/destination/library-config.js';
import type { RelativeFile } from '../core/file-list.js';
import type { LogFields, Logger } from '../ports/logger.js';
import { noMetrics } from '../ports/metrics.js';
import { readDirectly } from '../staging/read-directly.js';
import { resolveStagings } from '../staging/resolve-stagings.js';
import { buildApp } from './build-app.js';

/** Starts the engine for a library job that has no daemon. @throws ConfigError */
export async function startEngine(
  destination: string,
  options: LibraryOptions,
  variables: Environment,
): Promise<Connection> {
  const uri = parseDestination(destination, variables);
  const loaded = libraryConfig(uri, options, variables).config;
  const config = await resolveStagings(loaded, { buildApp, logger, destination: uri });
  return connectToEngine(await buildApp({ config, logger, metrics: noMetrics, driverPid: process.pid }));
}

/** Lists the committed files for a program that has no daemon. @throws ConfigError, CommitterError */
export function readInProcess(
  directory: string,
  options: LibraryOptions,
  variables: Environment,
): Promise<Iterable<RelativeFile>> {
  const uri = parseDestination(directory, variables);
  const { config } = libraryConfig(uri, { ...options, isReader: true }, variables);
  return readDirectly(config, uri, { buildApp, logger });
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
