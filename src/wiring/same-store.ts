import type { Daemon } from '../client/api.js';
import { Channels } from '../client/daemon/channels.js';
import { adminService } from '../client/daemon/wire.js';
import { emitWarnings, failure } from '../client/errors.js';
import { retry } from '../client/retry.js';
import type { Environment } from '../config/credentials.js';
import { endpointVariableOf } from '../config/destination/cloud-stores.js';
import { parseDestination, type Destination } from '../config/destination/destination.js';
import { libraryConfig } from '../config/destination/library-config.js';
import type { Logger } from '../ports/logger.js';
import { noMetrics } from '../ports/metrics.js';
import type { Sighting } from '../rpc/generated/commitbridge/v1/Sighting.js';

const patienceMs = 5_000;
const ignore = (): void => undefined;
const logger: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
const proven = new Set<string>();

/**
 * Checks that a shared daemon uses the store that the environment names, if it names one. The daemon writes a
 * new object, and this process looks for it (docs/design/stores.md#the-store-check).
 */
export async function requireSameStore(
  daemon: Daemon,
  directory: string,
  env: Environment,
  { readOnly }: { readonly readOnly: boolean },
): Promise<void> {
  const uri = parseDestination(directory, env, false);
  const variable = endpointVariableOf(uri.scheme, env);
  if (variable === undefined) return;
  const nameOf = (place: string): string => JSON.stringify([daemon.endpoints, env[variable], place]);
  if (proven.has(nameOf(uri.bucket)) || proven.has(nameOf(directory))) return;
  const channels = new Channels(daemon);
  const ask = (report: object) =>
    retry(() => channels.call(adminService.CheckStore, [{ directory, readOnly, ...report }]), { patienceMs });
  try {
    let answer = await ask({});
    while (answer.witnessKey !== '') {
      const { witnessKey } = answer;
      answer = await ask({ witnessKey, sighting: await lookFor(uri, witnessKey, env) });
    }
    const { verdict, explanation, coversBucket } = answer;
    if (verdict === 'STORE_VERDICT_DIFFERENT') {
      throw failure(
        'INVALID_FIELD',
        `${variable} names another store for ${directory} than the daemon at ${daemon.endpoints} uses: ${explanation}. Correct or unset ${variable}, or use another daemon or none`,
      );
    }
    if (verdict === 'STORE_VERDICT_SAME') proven.add(nameOf(coversBucket ? uri.bucket : directory));
    else
      emitWarnings([
        `The daemon at ${daemon.endpoints} may use another store for ${directory} than ${variable} names: ${explanation}`,
      ]);
  } finally {
    channels.close();
  }
}

async function lookFor(uri: Destination, key: string, env: Environment): Promise<Sighting> {
  try {
    const { config } = libraryConfig(uri, { isReader: true }, env);
    // A client of a daemon loads the engine only for this check.
    const { buildApp } = await import('./build-app.js');
    const app = await buildApp({ config, logger, metrics: noMetrics, isReadOnly: true });
    try {
      const head = await app.stores.get('main')?.head({ bucket: uri.bucket, key }, { withinMs: patienceMs });
      return head === undefined ? 'SIGHTING_ABSENT' : 'SIGHTING_PRESENT';
    } finally {
      await app.close();
    }
  } catch {
    // The client of a daemon needs no credentials for the store.
    return 'SIGHTING_FAILED';
  }
}
