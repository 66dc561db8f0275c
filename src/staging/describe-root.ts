import * as z from 'zod';
import { ConfigError, type RootConfig } from '../config/config.js';
import type { Environment } from '../config/credentials.js';
import { chosenStaging, parseDestination, spellDestination } from '../config/destination/destination.js';
import { libraryConfig } from '../config/destination/library-config.js';
import { UnwritableError } from '../config/destination/local-root.js';
import { isCommitterError } from '../core/errors.js';
import { fileList, readerPath } from '../core/destination/file-list.js';
import { adviceOf } from '../core/text/advice.js';
import { formatUri } from '../core/uri.js';
import type { Logger } from '../ports/logger.js';
import { OtherStagings } from './other-stagings.js';
import { readDirectly } from './read-directly.js';
import { resolveStagings, type BuildStores } from './resolve-stagings.js';

const ignore = (): void => undefined;

const questionSchema = z.object({
  destination: z.string(),
  staging: z.string().nullable(),
  store: z.record(z.string(), z.unknown()),
  /** Asks for the destination's committed files instead. */
  list: z.boolean().default(false),
});

/**
 * Tells the Python package how to configure its private daemon for a destination. The package ships this very
 * build, so the exchange is no public interface. It goes through pipes, because both sides can hold secrets.
 *
 * @param notify receives the warnings that explain why the answer takes long.
 */
export async function describeRoot(
  question: unknown,
  env: Environment,
  buildApp: BuildStores,
  notify: (notice: object) => void = ignore,
  onResolved: (roots: readonly RootConfig[]) => void = ignore,
): Promise<object> {
  const { destination: written, staging, store, list } = questionSchema.parse(question);
  const warnings: unknown[] = [];
  const warn: Logger['warn'] = (message, fields, source) => {
    if (fields === undefined)
      notify({ notice: message, advice: source === undefined ? [] : adviceOf(source) });
    else warnings.push(fields['why'] ?? message);
  };
  const logger: Logger = { debug: ignore, info: ignore, warn, error: warn };
  let invalid = 'argument';
  try {
    const destination = parseDestination(written, env);
    const options = { store, staging: chosenStaging(staging ?? undefined, env), isReader: list };
    invalid = 'configuration';
    const { config, derived } = libraryConfig(destination, options, env);
    if (list) {
      const files = await readDirectly(config, destination, { buildApp, logger });
      const directory = spellDestination(destination, written);
      return { directory: readerPath(directory, ''), files: fileList(directory, files), warnings };
    }
    const { roots } = await resolveStagings(config, { buildApp, logger, destination });
    onResolved(roots);
    const main = config.stores.get('main');
    // The URIs below are canonical, so they no longer name an OSS endpoint.
    const named =
      main?.type === 'oss' ? { region: main.region, internal: main.internal, endpoint: main.endpoint } : {};
    return {
      destination: spellDestination(destination, written),
      store: { ...derived.stores.main, ...named },
      isSearchRefused:
        destination.key !== '' &&
        roots.some((root) => root.searchesStaging === true && root.absentStagings === undefined),
      roots: roots.map((root) => ({
        uri: root.uri,
        staging: formatUri(root.staging),
        formerStaging: (root.formerStagings ?? []).map(formatUri),
      })),
      warnings: [...warnings, ...(await new OtherStagings(roots, new Map()).warningsForJob(destination))],
    };
  } catch (error) {
    if (error instanceof UnwritableError) return { reason: 'STORE_ACCESS_DENIED', message: error.message };
    if (error instanceof ConfigError) return { reason: `invalid ${invalid}`, message: error.message };
    if (isCommitterError(error))
      return { reason: error.reason, message: error.message, advice: adviceOf(error) };
    throw error;
  }
}
